// Remembers idempotent batches that were rejected before they reached their partition. PURE.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string_view>

#include "broker/producer/producer_states.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// A client can learn of a new partition before its leader has created it. The first batch is then
// rejected, and the second may find the partition. It would be appended as the first batch of an
// unknown producer, and librdkafka would report both as delivered. This class keeps the rejected
// batch until it can be passed to the RefusedBatches of the partition. It also keeps a batch that
// was rejected because the transaction coordinator could not verify it yet.
//
// The AppendQueue of an event loop owns it, and only that loop calls it.
class EarlyBatches {
 public:
  static constexpr size_t kEntriesMax = 65'536;

  // Returns false if the table is full. The caller must then close the connection, so that the
  // batches behind this one are not read.
  [[nodiscard]] bool remember(std::string_view topic, PartitionIndex partition,
                              const ProducerBatch& batch, MonoTime now);
  // Removes and returns the producer's first batch that was rejected recently, if there is one.
  std::optional<ProducerBatch> take(std::string_view topic, PartitionIndex partition,
                                    ProducerId producer, MonoTime now);

 private:
  struct Entry {
    ProducerBatch batch;
    MonoTime rejected_at;
  };

  void remove_expired(MonoTime now);

  // The key is a hash, because a client can invent long topic names. A collision causes at most a
  // retriable error.
  std::map<size_t, Entry> entries_;
  MonoTime next_removal_{};
};

}  // namespace quokka
