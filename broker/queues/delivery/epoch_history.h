// The leader epochs that are stored with a share partition. They reveal where the log of a later
// leader differs from the log that the group consumed, however many elections lie in between.
#pragma once

#include <string>
#include <string_view>

#include "broker/epochs/leader_epochs.h"
#include "broker/log/partition_log.h"

namespace quokka {

// Any thread. Returns a copy of the leader epochs of the log.
LeaderEpochs epochs_of(const PartitionLog& log);

// Returns the value of ShareState::epoch_history for a log with these epochs.
std::string epoch_history_of(LeaderEpochs epochs);

// Returns the offset up to which the log has the same records as the one that `history` describes.
// That is `log_end` if the history is empty.
Offset end_of_shared_history(std::string_view history, const LeaderEpochs& epochs, Offset log_end);

}  // namespace quokka
