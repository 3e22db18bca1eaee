// For tests: the log of a journal, in memory.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "broker/journal/journal_log.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Commits each batch at once, unless `holds` is set.
struct MemoryJournalLog final : JournalLog {
  Result<Appended> append(LeaderEpoch, std::vector<uint8_t> batch, TransactionGuard,
                          Reached committed) override {
    if (rejects && rejects()) return Error{ErrorCode::NOT_ENOUGH_REPLICAS, "rejected"};
    const Offset base = end;
    patch_base_offset(batch, base);
    end = BatchView(batch).next_offset();
    bytes.insert(bytes.end(), batch.begin(), batch.end());
    waiting.push_back(std::move(committed));
    if (!holds) commit();
    return Appended{base, end};
  }
  void await_high_watermark(LeaderEpoch, Offset, Reached) override {}
  Result<Chunk> read(LeaderEpoch, std::optional<Offset>, size_t) override {
    return Chunk{bytes, Offset(0), end, end};
  }
  Status delete_before(Offset) override { return {}; }
  bool is_under_min_isr() override { return false; }
  bool may_be_deposed() override { return false; }
  void commit() {
    for (Reached& each : std::exchange(waiting, {})) each(ErrorCode::NONE);
  }

  std::vector<uint8_t> bytes;
  Offset end{0};
  std::function<bool()> rejects;
  bool holds = false;
  std::vector<Reached> waiting;
};

}  // namespace quokka
