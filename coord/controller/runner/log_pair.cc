#include "coord/controller/runner/log_pair.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "protocol/records/visit_records.h"

namespace quokka {
namespace {

struct EpochRange {
  Offset first, end;
};

bool lacks_records(const ReplicaLog& log) {
  return log.start.value >= 0 ? log.start >= log.end : log.last_epoch.value < 0;
}

std::map<LeaderEpoch, EpochRange> ranges_of_epochs(const ReplicaLog& log) {
  std::map<LeaderEpoch, EpochRange> ranges;
  Offset end = log.end;
  for (auto at = log.epochs.rbegin(); at != log.epochs.rend(); ++at)
    ranges[at->second] = {at->first, std::exchange(end, at->first)};
  return ranges;
}

// The range is empty if the logs have that epoch at different offsets, or have no common epoch.
EpochRange latest_common_epoch(const ReplicaLog& a, const ReplicaLog& b) {
  if (const Offset end = std::min(a.end, b.end); a.epochs.empty() || b.epochs.empty())
    return {Offset(end.value - 1), end};
  const auto of_a = ranges_of_epochs(a), of_b = ranges_of_epochs(b);
  for (auto at = of_a.rbegin(); at != of_a.rend(); ++at) {
    const auto other = of_b.find(at->first);
    if (other == of_b.end()) continue;
    const EpochRange &own = at->second, &theirs = other->second;
    const Offset end = std::min(own.end, theirs.end);
    // A leader that has written nothing in a reused epoch has done no harm.
    if (end > std::min(own.first, theirs.first)) return {std::max(own.first, theirs.first), end};
  }
  return {};
}

size_t hash_of_field(std::optional<Bytes> field) {
  return field ? std::hash<std::string_view>()(text_of(*field)) : 0;
}

}  // namespace

LogPair::LogPair(const RecordQuery& query, BrokerId a, BrokerId b)
    : brokers_{a, b}, needs_proof_(query.needs_proof) {
  const ReplicaLog &one = query.logs.at(a), &other = query.logs.at(b);
  has_equal_record_ = (lacks_records(one) && one.end <= other.end) ||
                      (lacks_records(other) && other.end <= one.end);
  if (has_equal_record_) return;
  const EpochRange epoch = latest_common_epoch(one, other);
  const Offset start = std::max({one.start, other.start, Offset(0)});
  longer_ = other.end > one.end ? 1 : 0;
  longer_end_ = std::max(one.end, other.end);
  epoch_start_ = std::max(start, epoch.first);
  common_end_ = epoch.end;
  is_at_last_record_ = !needs_proof_;
  position_ = needs_proof_ ? start : std::max(epoch_start_, Offset(common_end_.value - 1));
}

bool LogPair::is_done() const {
  if (has_given_up_ || differs_at_.value >= 0 || (has_equal_record_ && !needs_proof_)) return true;
  const bool needs_tail = has_equal_record_ && needs_later_records();
  return position_ >= (needs_tail ? longer_end_ : common_end_);
}

void LogPair::skip(Offset start, Offset local_start) {
  position_ = std::max({position_, start, std::min(local_start, Offset(common_end_.value - 1))});
}

void LogPair::pause() {
  if (is_matched()) return;
  if (!is_done())
    position_ = matched_until_;
  else if (!is_explained())
    give_up();
  unmatched_ = {};
  open_in_both_.clear();
}

void LogPair::report(RecordMismatches& mismatches) const {
  const bool is_proved = is_done() && !has_given_up_ && has_equal_record_ && is_explained();
  if (differs_at_.value >= 0 || (needs_proof_ && !is_proved))
    mismatches.add(brokers_[0], brokers_[1], differs_at_);
}

void LogPair::compare(const Batches& batches, DecompressionScratch& scratch) {
  if (is_matched() && open_in_both_.empty()) matched_until_ = position_;
  Offset end = position_ < common_end_ ? common_end_ : longer_end_;
  for (const auto& batch : batches)
    if (batch) end = std::min(end, batch->next_offset());
  const auto& [a, b] = batches;
  if (!a || !b || needs_later_records() || !std::ranges::equal(a->bytes(), b->bytes())) {
    compare_records(batches, end, scratch);
  } else if (end > a->base_offset()) {
    has_equal_record_ = has_equal_record_ || end > epoch_start_;
    on_in_both(*a);
  }
  // If compaction has removed the last record, the search goes on from the start of the epoch.
  position_ = std::exchange(is_at_last_record_, false) ? epoch_start_ : end;
}

void LogPair::on_in_both(const BatchView& batch) {
  if (batch.is_control())
    open_in_both_.erase(batch.producer_id());
  else if (batch.is_transactional() && batch.records_count() > 0)
    open_in_both_.insert(batch.producer_id());
}

// Compaction rewrites batches, so different bytes may still hold the same records.
void LogPair::compare_records(const Batches& batches, Offset end, DecompressionScratch& scratch) {
  const std::array records{decode(batches, 0, end, scratch), decode(batches, 1, end, scratch)};
  std::array<size_t, 2> at{};
  const auto offset = [&](size_t side) {
    return at[side] < records[side].size() ? records[side][at[side]].offset : end;
  };
  while (!has_given_up_ && std::min(offset(0), offset(1)) < end) {
    const bool is_in_both = offset(0) == offset(1);
    const size_t side = offset(1) < offset(0) ? 1 : 0;
    const Record& record = records[side][at[side]++];
    if (is_in_both && records[1][at[1]++].digest != record.digest) {
      differs_at_ = record.offset;
      return;
    }
    if (is_in_both && record.offset >= epoch_start_) has_equal_record_ = true;
    if (!needs_proof_) continue;
    const BatchView& batch = *batches[side];
    const bool is_unmatched = !is_in_both && record.offset < common_end_;
    if (is_in_both) on_in_both(batch);
    if (is_unmatched && batch.is_control() && open_in_both_.contains(batch.producer_id()))
      give_up();
    unmatched_[side].on_record(batch, record.key, record.is_tombstone, is_unmatched);
    if (!is_unmatched)
      unmatched_[1 - side].on_record(batch, record.key, record.is_tombstone, false);
  }
}

std::vector<LogPair::Record> LogPair::decode(const Batches& batches, size_t side, Offset end,
                                             DecompressionScratch& scratch) {
  std::vector<Record> records;
  const std::optional<BatchView>& batch = batches[side];
  if (!batch || (position_ >= gaps_[side].first && end <= gaps_[side].second)) return records;
  const auto add = [&](const auto& record) {
    if (record.offset >= end) {
      gaps_[side] = {end, record.offset};
      return false;
    }
    if (record.offset < position_) return true;
    const size_t key = hash_of_field(record.key);
    size_t digest = key * 31 + hash_of_field(record.value);
    if constexpr (requires { record.headers_bytes; })
      if (record.headers_count > 0) digest = digest * 31 + hash_of_field(record.headers_bytes);
    for (const int64_t number :
         {record.timestamp_ms, batch->producer_id().value, int64_t{batch->leader_epoch().value}})
      digest = digest * 0x9e3779b97f4a7c15 + static_cast<size_t>(number);
    records.push_back(
        {record.offset, digest, record.key ? std::optional(key) : std::nullopt, !record.value});
    return true;
  };
  std::vector<uint8_t> plain;
  if (!visit_records(*batch, {}, scratch, plain, add)) give_up();
  return records;
}

}  // namespace quokka
