// Keeps the records and offsets of an aborted transaction out of the next one. PURE.
#pragma once

#include <optional>

#include "broker/producer/producer_states.h"

namespace quokka {

// The request was not executed, and its retry on the same connection will be.
inline constexpr ErrorCode kRetryAfterAbort = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;

// A client can abort without repeating a request, so no newer connection shows that it was given
// up. Only a client that still waits retries, so the first request after the abort is rejected
// once. If the client would back off for long or not retry, its request is executed as a *suspect*
// instead, and the transaction must abort if a later request suggests that the suspect was late.
//
// LeaderFence owns one for each producer, and calls it under the partition lock. `stored` is the
// log's state of a producer that has aborted in its current epoch.
class AbortFence {
 public:
  void on_abort(MonoTime now);
  // Call this before the first request of a leadership that began at `since`.
  void inherit(const ProducerEntry& stored, MonoTime since);

  // These return NONE, kRetryAfterAbort, kLateRequest, or an error after which the client aborts.
  ErrorCode admit_batch(const ProducerEntry& stored, const Sender& sender,
                        const ProducerBatch& batch);
  ErrorCode admit_offsets(const ProducerEntry& stored, const Sender& sender);

 private:
  // The requests of the open transaction that came on a connection from before the abort.
  struct Suspect {
    MonoTime connected_at;  // It is zero if another leader has appended them.
    int32_t first_sequence = -1, last_sequence = -1;
    bool is_one_batch = true;
  };

  ErrorCode require_retry(const Sender& sender);
  bool conflicts_with_suspect(const Sender& sender, const ProducerBatch& batch) const;

  MonoTime aborted_at_{};
  MonoTime retrying_{};  // the connection that has got kRetryAfterAbort since the abort
  std::optional<Suspect> suspect_;
};

}  // namespace quokka
