// Which batches of idempotent producers a partition has refused for the moment: until the first of them comes again, or is written by way of another
// leader, those behind it are refused with the same error.
//
// A producer sends up to five batches ahead. If the first finds too few in-sync replicas, or no leader yet, and the second a moment later finds all
// well, the second is out of order. Kafka says so, whereupon librdkafka takes a new epoch and sends everything again that it has no answer for, written
// or not: duplicates. And of a producer that the partition does not know, the second would be taken for its first. Pure.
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
  // A full table drops rejections. For kKept after that, any unknown producer may have had one.
  static constexpr size_t kProducersMax = 10'000;
  // For this time, the batches behind a rejected one get its error. A producer that has not resent it by then may have given it up.
  static constexpr Duration kRemembered = Duration::seconds(30);
  // A throttled connection can delay a batch until the client times out, so an entry outlives the largest socket.timeout.ms of librdkafka.
  static constexpr Duration kKept = Duration::seconds(360);

  // `error`: one that clients answer by sending the batch again.
  void refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now);
  // Returns the error for `batch` if an earlier batch is missing, and otherwise NONE. `written` is the state of the producer in the log. The entry
  // of a known producer is removed when the last rejected batch is resent, or when the log has it.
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
    MonoTime at;
    MonoTime connected_at;
    int32_t last_base_sequence;  // A later batch can be rejected while the retry of the first one is queued.
  };
  void remove_expired(MonoTime now);
  void advance(const ProducerBatch& accepted, const ProducerEntry& written, MonoTime now);
  ErrorCode check_known(const ProducerBatch& batch, const ProducerEntry& written, const Refused& first, MonoTime now);
  ErrorCode check_unknown(const ProducerBatch& batch, const Refused& first, MonoTime now);
  ErrorCode reject_once(const ProducerBatch& batch, MonoTime now);

  std::map<ProducerId, Refused> refused_;
  std::optional<MonoTime> forgot_at_;
  MonoTime next_removal_{};
};

}  // namespace quokka
