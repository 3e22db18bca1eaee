// Copies the committed offsets of the source's consumer groups.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "broker/link/link_control.h"
#include "broker/link/source_queries.h"

namespace quokka::links {

// An application's input offsets must not get ahead of its mirrored output, or a failover would
// lose results. So a run reads the offsets, then the ends of the source's partitions, and commits
// the offsets once those ends are mirrored. It waits only for a while, because a long first copy
// must not keep all offsets back. No offset is ever above the mirror's high watermark.
//
// LinkSupervisor owns it, and it runs on the coordination loop, one run at a time.
class OffsetSync {
 public:
  explicit OffsetSync(LinkControl& control);

  void run(Function<void(Status)> done);
  // The next run is the last before the promotion of these mirrors. It copies all their offsets
  // again, and fails if one is in an open transaction or cannot be copied exactly. The run in
  // progress stops waiting.
  void make_next_run_final(const std::vector<std::string>& topics);
  // Returns sentences about the groups whose consumers may repeat or skip records of these topics.
  std::vector<std::string> warnings(const std::vector<std::string>& topics) const;

 private:
  // The group, the mirror's id and the partition.
  using Key = std::tuple<std::string, Uuid, int32_t>;
  using Commits = std::map<Key, SourceGroup::Committed>;

  void on_groups(SourceGroups groups);
  void await_ends();
  bool has_reached_ends() const;
  // With `is_clamped`, it leaves out the partitions that are not being copied.
  std::vector<CopiedGroup> changed_offsets(bool is_clamped) const;
  Status check_final_partitions() const;
  void write();
  void on_written(const std::vector<CopiedGroup>& sent, const OrderResults& results);
  void finish(const Status& status);

  LinkControl& control_;
  BrokerClient coordinators_;
  Commits copied_;
  // Unchanged offsets are committed again from time to time, or they would expire.
  MonoTime next_renewal_;
  std::set<std::string> next_final_;
  std::map<std::string, std::set<std::string>> active_, kept_;  // the topics of each such group

  // These belong to the run in progress.
  Function<void(Status)> done_;
  std::set<std::string> final_;
  bool renews_ = false;
  LinkPtr link_;
  std::map<std::string, std::string> mirror_names_;  // by the source's name
  SourceCluster source_;
  SourceGroups groups_;
  ListedOffsets ends_;
  MonoTime began_;
  Status status_;
};

}  // namespace quokka::links
