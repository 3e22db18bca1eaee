#include "protocol/records/producer_boundary.h"

#include <algorithm>

#include "protocol/records/control_record.h"

namespace quokka {

ProducerBoundary build_producer_boundary(std::vector<UnendedTransaction> open, Offset base,
                                         LeaderEpoch leader_epoch, int64_t timestamp_ms,
                                         bool has_reset) {
  ProducerBoundary boundary{{}, base, {}};
  const auto add = [&](std::vector<uint8_t> batch) {
    patch_base_offset(batch, boundary.end);
    patch_leader_epoch(batch, leader_epoch);
    boundary.batches.insert(boundary.batches.end(), batch.begin(), batch.end());
    boundary.end = boundary.end.next();
  };
  std::ranges::sort(open, {}, &UnendedTransaction::first_offset);
  for (size_t i = 0; i < open.size(); ++i) {
    const UnendedTransaction& each = open[i];
    const Offset marker = boundary.end;
    const auto type = each.is_aborted ? ControlRecordType::ABORT : ControlRecordType::COMMIT;
    add(write_end_transaction_marker(each.producer_id, each.producer_epoch,
                                     {type, each.coordinator_epoch}, timestamp_ms));
    if (!each.is_aborted) continue;
    const Offset stable = i + 1 < open.size() ? open[i + 1].first_offset : boundary.end;
    boundary.aborted.push_back({each.producer_id, each.first_offset, marker, stable});
  }
  if (has_reset) add(write_producer_reset(timestamp_ms));
  return boundary;
}

}  // namespace quokka
