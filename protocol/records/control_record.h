// Control records: what brokers write between the records of users, one to a batch whose control bit is set. Consumers never see them.
//
// key   := version:int16 type:int16
// value := version:int16 coordinator_epoch:int32          (of ABORT and COMMIT)
//        | version:int16                                  (of a producer reset)
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Types above COMMIT occur in KRaft's own log only. Readers pass over types they do not know.
enum class ControlRecordType : int16_t { ABORT = 0, COMMIT = 1 };

// The end of a transaction in one partition.
struct EndTransactionMarker {
  ControlRecordType type = ControlRecordType::ABORT;
  int32_t coordinator_epoch = -1;  // of the transaction coordinator that wrote it; a lower one is a zombie's

  bool operator==(const EndTransactionMarker&) const = default;
};

// The batch of one marker, 78 bytes; base offset 0 and leader epoch -1 until patched.
std::vector<uint8_t> write_end_transaction_marker(ProducerId producer_id, ProducerEpoch producer_epoch,
                                                  const EndTransactionMarker& marker, int64_t timestamp_ms);

// The marker that a control batch holds; nullopt if it is another control record or none that can be read. Markers are never compressed.
std::optional<EndTransactionMarker> read_end_transaction_marker(const BatchView& batch);

// A producer reset ends the state of all producers in its log, and commits the transactions that
// are still open. It is an extension of Quokka. Its batch has no producer id, and its type is far
// from Kafka's, so Kafka's brokers and clients skip it.
inline constexpr int16_t kProducerResetType = 0x5100;

// The base offset is 0 and the leader epoch is -1 until they are patched.
std::vector<uint8_t> write_producer_reset(int64_t timestamp_ms);
bool is_producer_reset(const BatchView& batch);

}  // namespace quokka
