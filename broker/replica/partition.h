// One partition of which this broker has a replica, as its users see it. Any thread may call it, but not under the partition lock. PartitionMonitor
// implements it, so that a change of the implementation does not rebuild the users.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/log/log_directories.h"
#include "broker/replica/ack_hold.h"
#include "broker/replica/control_news.h"
#include "broker/replica/follower_progress.h"
#include "broker/replica/isr_meters.h"
#include "broker/replica/lost_registrations.h"
#include "broker/replica/mirrored_topics.h"
#include "broker/replica/parked_requests.h"
#include "coord/state_change/state_change_log.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/records/validate.h"

namespace quokka {

// Who asks, as far as reading is concerned.
enum class Isolation { read_uncommitted, read_committed, log_end };

class IsrProposals;
class PartitionFollower;
class ReplicaControl;

class Partition {
 public:
  virtual ~Partition() = default;
  // The caller must keep the partition alive while it uses these.
  virtual ReplicaControl& control() = 0;
  virtual PartitionFollower& follower() = 0;

  // Shared by all partitions of a broker; outlives them.
  struct Surroundings {
    BrokerId self;
    Duration replica_lag_max;
    LogDirectories& directories;
    IsrProposals& proposals;
    Loop& clock;
    IsrMeters meters;
    LostRegistrations lost_registrations{};
    StateChangeLog state_changes{clock};
    AckHold ack_hold{};
    ControlNews control_news{};
    MirroredTopics mirrors{};
  };
  // A produce's answer: NONE when enough replicas have it.
  using OnCommitted = AckCallback;
  // `committed` is acks=all. `synced` is acks=1, which waits for the local fsync with flush.messages=1, and for replication during a hold.
  enum class AckWhen { committed, synced };

  const TopicPartition& name() const { return name_; }
  const TopicId& topic_id() const { return topic_id_; }
  const PartitionLogPtr& log() const { return log_; }
  virtual LeaderEpoch leader_epoch() const = 0;
  virtual LogConfigPtr config() const = 0;
  struct Standing {
    bool is_in_sync = false;  // false unless this broker leads
    bool is_adding = false;   // a reassignment adds the replica
    bool is_in_maximal_isr = false;  // in sync, or its addition is in flight
  };
  virtual Standing standing(BrokerId replica) const = 0;

  // --- Produce.
  struct AppendPermit {
    LeaderEpoch leader_epoch;
    LogConfigPtr config;
    Offset log_start;
  };
  // Stage one: may this broker append? NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS (acks=all), KAFKA_STORAGE_ERROR, kTopicIsMirror.
  // `batch`: an idempotent client's, which is refused too if one before it was. `is_backlogged`: see AppendQueue.
  // `rejected_early`: see EarlyBatches.
  virtual Result<AppendPermit> permit_append(int16_t acks, const std::optional<ProducerBatch>& batch = {}, bool is_backlogged = false,
                                             const std::optional<ProducerBatch>& rejected_early = {}) = 0;
  // Stage two, after the batch was validated outside the lock. `on_done` is kept, and called exactly once, if the result says `waits`; at some time
  // after `give_up`, when nobody waits any more, with REQUEST_TIMED_OUT. Errors: as above, and those of Log::add_as_leader.
  static constexpr MonoTime kNever = ParkedRequests::kNever;
  struct Appended {
    AppendResult result;
    bool waits = false;
  };
  struct AckTerms {
    MonoTime give_up = kNever;
    AckWhen ack_when = AckWhen::committed;
  };
  // One of the batches that are appended together, and what became of it.
  struct Append {
    BatchToAppend batch;
    LeaderEpoch permitted;
    AppendOrigin origin = AppendOrigin::CLIENT;
    OnCommitted on_done{};
    AckTerms terms{};
    TransactionGuard guard{};
    Result<Appended> result{Error{}};
    bool may_be_stored = false;  // in spite of the error in `result`
    bool lacks_space = false;    // the error in `result` is a full disk, and its message is meant for the client
  };
  // Appends the batches in this order, with as few writes as possible, and sets `result` of each. It blocks while the disk does, so a task of
  // an event loop uses AppendQueue instead.
  virtual void append_together(std::span<Append* const> appends) = 0;
  // For a link, which brings batches that have their offsets. Runs `append` under the lock if this broker leads in `epoch`, and then replicates
  // what it has added to the log. Only control batches may use the disk's reserve. It blocks like append_together.
  enum class Mirrored { records, control_batches };
  virtual Status append_mirrored(LeaderEpoch epoch, Mirrored kind, const std::function<Status(Log&)>& append) = 0;
  // Before the coordinator of a transactional batch is asked whether this partition takes part; nullopt: it need not be, the transaction is open here.
  // NOT_LEADER_OR_FOLLOWER.
  virtual Result<std::optional<TransactionGuard>> begin_verification(const ProducerBatch& batch) = 0;
  // What is known of producers, longest silent first. NOT_LEADER_OR_FOLLOWER.
  virtual Result<std::vector<ProducerEntry>> producers() const = 0;

  // --- Fetch.
  struct Read {
    Offset offset;
    int64_t bytes_max = 0;
    bool min_one_message = false;
    Isolation isolation = Isolation::read_uncommitted;
    LeaderEpoch current_leader_epoch;  // -1 not checked
    LeaderEpoch last_fetched_epoch;    // -1 not checked
    bool leader_only = true;           // false: a follower may answer (KIP-392)
    std::optional<ReplicaFetch> follower;  // set: the fetch is a replica's
    // Set for a replica that obeys a diverging epoch. Unlike `follower`, it is also set when a parked fetch reads again.
    BrokerId copier{};
    BrokerEpoch copier_epoch{};
    MonoTime sent_after{};  // see FetchQuery
    Offset copier_log_start{};
    BrokerId replica{};  // Like `copier`, but for any version of the request.
    bool is_inspection = false;
  };
  struct ReadAnswer {
    ReadPlan plan;                      // to be run outside the lock
    std::optional<EpochEnd> diverging;  // set: there are no records
    Offset high_watermark;
    Offset last_stable_offset;
    Offset log_start;
    Offset local_log_start;             // where the local segments begin
    Offset end;                         // of what may be read now: park against it
    // Set if a replica reads below PurgedRecords::end(). With `diverging`, the replica must start again with an empty log.
    Offset purged_end{0};
    bool is_withheld = false;  // The plan must not be run. See Leader::withholds_from().
  };
  // Errors: NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, OFFSET_OUT_OF_RANGE, OFFSET_NOT_AVAILABLE, KAFKA_STORAGE_ERROR,
  // UNKNOWN_LEADER_EPOCH for a replica that is not assigned.
  virtual Result<ReadAnswer> read(const Read& read) = 0;
  // Who besides this leader could serve a consumer at `offset` (KIP-392); nobody if this broker does not lead.
  virtual std::vector<InSyncFollower> holders(Offset offset) const = 0;
  // False if there is more to read than up to `end` already, or the role changed: read again. The waiter is dropped when woken.
  virtual bool park(const FetchWaiterPtr& waiter, Isolation isolation, Offset end, LeaderEpoch current_leader_epoch) = 0;

  // --- Offsets.
  struct OffsetView {
    Offset log_start, high_watermark, last_stable_offset, log_end;
    LeaderEpoch leader_epoch;
    LeaderEpoch start_epoch;  // of the record at log_start; -1 unknown
    // A new leader does not know yet what is committed: its high watermark is behind its epoch's start.
    bool high_watermark_lags = false;
    Offset local_start{};  // above log_start if records are only in remote storage
    Offset end(Isolation isolation) const {
      if (isolation == Isolation::log_end) return log_end;
      return isolation == Isolation::read_committed ? last_stable_offset : high_watermark;
    }
  };
  // Errors as in read().
  virtual Result<OffsetView> offsets(LeaderEpoch current_leader_epoch, bool leader_only) const = 0;
  // Records and the bounds that hold for them, of one hold: what is found is not judged by what became of the log later.
  struct TimestampSearch {
    OffsetView view;
    TimestampPlan plan;  // to be run outside the lock
  };
  // nullopt searches the largest timestamp.
  virtual Result<TimestampSearch> plan_timestamp_search(LeaderEpoch current_leader_epoch, bool leader_only, std::optional<int64_t> timestamp) const = 0;
  struct SegmentTimes {
    OffsetView view;
    std::vector<std::pair<Offset, int64_t>> segments;  // base offsets, and when each was last written (wall clock, ms)
    int64_t now_ms = 0;
  };
  virtual Result<SegmentTimes> segment_times(bool leader_only) const = 0;
  virtual Result<EpochEnd> end_of_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch asked, bool leader_only) const = 0;
  // DeleteRecords: raises the log start; offset -1 is the high watermark. Returns the offset that low_watermark() must reach.
  virtual Result<Offset> delete_records(Offset before) = 0;
  // While the result is below `target`, `waiter` is parked. It is woken once, when the target is
  // reached or this broker stops leading.
  virtual Result<Offset> low_watermark(Offset target = {}, const FetchWaiterPtr& waiter = nullptr) = 0;

  // A snapshot, taken in one hold of the lock.
  struct State {
    bool is_leader = false;
    BrokerId leader;
    LeaderEpoch leader_epoch;
    size_t replicas = 0;
    size_t in_sync = 0;
    std::vector<OutOfSyncFollower> absent;  // the assigned replicas that are not in the ISR
    int32_t min_insync_replicas = 1;     // in effect: at most the number of replicas
    bool under_min_isr = false;
    bool at_min_isr = false;
    bool reassigning = false;  // false unless it leads
    int64_t lag = 0;           // of a follower: records up to the leader's high watermark, as told last, that it does not have
    size_t parked_produces = 0, parked_fetches = 0;
    Offset log_start, log_end, high_watermark;
    // A controller needs these two if ZooKeeper was restored from a backup older than the log.
    LeaderEpoch newest_epoch;  // that was given to this replica, or is in its log's checkpoint
    LeaderEpoch last_epoch;    // of the last record
    int64_t bytes = 0;
    bool is_mirror = false;  // A link brings its offsets, producers and transaction markers.
  };
  virtual State state() const = 0;

 protected:
  Partition(TopicPartition name, TopicId topic_id, PartitionLogPtr log) : name_(std::move(name)), topic_id_(topic_id), log_(std::move(log)) {}

  const TopicPartition name_;
  const TopicId topic_id_;
  const PartitionLogPtr log_;
};

using PartitionPtr = std::shared_ptr<Partition>;
PartitionPtr make_partition(TopicPartition name, TopicId topic_id, PartitionLogPtr log, Partition::Surroundings& surroundings);

// Partition::append_together for a single batch.
inline Result<Partition::Appended> append_one(Partition& partition, Partition::Append append) {
  Partition::Append* const only = &append;
  partition.append_together({&only, 1});
  return std::move(append.result);
}

}  // namespace quokka
