#include "coord/remote/transaction_outcomes.h"

#include <algorithm>

namespace quokka {

Result<TransactionOutcomes> find_transaction_outcomes(UploadInventory& inventory,
                                                      const ExaminedUpload& segment,
                                                      std::span<const RemoteSegment> later) {
  TransactionOutcomes outcomes{segment.transactions.aborted, {}};
  std::map<ProducerId, UnendedTransaction> open = segment.transactions.open;
  Offset end = segment.scanned.segment.name.end;
  for (const RemoteSegment& next : later) {
    if (open.empty()) break;
    const Result<const ExaminedUpload*> upload = inventory.examine(next.name);
    if (is_damage(upload.code())) break;
    if (!upload) return upload.error();
    for (const auto& [id, marker] : (*upload)->transactions.first_markers) {
      const auto ended = open.extract(id);
      if (ended && marker.is_abort)
        outcomes.aborted.push_back({id, ended.mapped().first_offset, marker.offset, Offset(0)});
    }
    if ((*upload)->transactions.has_reset) open.clear();
    end = std::max(end, next.name.end);
  }
  for (const auto& [id, each] : open)
    outcomes.undecided.push_back(
        {id, each.first_offset, std::exchange(end, end.next()), Offset(0)});
  std::ranges::sort(outcomes.aborted, {}, &AbortedEntry::last_offset);
  return outcomes;
}

}  // namespace quokka
