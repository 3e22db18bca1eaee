#include "broker/queues/state/state_batches.h"

#include <algorithm>
#include <span>
#include <utility>

namespace quokka {
namespace state_batches {
namespace {

using Batches = std::span<const StateBatch>;

std::pair<int16_t, DeliveryState> rank(const StateBatch& batch) {
  return {batch.delivery_count, batch.state};
}

void extend(std::vector<StateBatch>& batches, const StateBatch& next) {
  if (!batches.empty() && batches.back().last + 1 == next.first &&
      rank(batches.back()) == rank(next))
    batches.back().last = next.last;
  else
    batches.push_back(next);
}

// Both inputs are sorted and disjoint. Each round emits the offsets up to the next boundary.
std::vector<StateBatch> merge_sorted(Batches a, Batches b, Offset next) {
  std::vector<StateBatch> merged;
  merged.reserve(a.size() + b.size());
  for (;;) {
    while (!a.empty() && a.front().last < next) a = a.subspan(1);
    while (!b.empty() && b.front().last < next) b = b.subspan(1);
    if (a.empty() && b.empty()) return merged;
    if (a.empty() || (!b.empty() && b.front().first < a.front().first)) std::swap(a, b);
    StateBatch piece = a.front();
    piece.first = std::max(piece.first, next);
    if (!b.empty() && b.front().first > piece.first) {
      piece.last = std::min(piece.last, Offset(b.front().first.value - 1));
    } else if (!b.empty()) {
      const StateBatch& winner = rank(b.front()) > rank(piece) ? b.front() : a.front();
      piece = {piece.first, std::min(piece.last, b.front().last), winner.state,
               winner.delivery_count};
    }
    extend(merged, piece);
    next = piece.last + 1;
  }
}

bool is_sorted_and_disjoint(Batches batches) {
  const auto overlaps = [](const StateBatch& a, const StateBatch& b) { return b.first <= a.last; };
  return std::adjacent_find(batches.begin(), batches.end(), overlaps) == batches.end();
}

std::vector<StateBatch> normalize(Batches batches, Offset start) {
  if (is_sorted_and_disjoint(batches)) return merge_sorted(batches, {}, start);
  const size_t half = batches.size() / 2;
  return merge_sorted(normalize(batches.first(half), start),
                      normalize(batches.subspan(half), start), start);
}

}  // namespace
}  // namespace state_batches

std::vector<StateBatch> merge_batches(const std::vector<StateBatch>& sorted,
                                      const std::vector<StateBatch>& added, Offset start) {
  if (state_batches::is_sorted_and_disjoint(added))
    return state_batches::merge_sorted(sorted, added, start);
  return state_batches::merge_sorted(sorted, state_batches::normalize(added, start), start);
}

void merge_change(ShareState& state, const ShareState& change) {
  // The count belongs to its start offset, and only rises while that stays the same.
  if (std::pair(change.start_offset, change.delivery_complete_count) >
      std::pair(state.start_offset, state.delivery_complete_count)) {
    state.start_offset = change.start_offset;
    state.delivery_complete_count = change.delivery_complete_count;
  }
  if (!change.epoch_history.empty()) state.epoch_history = change.epoch_history;
  state.leader_epoch = std::max(state.leader_epoch, change.leader_epoch);
  state.batches = merge_batches(state.batches, change.batches, state.start_offset);
}

}  // namespace quokka
