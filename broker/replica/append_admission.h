// Decides whether a partition admits an append. PURE.
#pragma once

#include <optional>

#include "broker/producer/refused_batches.h"
#include "broker/replica/leader.h"
#include "protocol/base/result.h"

namespace quokka {

Error not_leader(const TopicPartition& name);
Error log_is_offline(const TopicPartition& name);

// A batch is checked twice: before it is validated and queued, and again just before it is written.
// A partition owns this class, and keeps it across roles, because a batch that it rejected as a
// follower must still precede the producer's later batches. The log checks sequence numbers.
class AppendAdmission {
 public:
  // Valid only while the partition lock is held.
  struct Facts {
    const Leader* leader;  // nullptr unless this broker leads in the leader epoch of the append
    bool is_confirmed;     // the role belongs to a registration that was not lost
    bool is_offline;
    bool is_disk_full;
    int32_t min_insync_replicas;  // as configured, for the error message
    const Status& writable;       // an error if the topic is a mirror or fenced
    const ProducerStates& producers;
    bool passes_fence = false;  // The batch is a transaction marker for a fenced topic.
  };
  struct Verdict {
    Status status;
    bool lacks_space = false;
  };
  // Empty unless the batch comes from an idempotent client. `now` is used only with a batch.
  using Batch = std::optional<ProducerBatch>;

  // `name` must outlive this object.
  explicit AppendAdmission(const TopicPartition& name) : name_(name) {}

  // `for_all` means acks=all. `is_backlogged` means that writes or uploads cannot keep up.
  Verdict admit_to_queue(const Facts& facts, bool for_all, bool is_backlogged, const Batch& batch,
                         MonoTime now);
  // Coordinators may use the disk's reserve, and clients may not.
  Verdict admit_to_log(const Facts& facts, bool for_all, bool is_from_client, const Batch& batch,
                       MonoTime now);
  Status admit_mirrored(const Facts& facts, bool may_use_reserve) const;
  Status admit_deletion(const Facts& facts) const;
  // The producer's later batches get the same error until this one is sent again.
  void on_rejected(const Batch& batch, ErrorCode error, MonoTime now);
  bool has_rejected(ProducerId producer) const { return refused_.contains(producer); }

 private:
  Status check_leader(const Facts& facts, bool for_all) const;
  Status check_space(const Facts& facts) const;
  Status check_order(const Facts& facts, const Batch& batch, MonoTime now);

  const TopicPartition& name_;
  RefusedBatches refused_;
};

}  // namespace quokka
