#include "broker/log/log_epochs.h"

#include "broker/epochs/batch_epochs.h"
#include "protocol/base/guard.h"

namespace quokka {

void LogEpochs::lead(LeaderEpoch epoch, Offset log_end) {
  leader_epoch_ = epoch;
  const bool changed = epochs_.assign(epoch, log_end);
  // The checkpoint of a new partition waits for the first record, which saves a file and two fsyncs when a topic is created.
  if (epoch == LeaderEpoch(0) && log_end == Offset(0))
    is_due_with_first_batch_ = is_due_with_first_batch_ || changed;
  else
    note(changed);
}

bool LogEpochs::follow(LeaderEpoch epoch) {
  leader_epoch_ = epoch;
  const bool forgotten = guard_on("H21 c") && epochs_.forget_above(epoch);
  note(forgotten);
  return forgotten;
}

void LogEpochs::begin(const BatchView& batch, LeaderEpoch behind) {
  const LeaderEpoch epoch = batch.leader_epoch();
  if (epoch <= leader_epoch_ && !is_out_of_order(epochs_.latest(), epoch, behind)) note(epochs_.assign(epoch, batch.base_offset()));
}

std::optional<std::string> LogEpochs::take_checkpoint() {
  if (!std::exchange(changed_, false)) return std::nullopt;
  return epochs_.encode();
}

}  // namespace quokka
