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

// Such a mirror stays in its link, so that the topic comes back only on request.
bool is_deleted_after_promotion(const Link& link, const std::string& topic,
                                const ClusterView& view);

struct NewMirrors {
  std::map<std::string, Mirror> mirrors;  // by their name in this cluster. They have no ids yet.
  std::vector<std::string> clashes;       // a sentence for each topic that cannot be mirrored
};

// `echoes` are the source's topics that it mirrors from this cluster. Copying them back under a
// prefix would never end.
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
