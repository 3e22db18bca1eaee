// Decides whether a new leader waits for a batch that the former leader may have rejected. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "broker/producer/producer_states.h"
#include "protocol/base/time.h"

namespace quokka {

// Suppose that batch 1 fails at the former leader. librdkafka can send batch 2 to the new leader
// before it has put batch 1 back into its queue. OUT_OF_ORDER_SEQUENCE_NUMBER would make it bump
// its epoch, which causes duplicates. If the log has no state of the producer (it is "unknown"),
// batch 2 would be appended, and librdkafka would report batch 1 as delivered. A retriable error
// makes it resend both in order.
//
// The requests to a frozen leader can fail minutes after the leader change, so the wait begins with
// the first rejection. An unknown producer's retry passes, because its state has usually just
// expired. That assumes that it queues an earlier batch within its retry.backoff.ms.
//
// A Partition owns it, and calls it under its lock.
class HandOver {
 public:
  // A known producer that still leaves the gap after this time has no earlier batch.
  static constexpr Duration kWait = Duration::seconds(5);
  // A producer is expected to resend a rejected batch within this time.
  static constexpr Duration kResendTimeout = Duration::seconds(30);
  // A full table rejects further producers that have a gap. It evicts no recent entry, because the
  // retry of that producer would then count as a first attempt.
  static constexpr size_t kProducersMax = 10'000;

  // Call this after a leader change. An unclean election loses acknowledged batches, which nobody
  // resends, so only unknown producers wait then.
  void begin(bool is_clean);
  bool is_active() const { return is_active_; }

  // Returns true if `batch` must get a retriable error. Call it once for each attempt to append the
  // batch. `written` is the state of its producer in the log.
  bool awaits_earlier_batch(const ProducerBatch& batch, const std::optional<ProducerEntry>& written,
                            MonoTime now);

 private:
  // The first batch that was rejected because an earlier one is missing.
  struct Gap {
    ProducerEpoch producer_epoch;
    int32_t base_sequence;
    MonoTime rejected_at;
  };

  bool has_room(MonoTime now);

  bool is_active_ = false;
  bool is_clean_ = false;
  std::map<ProducerId, Gap> gaps_;
  MonoTime next_removal_{};
};

}  // namespace quokka
