// What the brokers have reported about a link, and the changes of its mirrors that follow. PURE.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/link/link.h"
#include "coord/link/orders.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/time.h"

namespace quokka::links {

// The results of one round of orders.
class LinkProgress {
 public:
  void add(BrokerId broker, const OrderResults& results);
  void add_silent(BrokerId broker, std::string why) { silent_[broker] = std::move(why); }
  // A replica that has not read of a promotion would copy more records if it became the leader.
  // So a partition counts as sealed only if its whole ISR has the revision of `link`.
  void check_seals(const Link& link, const ClusterView& view);
  // Keeps what a new leader cannot know: the last known lag, and an earlier producer boundary.
  void inherit(const LinkProgress& earlier, const Link& link, Duration age);

  // nullptr if no broker has reported the partition for the mirror's current attempt.
  const PartitionProgress* find(const Mirror& mirror, int32_t partition) const;
  // The sum of the high watermarks that were reported.
  int64_t committed_offsets(const Mirror& mirror) const;
  bool is_known_promoted(const Mirror& mirror) const { return promoted_.contains(mirror.id); }
  bool has_revision(BrokerId broker, int64_t revision) const;
  bool has_reports() const { return !revisions_.empty(); }
  // False if a broker that has responded runs release 0.4.0.
  bool is_current() const { return has_reports() && !has_older_broker_; }
  const std::vector<MirrorCut>& cuts() const { return cuts_; }
  // The brokers that have not responded, with the reasons.
  const std::map<BrokerId, std::string>& silent() const { return silent_; }

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  using MirrorKey = std::pair<Uuid, int32_t>;  // its id and attempt
  using Reports = std::map<MirrorKey, std::map<int32_t, PartitionProgress>>;

  void inherit_partition(const MirrorKey& key, PartitionProgress then, Duration age);

  Reports partitions_;
  Reports unreported_;  // the last reports of the partitions that are between two leaders
  std::map<BrokerId, int64_t> revisions_;
  std::map<BrokerId, std::string> silent_;
  std::set<Uuid> promoted_;
  std::vector<MirrorCut> cuts_;
  bool has_older_broker_ = false;
};

// Stores stops and the source's epochs, and ends the reversals and promotions whose partitions are
// all ready.
void advance_mirrors(Link& link, const LinkProgress& progress);

// Ends the fetching of these mirrors, and notes their last known lag.
void begin_promotion(Link& link, const std::vector<std::string>& topics, bool is_failover,
                     const LinkProgress& progress, WallTime now,
                     const std::map<std::string, int64_t>& offsets_at_ms = {});

// Returns what a promoting mirror waits for.
std::string why_not_promoted(const std::string& topic, const Mirror& mirror,
                             const LinkProgress& progress);

// Returns why one of the topics does not take writes yet, or "" if all do.
std::string why_not_writable(const Link& link, const std::vector<std::string>& topics,
                             const LinkProgress& progress, const ClusterView& view);

}  // namespace quokka::links
