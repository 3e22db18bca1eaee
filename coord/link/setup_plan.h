// Decides what `quokka link create`, `alter`, `reverse` and `revert` store. PURE.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "coord/link/link_chain.h"
#include "coord/link/link_edits.h"
#include "coord/link/offset_ledger.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {

// The command's coroutine owns it, and calls its methods in the order of their declarations. The
// first error ends the command.
class SetupPlan {
 public:
  struct Destination {
    std::string cluster_id;
    ClusterViewPtr view;
    LinkTable links;
    std::map<TopicId, std::string> lost_mirrors;  // whose link a restored ZooKeeper lacks
    int32_t default_replication_factor;
    WallTime now;
    DrawNumber random;
  };

  SetupPlan(LinkCommand command, Destination here);

  Status draft(bool has_secrets);
  // True if the change cannot be checked without the source.
  bool needs_source() const;
  Status on_source(const Result<SourceCluster>& source);
  Status plan_topics(const Result<std::vector<LinkReport>>& their_links);
  Status plan_groups(const GroupsById& groups, const Status& read);
  Status store(std::optional<Link>& stored) const;

  bool is_new() const { return !before_; }
  bool adopts() const {
    return std::ranges::any_of(link_.mirrors,
                               [](const auto& each) { return each.second.is_on_trial(); });
  }
  Link& link() { return link_; }
  // Of the topics whose own records the command sets aside.
  const ForkOffsets& forks() const { return forks_; }
  LinksReport& report() { return report_; }

 private:
  Status plan_reversal(const std::vector<LinkReport>& theirs);
  Status plan_revert();
  // Warns if the offsets of the promotion do not tell which records are set aside.
  void warn_of(const std::string& topic, const Promotion& promotion);
  Status plan_adoption(NewMirrors& found);
  Status plan_new_mirrors(const NewMirrors& found);
  // Checks a topic of this cluster that becomes a mirror.
  Status take_existing(const std::string& topic);
  Status check_acls(const std::string& source_topic) const;

  const LinkCommand command_;
  const Destination here_;
  LinkPtr before_;  // nullptr if the link is new
  Link link_;
  SourceCluster source_;
  std::set<std::string> echoes_;
  std::vector<std::string> taken_;  // the existing topics that this command makes mirrors
  ForkOffsets forks_;
  LinksReport report_;
};

// A mirror gets default.replication.factor, but at least the source's factor up to three.
int16_t mirror_replication_factor(const SourceTopic& source, const ClusterView& view,
                                  int32_t default_factor);

}  // namespace quokka::links
