// Decides which topics of the source become mirrors, and which mirrors a command means. PURE.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/link/link.h"
#include "coord/link/source_cluster.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/re2_pattern.h"

namespace quokka::links {

class NamePatterns {
 public:
  static constexpr size_t kCountMax = 1000;

  // An INVALID_REQUEST error names `option` and the expression.
  static Result<NamePatterns> compile(const std::vector<std::string>& expressions,
                                      const char* option);
  bool matches(std::string_view text) const;

 private:
  std::vector<Re2Pattern> patterns_;
};

// True for a topic in which brokers or their monitors keep their own state. No pattern selects it.
bool is_cluster_topic(std::string_view topic);

// Returns the link of which this topic is an unpromoted mirror, or nullptr.
LinkPtr mirroring_link(const LinkTable& links, const std::string& topic);

// Such a mirror stays in its link, so that the topic comes back only on request.
bool is_deleted_after_promotion(const Link& link, const std::string& topic,
                                const ClusterView& view);

struct NewMirrors {
  std::map<std::string, Mirror> mirrors;  // by their name in this cluster. They have no ids yet.
  // Why each other matching topic has no mirror, by its name in the source.
  std::map<std::string, std::string> missing;
  std::map<std::string, Mirror> adoptable;  // those of them whose name an ordinary topic has here
};

// `echoes` are the source's topics whose records have passed this cluster. Copying them back under
// a prefix would never end.
Result<NewMirrors> find_new_mirrors(const Link& link, const SourceCluster& source,
                                    const std::set<std::string>& echoes, const ClusterView& view,
                                    const LinkTable& links);

// Returns the names of the mirrors that `selectors` mean, or all if there are no selectors. The
// name of a mirror selects only that mirror, although a dot in it would match any character. It is
// an error if a selector matches nothing.
Result<std::vector<std::string>> select_mirrors(const Link& link,
                                                const std::vector<std::string>& selectors);
// The same without the topics that were deleted after their promotion. One must remain.
Result<std::vector<std::string>> select_existing_mirrors(const Link& link,
                                                         const std::vector<std::string>& selectors,
                                                         const ClusterView& view);

}  // namespace quokka::links
