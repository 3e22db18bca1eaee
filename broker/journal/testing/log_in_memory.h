// A JournalLog in memory, for tests.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "broker/journal/journal_log.h"
#include "protocol/records/batch_builder.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// It calls its callbacks only when the test commits records or changes the leader.
class LogInMemory final : public JournalLog {
 public:
  struct Batch {
    Offset base, end;
    std::vector<uint8_t> data;
  };
  std::vector<Batch> batches;
  Offset log_start{0};
  Offset high_watermark{0};
  LeaderEpoch epoch{0};
  bool leads = true;
  size_t batches_a_read = 100;
  std::optional<ErrorCode> refuse;  // appends, before anything is written
  std::optional<ErrorCode> fail_read;
  bool lose_word = false;  // the next append is written and says KAFKA_STORAGE_ERROR

  Offset end() const { return batches.empty() ? log_start : batches.back().end; }

  Result<Appended> append(LeaderEpoch under, std::vector<uint8_t> data, TransactionGuard,
                          Reached committed) override {
    if (!leads) return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "not the leader"};
    if (under != epoch) return Error{ErrorCode::FENCED_LEADER_EPOCH, "another epoch"};
    if (refuse) return Error{*refuse, "refused"};
    put(std::move(data));
    if (std::exchange(lose_word, false))
      return Error{ErrorCode::KAFKA_STORAGE_ERROR, "the disk failed"};
    waiting_.push_back({end(), std::move(committed)});
    return Appended{batches.back().base, end()};
  }
  void await_high_watermark(LeaderEpoch, Offset wanted, Reached reached) override {
    if (!leads) return reached(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    if (high_watermark >= wanted) return reached(ErrorCode::NONE);
    waiting_.push_back({wanted, std::move(reached)});
  }
  Result<Chunk> read(LeaderEpoch under, std::optional<Offset> from, size_t) override {
    if (!leads) return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "not the leader"};
    if (under < epoch) return Error{ErrorCode::FENCED_LEADER_EPOCH, "another epoch"};
    if (fail_read) return Error{*fail_read, "the disk failed"};
    Chunk chunk;
    chunk.from = from.value_or(batches.empty() ? log_start : batches.front().base);
    chunk.log_end = end();
    chunk.high_watermark = high_watermark;
    size_t count = 0;
    for (const Batch& batch : batches) {
      if (batch.end <= chunk.from || count == batches_a_read) continue;
      ++count;
      chunk.batches.insert(chunk.batches.end(), batch.data.begin(), batch.data.end());
    }
    return chunk;
  }
  Status delete_before(Offset start) override {
    if (!leads) return Error{ErrorCode::NOT_LEADER_OR_FOLLOWER, "not the leader"};
    if (start > high_watermark) return Error{ErrorCode::OFFSET_OUT_OF_RANGE, "not committed"};
    while (!batches.empty() && batches.front().end <= start) {
      log_start = batches.front().end;
      batches.erase(batches.begin());
    }
    return {};
  }
  bool is_under_min_isr() override { return refuse == ErrorCode::NOT_ENOUGH_REPLICAS; }
  bool may_be_deposed() override { return !leads; }

  void put(std::vector<uint8_t> data) {
    const Offset base = end();
    patch_base_offset(data, base);
    patch_leader_epoch(data, epoch);
    put_as_it_is(std::move(data));
  }
  void put_as_it_is(std::vector<uint8_t> data) {
    const Offset base = end(), next = BatchView(data).next_offset();
    batches.push_back({base, next, std::move(data)});
  }
  void put(const std::string& key, std::optional<std::string> value) {
    BatchBuilder builder{BatchFields{}};
    builder.add(0, bytes_of(key), value ? std::optional<Bytes>(bytes_of(*value)) : std::nullopt);
    put(builder.build());
  }
  void commit(Offset to, ErrorCode word = ErrorCode::NONE) {
    high_watermark = std::max(high_watermark, std::min(to, end()));
    call([this](const auto& each) { return each.first <= high_watermark; }, word);
  }
  void commit_all() { commit(end()); }
  // Another broker leads: what was not committed is lost.
  void lose_leadership() {
    leads = false;
    epoch = epoch.next();
    call([](const auto&) { return true; }, ErrorCode::NOT_LEADER_OR_FOLLOWER);
    std::erase_if(batches, [this](const Batch& batch) { return batch.base >= high_watermark; });
  }
  void gain_leadership() {
    leads = true;
    epoch = epoch.next();
  }

 private:
  template <class Which>
  void call(Which which, ErrorCode word) {
    std::vector<Reached> ready;
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      if (which(*at)) {
        ready.push_back(std::move(at->second));
        at = waiting_.erase(at);
      } else {
        ++at;
      }
    }
    for (Reached& each : ready) each(word);
  }

  std::deque<std::pair<Offset, Reached>> waiting_;
};

}  // namespace quokka
