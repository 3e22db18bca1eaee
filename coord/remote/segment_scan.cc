#include "coord/remote/segment_scan.h"

#include <algorithm>

#include "coord/remote/layout.h"
#include "protocol/base/crc32c.h"

namespace quokka {
namespace {

constexpr int64_t kUploadIndexIntervalBytes = 4096;
constexpr int64_t kScannedIndexBytesMax = 512 << 20;

Error damaged_object(const ObjectStore& store, const std::string& key, const std::string& defect) {
  return {ErrorCode::CORRUPT_MESSAGE, object_url(store, key) + " " + defect};
}

Result<ListedObject> find_log_object(ObjectStore& store, const std::string& folder,
                                     const RemoteName& name) {
  const std::string key = remote_layout::object_key(folder, name, remote_layout::kLog);
  Result<ListedObject> found = missing_object(store, key);
  const ListQuery query{remote_layout::segments_folder(folder),
                        remote_layout::object_key(folder, name, "")};
  const Status listed = store.list(query, [&](const ListedObject& object) {
    if (object.key == key) found = object;
    return object.key < key;
  });
  if (!listed) return listed.error();
  return found;
}

Status compare_index(ObjectStore& store, const std::string& key, const std::string& expected) {
  const auto object = store.get(key, kScannedIndexBytesMax);
  if (!object) return object.error();
  if (!*object) return missing_object(store, key);
  if ((*object)->content == expected) return {};
  return damaged_object(store, key, "does not match the batches of its segment");
}

}  // namespace

SegmentDescriber::SegmentDescriber(const RemoteName& name) {
  content_.scanned.segment.name = name;
  content_.scanned.segment.end = name.end;
}

void SegmentDescriber::add(const BatchView& batch, int64_t bytes) {
  RemoteSegment& segment = content_.scanned.segment;
  const auto relative = static_cast<int32_t>(batch.last_offset() - segment.name.base);
  if (batch.max_timestamp_ms() > segment.max_timestamp) {
    segment.max_timestamp = batch.max_timestamp_ms();
    offset_of_largest_ = relative;
  }
  if (segment.bytes - indexed_position_ > kUploadIndexIntervalBytes) {
    offsets_.append(relative, static_cast<int32_t>(segment.bytes));
    index_largest_timestamp();
    indexed_position_ = segment.bytes;
  }
  segment.bytes += bytes;
  if (batch.next_offset() == segment.name.end && is_as_produced(batch))
    segment.last_batch_crc = batch.crc();
  content_.end = batch.next_offset();
  std::vector<RemoteEpoch>& epochs = content_.scanned.epochs;
  if (batch.leader_epoch() > (epochs.empty() ? LeaderEpoch() : epochs.back().epoch))
    epochs.push_back({batch.leader_epoch(), batch.base_offset()});
  content_.transactions.add(batch);
}

void SegmentDescriber::index_largest_timestamp() {
  times_.append(content_.scanned.segment.max_timestamp, offset_of_largest_);
}

SegmentContent SegmentDescriber::finish(uint32_t log_crc) {
  index_largest_timestamp();
  content_.index = offsets_.encode();
  content_.time_index = times_.encode();
  content_.scanned.segment.checksums = {log_crc, crc32c(bytes_of(content_.index)),
                                        crc32c(bytes_of(content_.time_index)), 0};
  return std::move(content_);
}

Result<SegmentContent> read_segment_content(ObjectStore& store, const std::string& folder,
                                            const RemoteName& name, int64_t bytes) {
  if (bytes > INT32_MAX) {
    return damaged_object(store, remote_layout::object_key(folder, name, remote_layout::kLog),
                          "is larger than a segment can be");
  }
  SegmentStream stream(store, folder, name, 0, bytes);
  SegmentDescriber describer(name);
  const Status status = stream.read_batches(std::bind_front(&SegmentDescriber::add, &describer));
  if (!status) return status.error();
  return describer.finish(stream.crc());
}

Status compare_indexes(ObjectStore& store, const std::string& folder,
                       const SegmentContent& content) {
  const auto key = [&](std::string_view suffix) {
    return remote_layout::object_key(folder, content.scanned.segment.name, suffix);
  };
  const Status status = compare_index(store, key(remote_layout::kIndex), content.index);
  return status ? compare_index(store, key(remote_layout::kTimeIndex), content.time_index) : status;
}

Status adopt_transaction_index(ObjectStore& store, const std::string& folder,
                               const TransactionTrace& trace, RemoteSegment& segment) {
  const std::string key = remote_layout::object_key(folder, segment.name, remote_layout::kTxnIndex);
  const auto object = store.get(key, kScannedIndexBytesMax);
  if (!object) return object.error();
  if (!*object) return trace.aborted.empty() ? Status() : missing_object(store, key);
  const Bytes content = bytes_of((*object)->content);
  const auto entries = decode_txn_index(content);
  if (!entries) return damaged_object(store, key, "is damaged: " + entries.error().message);
  for (const AbortedEntry& seen : trace.aborted) {
    const auto entry =
        std::ranges::lower_bound(*entries, seen.last_offset, {}, &AbortedEntry::last_offset);
    if (entry == entries->end() || entry->last_offset != seen.last_offset ||
        entry->producer_id != seen.producer_id || entry->first_offset > seen.first_offset)
      return damaged_object(store, key, "lacks an aborted transaction of its segment");
  }
  segment.aborted_transactions = static_cast<int32_t>(entries->size());
  segment.checksums.txn_index = crc32c(content);
  return {};
}

Result<ScannedSegment> scan_segment(ObjectStore& store, const std::string& folder,
                                    const RemoteName& name) {
  const Result<ListedObject> log = find_log_object(store, folder, name);
  if (!log) return log.error();
  Result<SegmentContent> content = read_segment_content(store, folder, name, log->bytes);
  if (!content) return content.error();
  RemoteSegment& segment = content->scanned.segment;
  Status status = compare_indexes(store, folder, *content);
  if (status) status = adopt_transaction_index(store, folder, content->transactions, segment);
  if (!status) return status.error();
  // Only an empty index shows that the open transactions were committed.
  if (segment.aborted_transactions == 0 && !content->transactions.open.empty()) {
    status =
        compare_index(store, remote_layout::object_key(folder, name, remote_layout::kTxnIndex), "");
    if (!status) return status.error();
  }
  if (log->bytes > 0) segment.modified_ms = std::max(log->modified_ms, int64_t{1});
  return std::move(content->scanned);
}

}  // namespace quokka
