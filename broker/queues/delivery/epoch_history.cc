#include "broker/queues/delivery/epoch_history.h"

#include <algorithm>

namespace quokka {
namespace {

constexpr size_t kHistoryEpochsMax = 32;

}  // namespace

LeaderEpochs epochs_of(const PartitionLog& log) {
  StateLock lock(*log.mutex);
  return log.log->epochs();
}

std::string epoch_history_of(LeaderEpochs epochs) {
  const size_t count = epochs.entries().size();
  if (count > kHistoryEpochsMax)
    epochs.truncate_from_start(epochs.entries()[count - kHistoryEpochsMax].start);
  return epochs.encode();
}

Offset end_of_shared_history(std::string_view history, const LeaderEpochs& epochs, Offset log_end) {
  const Result<LeaderEpochs> consumed = LeaderEpochs::decode(history);
  if (!consumed || epochs.entries().empty()) return log_end;
  const std::vector<EpochStart>& entries = consumed->entries();
  Offset end = log_end;
  for (size_t i = entries.size(); i-- > 0;) {
    const EpochEnd ours = epochs.end_of(entries[i].epoch, log_end);
    if (ours.epoch == entries[i].epoch) return std::min(end, ours.end_offset);
    end = std::min(end, entries[i].start);
  }
  // Without a common epoch, the logs may differ anywhere. The exception is a former leader that had
  // deleted all its records and appended none.
  if (entries.empty()) return log_end;
  return epochs.end_of(entries[0].epoch, log_end).end_offset == entries[0].start ? end : Offset(0);
}

}  // namespace quokka
