// The invariants of a simulated link.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "coord/link/link.h"
#include "integration-tests/simulation/link/linked_cluster.h"
#include "protocol/records/record_batch.h"
#include "tools/client/fetched_records.h"

namespace quokka::simulation {

// Records each batch when a leader's high watermark passes it, and follows the link's znode in
// both clusters. It reports violations to the History. After every event it requires that
//   - a committed batch never changes, unless `reverse` sets it aside;
//   - a mirror commits only the source's batches, and then the abort markers of its promotion;
//   - a batch of a client follows the stored promotion, and no new era follows it;
//   - a promotion reports the offset at which the mirrored batches end;
//   - no mirror is stored as stopped, because no source loses records here.
class LinkObserver {
 public:
  LinkObserver(Agenda& agenda, std::array<LinkedCluster*, 2> clusters, History& history,
               Trace trace);

  // Call it after every event. Returns the cluster whose link was stored in it, or nullptr.
  LinkedCluster* look();

  Offset committed_end(const LinkedCluster& cluster, const TopicPartition& partition) const;
  // The record must have been appended at that offset in this cluster, and not copied.
  void on_acknowledged(const LinkedCluster& cluster, const TopicPartition& partition, RecordId id,
                       Offset offset);
  // Returns the last data of the link's znode in which all mirrors had this state.
  const std::string& znode_with(const LinkedCluster& cluster, links::MirrorState state) const;

  // The cluster has all records that the other one has committed, unless they are compacted.
  void check_nothing_is_missing(const LinkedCluster& promoted);
  // All replicas have exactly the committed batches. The cluster must be at rest.
  void check_replicas(const LinkedCluster& cluster);
  // All six replicas show a read_committed consumer the same. Both clusters must be at rest.
  void check_consumers_see_the_same();
  // Returns the number of batches with records that `reverse` has removed, and that must be in a
  // -stray directory. The cleaner may have removed those of the compacted topic before.
  uint64_t check_strays(const LinkedCluster& reversed);

  uint64_t mirrored_batches() const { return mirrored_batches_; }
  uint64_t forced_aborts() const { return forced_aborts_; }

 private:
  struct Batch {
    explicit Batch(const BatchView& view);
    // Compaction may have removed some of the records of `original`.
    bool is_copy_of(const Batch& original, bool is_compacted) const;

    Offset base, next;
    uint32_t crc = 0;  // of the bytes after the leader epoch
    ProducerId producer;
    int64_t timestamp = -1;
    int32_t era = 0;
    bool is_control = false, is_abort = false, is_reset = false;
    std::map<Offset, uint32_t> records;  // the CRC of each key and value
    std::map<Offset, RecordId> ids;
  };
  using Batches = std::map<Offset, Batch>;  // by base offset
  enum class Role { writable, reversing, mirror, sealing };
  struct Reading {
    LeaderEpoch epoch;
    Offset next{0};
  };
  struct CommittedLog {
    Role role = Role::writable;
    links::MirrorState stored = links::MirrorState::creating;  // the furthest of this mirror
    Uuid mirror;
    Batches batches, set_aside;
    Offset fork;                        // where the mirrored batches ended at the last promotion
    std::optional<int32_t> client_era;  // of the batches since then
    std::set<std::pair<RecordId, Offset>> appended;
    // Leaders of epochs below `first_epoch` may still have the batches that were set aside.
    LeaderEpoch first_epoch{0}, last_epoch{0};
    std::map<int, Reading> leaders;  // by machine
  };
  struct Side {
    LinkedCluster* cluster = nullptr;
    std::map<TopicPartition, CommittedLog> logs{};
    std::map<links::MirrorState, std::string> znodes{};
  };

  // Returns true if the link was stored.
  bool read_writes(Side& side);
  void on_mirror_stored(Side& side, const TopicPartition& partition, const links::Mirror& mirror);
  void look_at_leader(Side& side, const BrokerMachine& broker, const TopicPartition& partition);
  // Returns the violation, or "".
  std::string on_committed(Side& side, const TopicPartition& partition, Batch batch);
  std::string on_own_batch(CommittedLog& log, const Batch& batch);
  CommittedLog& other_log(const Side& side, const TopicPartition& partition);
  bool has_original(const Batches& batches, const TopicPartition& partition,
                    const Batch& batch) const;
  bool is_compacted(const TopicPartition& partition) const;
  void violated(const Side& side, const TopicPartition& partition, const std::string& what);

  Agenda& agenda_;
  History& history_;
  const Trace trace_;
  std::array<Side, 2> sides_;
  uint64_t mirrored_batches_ = 0, forced_aborts_ = 0;
};

// Visits the batches that end in (from, end].
void visit_batches(const Partition& replica, Offset from, Offset end,
                   const std::function<void(const BatchView&)>& visit);

// Visits the records that a read_committed consumer gets from a replica without open transactions.
Status visit_committed(Partition& replica, const std::function<void(const RecordView&)>& visit);

}  // namespace quokka::simulation
