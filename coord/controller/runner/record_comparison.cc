#include "coord/controller/runner/record_comparison.h"

#include <algorithm>

namespace quokka {

RecordComparison::RecordComparison(const RecordQuery& query) : serial_(query.serial) {
  for (const auto& a : query.logs)
    for (const auto& b : query.logs)
      if (a.first < b.first) pairs_.emplace_back(query, a.first, b.first);
}

LogPair* RecordComparison::next_pair() {
  LogPair* lowest = nullptr;
  for (LogPair& pair : pairs_) {
    const Source &a = sources_[pair.broker(0)], &b = sources_[pair.broker(1)];
    pair.skip(std::max(a.start, b.start), std::min(a.local_start, b.local_start));
    if (pair.is_done() || a.has_failed || b.has_failed) continue;
    if (lowest == nullptr || pair.position() < lowest->position()) lowest = &pair;
  }
  return lowest;
}

std::optional<RecordComparison::Read> RecordComparison::advance(DecompressionScratch& scratch) {
  while (LogPair* pair = next_pair()) {
    const Offset offset = pair->position();
    LogPair::Batches batches;
    for (const size_t side : {0u, 1u}) {
      if (!pair->reads(side)) continue;
      const Source& source = sources_[pair->broker(side)];
      const auto batch =
          std::ranges::upper_bound(source.batches, offset, {}, &BatchView::next_offset);
      if (offset >= source.unreadable_from)
        pair->give_up();
      else if (offset < source.read_from || batch == source.batches.end())
        return Read{pair->broker(side), offset};
      else
        batches[side] = *batch;
    }
    if (!pair->is_done()) pair->compare(batches, scratch);
  }
  return std::nullopt;
}

void RecordComparison::on_batches(const Read& read, Bytes batches, Offset local_start) {
  Source& source = sources_[read.broker];
  bytes_read_ += batches.size();
  source.local_start = local_start;
  source.read_from = read.offset;
  source.bytes.assign(batches.begin(), batches.end());
  source.batches.clear();
  Offset end = read.offset;
  for (BatchCursor cursor{Bytes(source.bytes)}; const auto batch = cursor.next();) {
    if (batch->next_offset() <= end) continue;
    end = batch->next_offset();
    source.batches.push_back(*batch);
  }
  if (source.batches.empty()) source.unreadable_from = read.offset;
}

void RecordComparison::pause() {
  sources_.clear();
  for (LogPair& pair : pairs_) pair.pause();
}

RecordMismatches RecordComparison::mismatches() const {
  RecordMismatches mismatches;
  for (const LogPair& pair : pairs_) pair.report(mismatches);
  return mismatches;
}

bool RecordComparison::is_complete() const {
  return std::ranges::all_of(pairs_, &LogPair::is_done);
}

}  // namespace quokka
