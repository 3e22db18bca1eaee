// Keeps an idempotent producer's batches in order after a retriable error. A producer has up to five batches in flight. The later ones get a
// retriable error too, until the rejected batch is resent or replicated from another leader.
//
// Otherwise a known producer would get OUT_OF_ORDER_SEQUENCE_NUMBER. librdkafka then bumps its epoch and resends all unacknowledged batches, which
// can duplicate them. For an unknown producer, which has no state in the log, the later batch would be appended and the rejected one lost. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "broker/producer/producer_states.h"
#include "protocol/base/error_code.h"
#include "protocol/base/time.h"

namespace quokka {

class RefusedBatches {
 public:
  // A full table cannot record rejections. For kKept after that, an unknown producer without an entry is rejected once, except at sequence 0.
  static constexpr size_t kProducersMax = 10'000;
  // For this time, the batches behind a rejected one get a retriable error. A producer that has not resent it by then may have given it up.
  static constexpr Duration kRemembered = Duration::seconds(30);
  // How long an entry is kept. librdkafka waits for a response for at most 300 s (socket.timeout.ms). It can send a later batch until the rejection
  // arrives, and that batch can be delayed for as long again.
  static constexpr Duration kKept = Duration::seconds(660);

  // `error`: one that clients answer by sending the batch again.
  void refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now);
  // Returns the error for `batch` if an earlier batch is missing, and otherwise NONE. `written` is the state of the producer in the log. The entry
  // of a known producer is removed when the last batch passed to refuse() is resent, or when the log has it.
  //
  // The log accepts any sequence of an unknown producer, and librdkafka then reports the earlier batches as delivered too. If an earlier batch may
  // be missing, this class therefore rejects the batch once, and accepts its retry on the same connection or on one opened afterwards: a client
  // that has seen the rejection resends in order. Check the batches of an unknown producer only immediately before their append.
  ErrorCode check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now);

  bool contains(ProducerId producer) const { return refused_.contains(producer); }
  bool empty() const { return refused_.empty() && !forgot_at_; }

 private:
  struct Refused {
    ProducerEpoch producer_epoch;
    int32_t base_sequence;
    ErrorCode error;
    MonoTime at;  // the time of the rejection, or of the last advance()
    MonoTime connected_at;
    int32_t last_base_sequence;  // The highest one passed to refuse(), which can happen while the retry of the first batch is queued.
    // The previous value of base_sequence, if a later batch has replaced it. A throttled client can need longer than kRemembered for the batches in
    // flight, and its retry of the first one must still pass.
    int32_t resend_from;

    bool awaits(const ProducerBatch& batch) const {
      return batch.producer_epoch == producer_epoch && (batch.base_sequence == base_sequence || batch.base_sequence == resend_from);
    }
  };
  void remove_expired(MonoTime now);
  void advance(const ProducerBatch& accepted, const ProducerEntry& written, MonoTime now);
  ErrorCode check_known(const ProducerBatch& batch, const ProducerEntry& written, const Refused& first, MonoTime now);
  ErrorCode check_unknown(const ProducerBatch& batch, const Refused& first, MonoTime now);
  ErrorCode reject_once(const ProducerBatch& batch, MonoTime now);

  std::map<ProducerId, Refused> refused_;
  std::optional<MonoTime> forgot_at_;  // when the table was last full
  MonoTime next_removal_{};
};

}  // namespace quokka
