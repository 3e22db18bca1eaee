// The leader epochs of one log, and whether its leader-epoch-checkpoint file has to be written again. Owned by Log and guarded by the lock of its
// partition.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "broker/epochs/leader_epochs.h"
#include "broker/log/unsynced_changes.h"
#include "protocol/base/ids.h"
#include "protocol/records/record_batch.h"

namespace quokka {

class LogEpochs {
 public:
  explicit LogEpochs(UnsyncedChanges& changes) : changes_(changes) {}

  const LeaderEpochs& all() const { return epochs_; }
  // The newest epoch in the file that the log was opened with. A leader was elected in it, while the epoch of a batch may have a flipped bit.
  LeaderEpoch stored_epoch() const { return stored_epoch_; }

  // --- While the log is opened.
  void set_stored_epoch(LeaderEpoch epoch) { stored_epoch_ = epoch; }
  void load(LeaderEpochs epochs, bool is_stored) {
    epochs_ = std::move(epochs);
    changed_ = false;
    note(!is_stored);
  }

  // --- See Log::assign_epoch and Log::follow_epoch.
  void lead(LeaderEpoch epoch, Offset log_end);
  bool follow(LeaderEpoch epoch);

  // `behind`: the epoch of the next batch of the same append; -1 if there is none.
  void on_batch(const BatchView& batch, LeaderEpoch behind) {
    if (is_due_with_first_batch_) note(std::exchange(is_due_with_first_batch_, false));
    if (batch.leader_epoch() != epochs_.latest()) begin(batch, behind);
  }
  void truncate_from_end(Offset end) { note(epochs_.truncate_from_end(end)); }
  void truncate_from_start(Offset start) { note(epochs_.truncate_from_start(start)); }
  void clear() {
    epochs_.clear();
    note(true);
  }

  // Adopts the leader epochs of the log that this one replaces (Log::take_over).
  void take_over(const LogEpochs& original) {
    epochs_ = original.epochs_;
    stored_epoch_ = original.stored_epoch_;
    leader_epoch_ = original.leader_epoch_;
    note(true);
  }

  // The file is behind.
  bool changed() const { return changed_; }
  // New content for the file, if it is behind. If it cannot be written, restore_checkpoint() keeps it due.
  std::optional<std::string> take_checkpoint();
  void restore_checkpoint() { changed_ = true; }

 private:
  void begin(const BatchView& batch, LeaderEpoch behind);
  void note(bool changed) {
    changed_ = changed_ || changed;
    if (changed) changes_.signal();
  }

  UnsyncedChanges& changes_;
  LeaderEpochs epochs_;
  LeaderEpoch stored_epoch_;
  LeaderEpoch leader_epoch_{INT32_MAX};  // of the present leader; batches of a higher epoch are not noted
  bool changed_ = false;
  bool is_due_with_first_batch_ = false;
};

}  // namespace quokka
