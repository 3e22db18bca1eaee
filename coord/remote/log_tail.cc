#include "coord/remote/log_tail.h"

#include <algorithm>
#include <set>

#include "coord/remote/layout.h"
#include "coord/remote/segment_stream.h"
#include "coord/remote/transaction_trace.h"

namespace quokka {
namespace {

// A partition serves no requests while its tail is read, and a restore does it for all of them.
constexpr int64_t kTailBytesMax = 32 << 20;
constexpr size_t kTailSegmentsMax = 16;

// Walks through the segments from the newest to the oldest.
class TailReader {
 public:
  TailReader(ObjectStore& store, const std::string& folder, Offset end, TailSearch search)
      : store_(store), folder_(folder), end_(end), search_(search) {}

  // True if run() has left out batches of transactions that may be open.
  bool was_limited() const { return was_limited_; }

  Result<RemoteLogTail> run(const Manifest& manifest) {
    Status status = visit_all(manifest.segments, manifest.start);
    for (auto page = manifest.pages.rbegin(); page != manifest.pages.rend(); ++page) {
      if (!status || is_finished_ || page->name.base >= end_) continue;
      const auto segments = read_manifest_page(store_, folder_, page->name);
      if (is_damage(segments.code())) is_finished_ = has_unread_batches_ = true;
      if (!is_finished_)
        status = segments ? visit_all(**segments, manifest.start) : segments.error();
    }
    if (status) status = trace_batches();
    if (status && has_unread_batches_ && !tail_.may_have_transactions) status = find_txn_index();
    if (!status) return status.error();
    for (const auto& [id, transaction] : open_) tail_.open.push_back(transaction);
    return std::move(tail_);
  }

 private:
  Status visit_all(const RemoteSegments& segments, Offset start) {
    for (auto each = segments.rbegin(); each != segments.rend() && !is_finished_; ++each) {
      if (each->name.base >= end_ || each->end <= start) continue;
      if (each->bytes == 0 || each->end <= decided_below_) {
        is_finished_ = has_unread_batches_ = true;
        break;
      }
      if (each->stable_offset && each->end == each->name.end)
        decided_below_ = std::max(decided_below_, *each->stable_offset);
      if (tail_.timestamp < 0) tail_.timestamp = each->max_timestamp;
      if (search_ == TailSearch::complete ||
          (bytes_ < kTailBytesMax && newest_.size() < kTailSegmentsMax)) {
        newest_.push_back(*each);
        // The last bytes of a truncated segment are not part of the log.
        if (each->end == each->name.end) bytes_ += each->bytes;
      } else {
        has_unread_batches_ = was_limited_ = true;
      }
      if (Status status = add_aborted(*each); !status) return status;
    }
    return {};
  }

  Status add_aborted(const RemoteSegment& segment) {
    const auto content = read_remote_index(store_, folder_, segment, remote_layout::kTxnIndex);
    if (!content) return content.error();
    const auto entries = decode_txn_index(bytes_of(*content));
    if (!entries) return entries.error();
    for (const AbortedEntry& entry : *entries) {
      if (entry.first_offset >= segment.end) continue;
      tail_.may_have_transactions = true;
      // An entry from before an earlier boundary names a lost marker, which that has replaced.
      if (entry.last_offset < segment.end) {
        ended_.emplace(entry.producer_id, entry.first_offset);
        decided_below_ = std::max(decided_below_, entry.last_stable_offset);
      } else if (entry.last_offset >= end_ &&
                 !ended_.contains({entry.producer_id, entry.first_offset})) {
        open_.try_emplace(entry.producer_id, UnendedTransaction{entry.producer_id, ProducerEpoch(0),
                                                                entry.first_offset});
      }
    }
    return {};
  }

  // Returns the position of a batch that has about `skipped` bytes before it.
  Result<int64_t> position_after(const RemoteSegment& segment, int64_t skipped) {
    if (skipped <= 0) return int64_t{0};
    has_unread_batches_ = true;
    was_limited_ |= decided_below_ < end_;
    const auto content = read_remote_index(store_, folder_, segment, remote_layout::kIndex);
    if (!content) return content.error();
    const auto index = OffsetIndex::decode(bytes_of(*content), segment.bytes);
    if (!index) return index.error();
    const std::optional<int32_t> offset = index->offset_at_or_behind(skipped);
    return offset ? int64_t{index->lookup(*offset)} : segment.bytes;
  }

  Status trace_batches() {
    TransactionTrace trace;
    for (auto each = newest_.rbegin(); each != newest_.rend(); ++each) {
      const auto add = [&](const BatchView& batch, int64_t) {
        if (batch.last_offset() < each->end) trace.add(batch);
      };
      const bool is_limited = search_ == TailSearch::recent && each == newest_.rbegin();
      const Result<int64_t> from = position_after(*each, is_limited ? bytes_ - kTailBytesMax : 0);
      const Status status =
          from ? SegmentStream(store_, folder_, each->name, *from, each->bytes).read_batches(add)
               : from.error();
      if (status) continue;
      if (!is_damage(status.code())) return status;
      trace = {};
      has_unread_batches_ = true;
    }
    tail_.may_have_transactions |= trace.has_transactions;
    for (const auto& [id, transaction] : trace.open)
      open_.try_emplace(id, transaction).first->second.producer_epoch = transaction.producer_epoch;
    return {};
  }

  // A segment has a transaction index, if only an empty one, when a transaction is open at its end.
  Status find_txn_index() {
    return store_.list({remote_layout::segments_folder(folder_), ""},
                       [&](const ListedObject& each) {
                         tail_.may_have_transactions = each.key.ends_with(remote_layout::kTxnIndex);
                         return !tail_.may_have_transactions;
                       });
  }

  ObjectStore& store_;
  const std::string& folder_;
  const Offset end_;
  const TailSearch search_;
  RemoteLogTail tail_;
  bool is_finished_ = false;
  bool has_unread_batches_ = false;
  bool was_limited_ = false;
  RemoteSegments newest_;  // the segments whose batches are read
  int64_t bytes_ = 0;      // of those
  std::map<ProducerId, UnendedTransaction> open_;
  std::set<std::pair<ProducerId, Offset>> ended_;
  Offset decided_below_{0};  // No transaction that begins below it is open at end_.
};

}  // namespace

Result<RemoteLogTail> read_log_tail(ObjectStore& store, const std::string& folder,
                                    const Manifest& manifest, Offset end, TailSearch search) {
  // The short search comes first, so that a log without transactions is never read further.
  TailReader recent(store, folder, end, TailSearch::recent);
  Result<RemoteLogTail> tail = recent.run(manifest);
  if (!tail || search == TailSearch::recent || !tail->may_have_transactions ||
      !recent.was_limited())
    return tail;
  return TailReader(store, folder, end, TailSearch::complete).run(manifest);
}

}  // namespace quokka
