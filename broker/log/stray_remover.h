// Deletes the -stray directories that a broker has kept only as a precaution.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/log/log_table.h"

namespace quokka {

struct DispensableStray {
  TopicPartition partition;
  std::string path;
  Duration delete_delay{};  // how long the files stay after the directory is renamed to -delete
};

// LogDirectories owns it. What it waits for is not stored, so a directory stays if the broker stops
// first. That also applies if it cannot be removed, which is logged.
class StrayRemover {
 public:
  // All references must outlive this object.
  StrayRemover(Disk& disk, Random& random, LogTable& logs, const DeletionHold& hold)
      : disk_(disk), random_(random), logs_(logs), hold_(hold) {}

  // Pool. `health` is that of the log directory with the stray directory.
  void remove(DirectoryHealth& health, const DispensableStray& stray);
  // Any thread. For records that were set aside only because the DeletionHold was active. They are
  // deleted once retention has run for 20 seconds without a sign of a restore. `restore_mark` must
  // have been read from the hold before the hold was found active.
  void remove_unless_restored(DispensableStray stray, int64_t restore_mark) EXCLUDES(mutex_);
  // Pool, every second for each log directory.
  void remove_due(DirectoryHealth& health, MonoTime now) EXCLUDES(mutex_);

 private:
  struct Held {
    DispensableStray stray;
    int64_t restore_mark = 0;
    std::optional<MonoTime> released_at;
  };

  Disk& disk_;
  Random& random_;
  LogTable& logs_;
  const DeletionHold& hold_;
  Mutex mutex_;
  std::vector<Held> held_ GUARDED_BY(mutex_);
};

}  // namespace quokka
