// The blocking reads that are in progress, so that fetches can avoid a disk that does not respond.
#pragma once

#include <algorithm>
#include <list>

#include "broker/fetch/record_source.h"
#include "protocol/base/mutex.h"

namespace quokka {

// A read from a file cannot be interrupted, and a client repeats a fetch that has timed out. Unless
// the repetitions are held back, one hung disk takes every thread of the cold read pool. The list
// has at most one entry for each of those threads. FetchReader owns it, and any thread may call it.
class RunningReads {
 public:
  // Calls the source's read_blocking, and counts the read as running until that returns.
  Result<SourceRecords> run(RecordSource& source, const SourceRead& read, MonoTime deadline) {
    const auto entry = add({&source, directory_of(read), deadline});
    Result<SourceRecords> records = source.read_blocking(read, deadline);
    MutexLock lock(mutex_);
    running_.erase(entry);
    return records;
  }

  // True if a read of this source in the same log directory is still running after its deadline.
  bool is_stalled(const RecordSource& source, const SourceRead& read, MonoTime now) const {
    const DirectoryHealth* directory = directory_of(read);
    MutexLock lock(mutex_);
    return std::ranges::any_of(running_, [&](const RunningRead& other) {
      return other.source == &source && other.directory == directory && other.deadline <= now;
    });
  }

 private:
  struct RunningRead {
    const RecordSource* source;
    const DirectoryHealth* directory;  // only compared
    MonoTime deadline;
  };

  static const DirectoryHealth* directory_of(const SourceRead& read) {
    return read.partition.log()->health().get();
  }
  std::list<RunningRead>::iterator add(RunningRead read) {
    MutexLock lock(mutex_);
    return running_.insert(running_.end(), read);
  }

  mutable Mutex mutex_;
  std::list<RunningRead> running_ GUARDED_BY(mutex_);
};

}  // namespace quokka
