// Keeps late markers, batches and offsets out of a producer's later transactions. PURE.
#pragma once

#include <optional>

#include "broker/producer/abort_fence.h"
#include "broker/producer/producer_states.h"
#include "protocol/base/recent_senders.h"

namespace quokka {

// It knows the requests of one uninterrupted leadership. A Partition owns it, and calls it under
// its lock, just before the append.
class LeaderFence {
 public:
  // `is_continued` means that no other broker can have led since the last call.
  void on_leading(LeaderEpoch epoch, bool is_continued, MonoTime now);

  // Returns the offset of the marker if the log has it already. Fails with kLateRequest or
  // FENCED_LEADER_EPOCH.
  Result<std::optional<Offset>> check(const TransactionMarker& marker,
                                      const TransactionGuard& guard, MonoTime now) const;
  void on_appended(const TransactionMarker& marker, const TransactionGuard& guard, MonoTime now);

  // Checks a transactional batch of a client, or the offsets that a group coordinator appends.
  // Returns NONE, kLateRequest, or an error for the client.
  ErrorCode admit(const ProducerBatch& batch, AppendOrigin origin, const Sender& sender,
                  const ProducerStates& producers, MonoTime now);

 private:
  struct Marker {
    TransactionMarker marker;
    int64_t transaction_number = -1;
    LastRequest request;
  };
  struct Producer {
    std::optional<Marker> marker;
    LastRequest records;
    ProducerEpoch records_epoch;
    AbortFence after_abort;
  };

  RoleStart start_;
  LeaderEpoch first_epoch_, epoch_;
  bool repeats_first_epoch_ = false;  // The earlier markers of that epoch are forgotten.
  RecentSenders<ProducerId, Producer> producers_;
};

}  // namespace quokka
