#include "broker/remote/segment_upload.h"

#include <algorithm>

#include "broker/producer/producer_snapshot.h"
#include "broker/remote/segment_indexer.h"
#include "coord/remote/layout.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

struct UploadSource {
  RemoteSegment entry;
  FileSlice batches;
  SegmentIndexes indexes;
  bool has_open_transaction = false;  // at the end of the batches
};

// Loads the indexes only of a segment that has aborted transactions, because an upload may have to
// look at all later segments.
Result<std::vector<AbortedEntry>> aborted_in(const Segment& segment, Disk& disk) {
  if (segment.persisted()) {
    const Result<bool> has_index = disk.exists(segment.path(".txnindex"));
    if (!has_index) return has_index.error();
    if (!*has_index) return std::vector<AbortedEntry>();
  }
  const auto indexes = segment.indexes();
  if (!indexes) return indexes.error();
  return (*indexes)->aborted;
}

// Adds the aborted transactions that overlap the upload. Their markers may be in later segments.
Status collect_aborted(const Partition& partition, UploadSource& source) {
  const bool has_open_transaction = source.has_open_transaction;
  std::shared_ptr<const SegmentList> segments;
  std::vector<AbortedEntry> in_active;
  Disk* disk = nullptr;
  {
    const PartitionLog& log = *partition.log();
    const StateLock lock(*log.mutex);
    segments = log.log->local().segments();
    disk = &log.log->files().disk();
    if (has_open_transaction) in_active = log.log->local().active().indexes().aborted;
  }
  const RemoteName& name = source.entry.name;
  std::vector<AbortedEntry>& found = source.indexes.aborted;
  // Returns true if no later transaction can begin below the end of the upload.
  const auto add = [&](const std::vector<AbortedEntry>& entries) {
    for (const AbortedEntry& entry : entries) {
      const Offset lowest = found.empty() ? name.base : found.back().last_offset.next();
      if (entry.last_offset >= lowest && entry.first_offset < name.end) found.push_back(entry);
    }
    return !entries.empty() && entries.back().last_stable_offset >= name.end;
  };
  for (size_t i = segment_holding(*segments, name.base); i + 1 < segments->size(); ++i) {
    const Segment& segment = *(*segments)[i];
    const auto aborted = aborted_in(segment, *disk);
    if (!aborted) return aborted.error();
    if (add(*aborted)) return {};
    if (segment.seal()->next_offset >= name.end && (!has_open_transaction || !guard_on("T15")))
      return {};
  }
  add(in_active);
  return {};
}

// Reads the producer snapshot at `end`, which is the end of a segment. A missing or damaged one
// proves nothing.
std::optional<Offset> stable_offset_at(const Partition& partition, const SegmentList& segments,
                                       Offset end) {
  const Segment& next = *segments[segment_holding(segments, end)];
  if (next.base_offset() != end) return std::nullopt;
  Disk* disk = nullptr;
  {
    const PartitionLog& log = *partition.log();
    const StateLock lock(*log.mutex);
    disk = &log.log->files().disk();
  }
  const auto content = disk->read_file(next.path(".snapshot"));
  if (!content || !content->has_value()) return std::nullopt;
  const auto producers = decode_producer_snapshot(bytes_of(**content));
  if (!producers) return std::nullopt;
  for (const ProducerEntry& each : *producers)
    if (each.open_transaction_start.value >= 0) end = std::min(end, each.open_transaction_start);
  return end;
}

Result<UploadSource> prepare_upload(const Partition& partition, const Segment& segment,
                                    const Manifest& manifest) {
  UploadSource source;
  RemoteName& name = source.entry.name;
  name.base = manifest.end;
  const Segment::Seal& seal = *segment.seal();
  source.entry.end = name.end = seal.next_offset;
  const auto file = segment.file();
  if (!file) return file.error();
  const Result<int64_t> hint = segment.position_before(name.base);
  if (!hint) return hint.error();
  const auto first = find_batch(**file, *hint, seal.bytes, name.base);
  if (!first) return first.error();
  // DeleteRecords can leave the log start offset inside a batch.
  if (*first && manifest.empty()) name.base = std::min(name.base, (*first)->base_offset);
  const int64_t from = *first ? (*first)->position : seal.bytes;

  Result<IndexedBatches> indexed = index_batches(*file, from, seal.bytes, name.base, name.end);
  if (!indexed) return indexed.error();
  if (from + indexed->bytes != seal.bytes)
    return Error{ErrorCode::CORRUPT_MESSAGE, (*file)->path() + " has offsets beyond its end"};
  source.batches = {*file, from, indexed->bytes};
  source.indexes = std::move(indexed->indexes);
  source.has_open_transaction = indexed->has_open_transaction;
  if (const Status status = collect_aborted(partition, source); !status) return status.error();
  source.entry.bytes = indexed->bytes;
  source.entry.max_timestamp = indexed->max_timestamp;
  source.entry.modified_ms = std::max<int64_t>(1, seal.modified_ms);  // 0 may mean a gap
  source.entry.last_batch_crc = indexed->last_batch_crc;
  source.entry.aborted_transactions = static_cast<int32_t>(source.indexes.aborted.size());
  return source;
}

// Sets the checksums of `source.entry`.
Status put_objects(ObjectStore& store, Partition& partition, UploadSource& source) {
  const std::string folder =
      remote_layout::partition_folder(partition.name(), partition.topic_id());
  const RemoteName& name = source.entry.name;
  SegmentChecksums& sums = source.entry.checksums;
  const PartitionTier tier(partition);
  const auto put = [&](std::string_view suffix, const ObjectBody& body) {
    return store.put(remote_layout::object_key(folder, name, suffix), body);
  };
  const auto put_index = [&](std::string_view suffix, const std::string& content, uint32_t& crc) {
    crc = crc32c(bytes_of(content));
    return put(suffix, body_of(bytes_of(content)));
  };
  const auto read_log = [&](int64_t position, MutableBytes into) {
    Status status = tier.check_leading(name.leader_epoch);
    if (!status || into.empty()) return status;
    status = read_slice({source.batches.file, source.batches.position + position,
                         static_cast<int64_t>(into.size())},
                        into);
    sums.log = crc32c_extend(sums.log, into);
    return status;
  };

  const SegmentIndexes& indexes = source.indexes;
  Status status = put_index(remote_layout::kIndex, indexes.offsets.encode(), sums.index);
  if (status)
    status = put_index(remote_layout::kTimeIndex, indexes.times.encode(), sums.time_index);
  // An empty index proves that the open transactions were committed. A missing one may be lost.
  if (status && (!indexes.aborted.empty() || source.has_open_transaction))
    status = put_index(remote_layout::kTxnIndex, encode_txn_index(indexes.aborted), sums.txn_index);
  // The .log object comes last, so that an abandoned upload has no batches for a repair to list.
  return status ? put(remote_layout::kLog, {source.entry.bytes, read_log}) : status;
}

}  // namespace

size_t segment_holding(const SegmentList& segments, Offset offset) {
  const auto above = std::ranges::upper_bound(segments, offset, {}, &Segment::base_offset);
  return above == segments.begin() ? 0 : static_cast<size_t>(above - segments.begin()) - 1;
}

bool is_uploadable(const TierFacts& facts, Offset from) {
  const Segment& segment = *(*facts.segments)[segment_holding(*facts.segments, from)];
  return segment.base_offset() <= from && segment.sealed() &&
         segment.seal()->next_offset <= std::min(facts.last_stable_offset, facts.recovery_point);
}

Result<RemoteSegment> upload_segment(TierContext& context, Partition& partition,
                                     const TierFacts& facts, const Manifest& manifest,
                                     uint64_t nonce) {
  const Segment& segment = *(*facts.segments)[segment_holding(*facts.segments, manifest.end)];
  Result<UploadSource> source = prepare_upload(partition, segment, manifest);
  // After a move or a deletion, a transaction index may have been missed.
  const auto current = PartitionTier(partition).facts().segments;
  if ((*current)[segment_holding(*current, manifest.end)].get() != &segment)
    return Error{ErrorCode::FENCED_LEADER_EPOCH, "the segment has left the log"};
  if (source.code() == ErrorCode::CORRUPT_MESSAGE)
    return Error{source.code(), source.error().message + ". Make another replica the leader"};
  if (!source) return source.error();
  source->entry.name.leader_epoch = facts.leader_epoch;
  source->entry.name.nonce = nonce;
  source->entry.stable_offset = stable_offset_at(partition, *current, source->entry.end);
  if (const Status status = put_objects(context.store, partition, *source); !status) {
    if (status.code() == ErrorCode::INVALID_CONFIG) context.identity.repeat_probe();
    return status.error();
  }
  return source->entry;
}

}  // namespace quokka
