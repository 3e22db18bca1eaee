#include "broker/remote/boundary_segment.h"

#include <algorithm>

#include "coord/remote/layout.h"
#include "coord/remote/log_tail.h"
#include "coord/remote/segment_scan.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

Result<RemoteLogTail> tail_at_end(TierContext& context, const std::string& folder,
                                  const Manifest& manifest, TailSearch search) {
  Result<RemoteLogTail> tail = read_log_tail(context.store, folder, manifest, manifest.end, search);
  if (is_damage(tail.code())) {
    return Error{tail.code(), "the open transactions are unknown, because " + tail.error().message +
                                  ". Run `quokka remote repair --deep` for the topic"};
  }
  return tail;
}

}  // namespace

Result<std::vector<ProducerEntry>> open_producers(TierContext& context, const std::string& folder,
                                                  const Manifest& manifest) {
  const Result<RemoteLogTail> tail = tail_at_end(context, folder, manifest, TailSearch::complete);
  if (!tail) return tail.error();
  std::vector<ProducerEntry> producers;
  for (const UnendedTransaction& each : tail->open) {
    if (!each.is_aborted && !guard_on("M5")) continue;
    ProducerEntry& entry = producers.emplace_back();
    entry.producer_id = each.producer_id;
    entry.producer_epoch = each.producer_epoch;
    entry.timestamp = tail->timestamp;
    entry.open_transaction_start = each.first_offset;
  }
  return producers;
}

Result<std::optional<RemoteSegment>> upload_boundary_segment(TierContext& context,
                                                             const std::string& folder,
                                                             const Manifest& manifest,
                                                             LeaderEpoch epoch) {
  const Result<RemoteLogTail> tail = tail_at_end(context, folder, manifest, TailSearch::recent);
  if (!tail) return tail.error();
  if (!tail->may_have_transactions) return std::optional<RemoteSegment>();

  const ProducerBoundary boundary =
      build_producer_boundary(tail->open, manifest.end, epoch, tail->timestamp);
  const RemoteName name{manifest.end, boundary.end, epoch, context.random.next()};
  SegmentDescriber describer(name);
  for (BatchCursor cursor(boundary.batches); const auto batch = cursor.next();)
    describer.add(*batch, std::ssize(batch->bytes()));
  SegmentContent content = describer.finish(crc32c(boundary.batches));
  const std::string aborted = encode_txn_index(boundary.aborted);
  RemoteSegment& segment = content.scanned.segment;
  segment.modified_ms = std::max<int64_t>(1, context.loop.wall_now().ms);
  segment.aborted_transactions = static_cast<int32_t>(boundary.aborted.size());
  segment.checksums.txn_index = crc32c(bytes_of(aborted));

  const auto put = [&](std::string_view suffix, Bytes bytes) {
    return context.store.put(remote_layout::object_key(folder, name, suffix), body_of(bytes));
  };
  Status status = aborted.empty() ? Status() : put(remote_layout::kTxnIndex, bytes_of(aborted));
  if (status) status = put(remote_layout::kLog, boundary.batches);
  if (status) status = put(remote_layout::kIndex, bytes_of(content.index));
  if (status) status = put(remote_layout::kTimeIndex, bytes_of(content.time_index));
  if (!status) return status.error();
  log_info(
      "Ending the producer state of {} at offset {}. Of the {} transactions that are open there, "
      "{} were aborted and the others committed",
      object_url(context.store, folder), manifest.end, tail->open.size(), boundary.aborted.size());
  return std::optional(segment);
}

}  // namespace quokka
