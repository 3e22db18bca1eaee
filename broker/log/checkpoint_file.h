// One offset checkpoint of a log directory, for example recovery-point-offset-checkpoint: a file
// with one offset for each partition. checkpoints.h has its format. LogDirectory owns them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/disk/disk.h"
#include "broker/log/checkpoints.h"
#include "protocol/base/mutex.h"

namespace quokka {

class CheckpointFile {
 public:
  enum class WhenEmpty { write, leave_out };  // whether the file is created while it has no entries

  CheckpointFile(Disk& disk, const std::string& directory, std::string_view name,
                 WhenEmpty when_empty = WhenEmpty::write);

  const std::string& path() const { return path_; }

  // --- Start-up, on one thread, before anything is written.
  // Reads the file. After an error, or if the file does not exist, there are no stored offsets.
  Status read();
  // Whether read() found a file that it could use.
  bool is_stored() const { return stored_.has_value(); }

  // --- Any thread, after read().
  // The offset that read() found.
  std::optional<Offset> stored_offset(const TopicPartition& partition) const;

  // --- Pool.
  // Calls `collect` and replaces the file with the offsets that it returns. If several threads
  // write, the offsets that were collected last win. When this returns successfully, these offsets
  // or later ones are durable.
  Status write(const std::function<OffsetCheckpoint()>& collect) EXCLUDES(mutex_);
  // Returns true if the file on disk has an entry for this partition.
  bool has_entry(const TopicPartition& partition) EXCLUDES(mutex_);

 private:
  struct Written {
    uint64_t turn = 0;  // 0 if nothing has been written since start-up
    std::string content;
    bool durable = false;
  };

  Status replace(uint64_t turn, const std::string& content) EXCLUDES(mutex_);

  Disk& disk_;
  const std::string directory_;
  const std::string path_;
  const WhenEmpty when_empty_;
  std::optional<OffsetCheckpoint> stored_;  // constant after read()

  Mutex mutex_;
  // Orders concurrent writers by the time at which they began to collect.
  uint64_t last_turn_ GUARDED_BY(mutex_) = 0;
  Written written_ GUARDED_BY(mutex_);
};

}  // namespace quokka
