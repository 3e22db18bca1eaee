// The blocking reads that are in progress, so that fetches can avoid a disk that does not respond.
#pragma once

#include <algorithm>
#include <list>

#include "broker/fetch/record_source.h"
#include "protocol/base/mutex.h"

namespace quokka {

// A read from a file cannot be interrupted, and a client repeats a fetch that has timed out. Unless
// the repetitions are held back, one hung disk takes every thread of the cold read pool. The list
// has at most one entry for each of those threads. FetchReader and TimestampSearcher own one each,
// and any thread may call it.
class RunningReads {
 public:
  // Returns the result of `read`, and counts it as running until then. `source` is nullptr for a
  // read that goes to the log directly.
  template <class Read>
  auto run(const RecordSource* source, const Partition& partition, MonoTime deadline, Read read) {
    const auto entry = add({source, directory_of(partition), deadline});
    auto result = read();
    MutexLock lock(mutex_);
    running_.erase(entry);
    return result;
  }

  // True if a read of this source in the same log directory is still running after its deadline.
  bool is_stalled(const RecordSource* source, const Partition& partition, MonoTime now) const {
    const DirectoryHealth* directory = directory_of(partition);
    MutexLock lock(mutex_);
    return std::ranges::any_of(running_, [&](const RunningRead& other) {
      return other.source == source && other.directory == directory && other.deadline <= now;
    });
  }

 private:
  struct RunningRead {
    const RecordSource* source;
    const DirectoryHealth* directory;  // only compared
    MonoTime deadline;
  };

  static const DirectoryHealth* directory_of(const Partition& partition) {
    return partition.log()->health().get();
  }
  std::list<RunningRead>::iterator add(RunningRead read) {
    MutexLock lock(mutex_);
    return running_.insert(running_.end(), read);
  }

  mutable Mutex mutex_;
  std::list<RunningRead> running_ GUARDED_BY(mutex_);
};

}  // namespace quokka
