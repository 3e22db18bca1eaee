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
  // A full table forgets rejections. For kKept after that, a batch of an unknown producer passes only at sequence 0, or as a remembered retry.
  static constexpr size_t kProducersMax = 10'000;
  // A producer that gave the refused batch up goes on under another epoch; one that does not shall hear what is wrong with its sequence.
  static constexpr Duration kRemembered = Duration::seconds(30);
  // The log accepts any sequence of an unknown producer, and librdkafka then reports the earlier batches as delivered too. After kRemembered, such a
  // producer is therefore rejected once more. A retry shows that it has seen the earlier rejections, because a connection keeps the order of responses.
  // A throttled connection can delay a request until the client gives up, so an entry outlives the largest socket.timeout.ms of librdkafka.
  static constexpr Duration kKept = Duration::seconds(360);

  // `error`: one that clients answer by sending the batch again.
  void refuse(const ProducerBatch& batch, ErrorCode error, MonoTime now);
  // The error that the batch is to be refused with, since one before it was; NONE if it may be looked at. Forgets a refused batch that comes again, or
  // that the log has by now: another leader may have taken it. In the second case it still rejects a `batch` that skips a sequence.
  // It can also reject a batch of an unknown producer by itself; see kProducersMax and kKept.
  // `written`: what the log says of the producer.
  ErrorCode check(const ProducerBatch& batch, const std::optional<ProducerEntry>& written, MonoTime now);

  bool empty() const { return refused_.empty() && !forgot_at_; }

 private:
  struct Refused {
    ProducerEpoch producer_epoch;
    int32_t base_sequence;
    ErrorCode error;
    MonoTime at;
  };
  void remove_expired(MonoTime now);
  ErrorCode reject_once(const ProducerBatch& batch, MonoTime now);

  std::map<ProducerId, Refused> refused_;
  std::optional<MonoTime> forgot_at_;
  MonoTime next_removal_{};
};

}  // namespace quokka
