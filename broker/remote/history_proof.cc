#include "broker/remote/history_proof.h"

#include <algorithm>
#include <vector>

#include "broker/remote/manifest_rules.h"
#include "broker/remote/remote_chunks.h"
#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "protocol/base/guard.h"

namespace quokka {
namespace {

struct BatchIdentity {
  Offset end;
  uint32_t crc = 0;

  bool operator==(const BatchIdentity&) const = default;
};
// It is nullopt if there is no batch that two replicas can compare.
using FoundBatch = Result<std::optional<BatchIdentity>>;

std::optional<BatchIdentity> identity_of(const BatchView& batch, Offset offset) {
  if (batch.base_offset() > offset || !is_as_produced(batch)) return std::nullopt;
  return BatchIdentity{batch.next_offset(), batch.crc()};
}

FoundBatch local_batch_at(const Partition& partition, Offset offset) {
  const auto plan = [&] {
    const PartitionLog& shared = *partition.log();
    const StateLock lock(*shared.mutex);
    return shared.log->reader().plan_read(
        {.offset = offset, .end = shared.log->log_end(), .bytes_max = 1, .min_one_message = true});
  }();
  if (!plan) return Error{ErrorCode::FENCED_LEADER_EPOCH, "the log has changed"};
  const auto read = plan->run();
  if (!read) return read.error();
  if (read->slice.length < static_cast<int64_t>(kBatchHeaderBytes)) return {std::nullopt};
  std::vector<uint8_t> bytes(static_cast<size_t>(read->slice.length));
  if (const Status status = read_slice(read->slice, bytes); !status) return status.error();
  const std::optional<BatchView> batch = BatchCursor(bytes).next();
  return batch ? identity_of(*batch, offset) : std::nullopt;
}

FoundBatch remote_batch_at(ObjectStore& store, const std::string& folder,
                           const RemoteSegment& segment, Offset offset) {
  if (offset.next() == segment.name.end) {
    if (!segment.last_batch_crc) return {std::nullopt};
    return {BatchIdentity{segment.name.end, *segment.last_batch_crc}};
  }
  if (segment.bytes == 0) return {std::nullopt};
  const auto map = download_segment_map(store, folder, segment);
  if (!map) return map.error();
  DiskCache no_cache;
  for (size_t i = (*map)->chunk_from(offset); i < (*map)->chunks.size(); ++i) {
    const auto chunk = download_chunk(store, no_cache, folder, segment.name, (*map)->chunks[i]);
    if (!chunk) return chunk.error();
    BatchCursor cursor((*chunk)->bytes());
    while (const auto batch = cursor.next())
      if (batch->last_offset() >= offset) return identity_of(*batch, offset);
  }
  return {std::nullopt};
}

}  // namespace

Result<Offset> proven_end(TierContext& context, const Partition& partition, const TierFacts& facts,
                          const Manifest& manifest, Offset limit, const PageReader& pages) {
  const std::string folder =
      remote_layout::partition_folder(partition.name(), partition.topic_id());
  const Offset lowest = std::max(facts.local_start, manifest.start);
  Offset end = manifest_rules::common_end(manifest, facts.epochs, limit);
  while (guard_on("T28") && end > lowest) {
    const Offset last(end.value - 1);
    RemoteSegment segment;
    const Status visited = visit_segments(manifest, last, pages, [&](const RemoteSegment& found) {
      segment = found;
      return false;
    });
    if (!visited) return visited.error();
    const FoundBatch remote = remote_batch_at(context.store, folder, segment, last);
    // A missing or damaged object has no records that could be the same.
    const bool is_lost =
        remote.code() == kMissingObject || remote.code() == ErrorCode::CORRUPT_MESSAGE;
    if (!is_lost) {
      if (!remote) return remote.error();
      if (!*remote) break;
      const FoundBatch local = local_batch_at(partition, last);
      if (!local) return local.error();
      if (!*local || *local == *remote) break;
    }
    end = std::max(segment.name.base, lowest);
  }
  return end;
}

}  // namespace quokka
