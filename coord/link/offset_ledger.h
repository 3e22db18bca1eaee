// Decides which group offsets of the source a link writes, and when. PURE.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>
#include "coord/link/protection.h"
#include "coord/link/source_cluster.h"

namespace quokka::links {

struct SourceGroup {
  struct Committed {
    int64_t offset = -1;
    std::string metadata;
    bool operator==(const Committed&) const = default;
  };
  std::string protocol_type{};
  bool has_members = false;
  std::map<TopicPartition, Committed> offsets{};  // of a share group: its start offsets
  std::vector<TopicPartition> finished{};         // where a share group has no lag

  bool is_share() const { return protocol_type == "share"; }
};
using GroupsById = std::map<std::string, SourceGroup>;

// Kafka's start offset of a share group trails the last acknowledged batch. A group without lag has
// finished all that was mirrored at the poll `earlier`, which must precede the read of the groups.
void skip_finished_records(GroupsById& groups, const Link& link, const LinkProgress& earlier);

// An application's input offsets should not get ahead of its mirrored output, or a failover would
// lose results. So a round reads the offsets, then the ends of the source's partitions, and writes
// the offsets once those ends are mirrored. A mirror that lags holds back only the Kafka Streams
// application that owns it. No offset is ever above the mirror's high watermark.
//
// OffsetSync owns it, and calls the methods of a round in the order of their declarations.
class OffsetLedger {
 public:
  static constexpr Duration kEndsWaitMax = Duration::seconds(5);

  // With `is_complete`, a group that is missing has been deleted.
  void begin(LinkPtr link, const SourceCluster& source, GroupsById groups, bool is_complete,
             WallTime read_at = {});
  // The groups that have offsets on the mirrors, with only those offsets.
  const GroupsById& groups() const { return groups_; }
  const std::vector<TopicPartition>& partitions() const { return partitions_; }
  bool has_changes() const;
  bool awaits(const SourceOffsets& ends, const LinkProgress& progress) const;
  // With `resends`, the result also has unchanged offsets, which may have been deleted here.
  // Nothing holds back the offsets on `promoted`.
  std::vector<CopiedGroup> plan(const SourceOffsets& ends, const LinkProgress& progress,
                                bool resends, const std::set<std::string>& promoted = {});
  // Fails if the coordinator of a group was not ready.
  Status on_written(const std::vector<CopiedGroup>& sent, const OrderResults& results);

  // For each mirror, when the oldest offsets of the plan were read, or -1 if it leaves some out.
  const std::map<std::string, int64_t>& read_times() const { return read_times_; }
  const std::map<std::string, MovedGroup>& moved_groups() const { return moved_; }
  // Returns the groups that have members in the source, and offsets on one of these mirrors.
  std::vector<std::string> active_groups(const std::vector<std::string>& topics) const;

 private:
  using Offsets = std::map<TopicPartition, SourceGroup::Committed>;
  // The group, the mirror's id and the partition.
  using Key = std::tuple<std::string, Uuid, int32_t>;
  struct Held {
    Offsets offsets;
    SourceOffsets ends;
    int64_t read_at_ms = -1;
  };

  const Mirror* mirror_of(const TopicPartition& source) const;
  const PartitionProgress* find(const TopicPartition& source, const LinkProgress& progress) const;
  // Returns the newest offsets of the group that its internal topics have caught up with.
  Held released(const std::string& group, const SourceOffsets& ends, const LinkProgress& progress);

  LinkPtr link_;
  std::map<std::string, std::string> mirror_names_;  // by the source's name
  std::vector<TopicPartition> partitions_;
  GroupsById groups_;
  WallTime read_at_;
  std::map<std::string, int64_t> read_times_;
  std::map<Key, SourceGroup::Committed> sent_;
  std::map<std::string, Held> held_;
  std::map<std::string, MovedGroup> moved_;
  // For how many more rounds a group counts as in use in the source, after a commit there.
  std::map<std::string, int32_t> busy_rounds_;
};

}  // namespace quokka::links
