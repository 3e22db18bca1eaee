#include "coord/controller/runner/record_comparison.h"

#include <algorithm>

namespace quokka {
namespace {

constexpr size_t kSampledEpochsMax = 4;
constexpr int kSearchStepsMax = 16;  // across the gaps of compaction, or unordered timestamps

struct SampledRange {
  Offset first, end;
};

// Kafka and earlier releases return no records above the high watermark.
Offset fetchable_end(const ReplicaLog& log) {
  const bool is_foreign = log.is_probed || log.start.value < 0;
  return is_foreign && log.high_watermark.value >= 0 ? log.high_watermark : log.end;
}

bool lacks_records(const ReplicaLog& log) {
  return log.start.value >= 0 ? log.start >= log.end : log.last_epoch.value < 0;
}

std::map<LeaderEpoch, SampledRange> ranges_of_epochs(const ReplicaLog& log) {
  std::map<LeaderEpoch, SampledRange> ranges;
  Offset end = log.end;
  for (auto at = log.epochs.rbegin(); at != log.epochs.rend(); ++at)
    ranges[at->second] = {at->first, std::exchange(end, at->first)};
  return ranges;
}

// Returns the common offsets of the epochs that both logs have, beginning with the latest. A range
// is empty if retention has removed it, or if the logs have that epoch at different offsets.
std::vector<SampledRange> common_ranges(const ReplicaLog& a, const ReplicaLog& b) {
  const Offset start = std::max({a.start, b.start, Offset(0)});
  if (a.epochs.empty() || b.epochs.empty()) return {{start, std::min(a.end, b.end)}};
  const auto of_a = ranges_of_epochs(a), of_b = ranges_of_epochs(b);
  std::vector<SampledRange> ranges;
  for (auto at = of_a.rbegin(); at != of_a.rend() && ranges.size() < kSampledEpochsMax; ++at) {
    const auto other = of_b.find(at->first);
    if (other == of_b.end()) continue;
    const SampledRange &own = at->second, &theirs = other->second;
    const Offset end = std::min(own.end, theirs.end);
    // A leader that has written nothing in a reused epoch has done no harm.
    if (end > std::min(own.first, theirs.first))
      ranges.push_back({std::max({own.first, theirs.first, start}), end});
  }
  return ranges;
}

}  // namespace

RecordComparison::RecordComparison(RecordQuery query) : query_(std::move(query)) {
  for (const auto& a : query_.logs)
    for (const auto& b : query_.logs)
      if (a.first < b.first) pairs_.emplace_back(a.first, b.first);
}

std::optional<RecordComparison::Read> RecordComparison::advance() {
  for (missing_.reset(); !pairs_.empty(); pairs_.pop_back()) {
    const Pair pair = pairs_.back();
    const Finding finding = compare_logs(pair);
    if (missing_) break;
    if (finding.differs_at.value >= 0 || (query_.needs_proof && !finding.is_equal))
      mismatches_.add(pair.first, pair.second, finding.differs_at);
  }
  return missing_;
}

bool RecordComparison::may_improve() const {
  return mismatches_.has_uncompared() &&
         std::ranges::any_of(samples_, [](const auto& each) { return each.second.end.value < 0; });
}

RecordComparison::Finding RecordComparison::compare_logs(Pair pair) {
  const ReplicaLog &a = query_.logs.at(pair.first), &b = query_.logs.at(pair.second);
  if ((lacks_records(a) && a.end <= b.end) || (lacks_records(b) && b.end <= a.end)) return {true};
  const std::vector<SampledRange> ranges = common_ranges(a, b);
  if (ranges.empty()) return {};
  const Offset fetchable = std::min(fetchable_end(a), fetchable_end(b));
  const SampledRange& latest = ranges.front();
  const Offset end = std::min(latest.end, fetchable);
  Finding result = compare_first_common(pair, std::max(latest.first, Offset(end.value - 1)), end);
  if (result.is_equal && !query_.needs_proof) return result;
  for (const SampledRange& range : ranges) {
    const Finding found = compare_first_common(pair, range.first, std::min(range.end, fetchable));
    if (found.differs_at.value >= 0) result.differs_at = found.differs_at;
    // Equal records of an earlier epoch prove nothing about the latest one.
    if (found.is_equal && &range == &latest && !a.epochs.empty() && !b.epochs.empty())
      result.is_equal = true;
  }
  if (const Offset hidden = std::max(fetchable, latest.first); hidden < latest.end)
    result.is_equal = has_equal_timestamp(pair, hidden, latest.end);
  return result;
}

RecordComparison::Finding RecordComparison::compare_first_common(Pair pair, Offset first,
                                                                 Offset end) {
  for (int step = 0; step < kSearchStepsMax && first < end; ++step) {
    const Sample* a = sample({pair.first, first});
    const Sample* b = sample({pair.second, first});
    if (a == nullptr || b == nullptr) break;
    bool has_common = false;
    for (const auto& [offset, record] : a->records) {
      const auto other = b->records.find(offset);
      if (offset >= end || other == b->records.end()) continue;
      if (a->epoch != b->epoch || record != other->second) return {false, offset};
      has_common = true;
    }
    if (has_common) return {true};
    first = std::min(a->end, b->end);
    for (const Sample* each : {a, b})
      if (!each->records.empty()) first = std::max(first, each->records.begin()->first);
  }
  return {};
}

// The high watermark lags on a follower and after a crash, but ListOffsets searches beyond it. The
// same search must find the same record of the range in both logs.
bool RecordComparison::has_equal_timestamp(Pair pair, Offset first, Offset end) {
  const auto fetchable = [&](BrokerId id) {
    return std::min(end, fetchable_end(query_.logs.at(id)));
  };
  const BrokerId best = std::ranges::max(pair.first, pair.second, {}, fetchable);
  int64_t timestamp_ms = 0;
  if (fetchable(best) > std::max(Offset(0), query_.logs.at(best).start))
    if (const Sample* last = sample({best, Offset(fetchable(best).value - 1)}))
      if (!last->records.empty())
        timestamp_ms = std::max<int64_t>(0, last->records.begin()->second.timestamp_ms);
  for (int step = 0; step < kSearchStepsMax; ++step) {
    const Sample* a = sample({pair.first, {}, timestamp_ms});
    const Sample* b = sample({pair.second, {}, timestamp_ms});
    if (a == nullptr || b == nullptr) return false;
    std::map<Offset, Record> found = a->records;
    found.insert(b->records.begin(), b->records.end());
    if (found.empty() || found.begin()->first >= end) break;
    if (found.begin()->first >= first) return a->records == b->records;
    timestamp_ms =
        std::min(found.begin()->second.timestamp_ms, INT64_MAX / 2) + (int64_t{1} << step);
  }
  return false;
}

const RecordComparison::Sample* RecordComparison::sample(const Read& read) {
  const auto found = samples_.find(read);
  if (found == samples_.end() && !missing_) missing_ = read;
  return found == samples_.end() || found->second.end.value < 0 ? nullptr : &found->second;
}

}  // namespace quokka
