// How a write changes the state of a share partition. PURE.
#pragma once

#include <vector>

#include "broker/queues/state/share_state.h"

namespace quokka {

// Returns sorted and disjoint batches without the offsets below `start`. Where batches overlap, the
// higher delivery count wins, and then the higher state. Equal neighbors become one batch.
//
// `sorted` must be sorted and disjoint, and `added` may be in any order. Each batch must have
// 0 <= first <= last < INT64_MAX.
std::vector<StateBatch> merge_batches(const std::vector<StateBatch>& sorted,
                                      const std::vector<StateBatch>& added, Offset start);

// Merges `change` into `state`, and leaves the state epoch alone. Any order and any repetition of
// the same changes gives the same state.
void merge_change(ShareState& state, const ShareState& change);

}  // namespace quokka
