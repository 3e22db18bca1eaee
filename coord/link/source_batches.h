// Prepares the batches of a source for a mirror's log, and recognizes a batch in both logs. PURE.
//
// A mirror stores each batch with its offsets and its CRC. Only the leader epoch, which the CRC
// does not cover, becomes that of the mirror's leader. Replication, elections and tiered storage
// rely on these epochs, and the source's epochs describe another cluster's elections.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"

namespace quokka::links {

// The part of a batch's header that identifies it.
struct BatchPrint {
  Offset base, next;
  uint32_t crc = 0;
  ProducerId producer_id{};
  int32_t base_sequence = kNoSequence;
  bool is_rewritten = false;  // by compaction, which changes the CRC
  int32_t bytes = 0;
  LeaderEpoch leader_epoch{};
};
// `header` is at least the first kBatchHeaderBytes of a batch of magic 2.
BatchPrint print_of(Bytes header);

enum class BatchMatch {
  same,
  different,
  unknown,  // Compaction has removed or rewritten one of the two.
};
BatchMatch match(const BatchPrint& local, const BatchPrint& source);

struct SourceBatches {
  Bytes bytes() const { return converted.empty() ? Bytes(in_place) : Bytes(converted); }

  MutableBytes in_place{};
  std::vector<uint8_t> converted{};
  std::optional<BatchPrint> first{};  // nullopt if there is no whole batch
  Offset end{};
  LeaderEpoch source_epoch{};  // of the last batch
  bool has_gaps = false;       // compaction has removed records at or above `from`
};

// Checks the CRCs of the batches that were fetched at `from`, and gives them `leader_epoch` in
// place. Message formats 0 and 1 have no leader epoch, so they are converted to format 2 with the
// same offsets. Batches that it leaves out are fetched again. Fails with CORRUPT_MESSAGE.
Result<SourceBatches> prepare_batches(MutableBytes fetched, Offset from, LeaderEpoch leader_epoch);

}  // namespace quokka::links
