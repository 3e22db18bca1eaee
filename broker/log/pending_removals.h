// The files of one log directory that wait for file.delete.delay.ms.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/disk/disk.h"
#include "protocol/base/mutex.h"

namespace quokka {

// Keeps the paths until their timer expires or the disk is full, and removes each of them once.
// LogDirectory owns it. Any thread may call add(), and the other methods block on the disk.
class PendingRemovals {
 public:
  using Id = uint64_t;

  // `paths` are files, or directories whose name ends in -delete.
  Id add(std::vector<std::string> paths) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    paths_.emplace(++last_id_, std::move(paths));
    return last_id_;
  }

  void remove(Disk& disk, Id id) EXCLUDES(mutex_) {
    for (const std::string& path : take(id))
      (void)(path.ends_with("-delete") ? disk.remove_tree(path) : disk.remove(path));
  }

  void remove_all(Disk& disk) EXCLUDES(mutex_) {
    std::vector<Id> ids;
    {
      MutexLock lock(mutex_);
      for (const auto& [id, paths] : paths_) ids.push_back(id);
    }
    for (const Id id : ids) remove(disk, id);
  }

 private:
  std::vector<std::string> take(Id id) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    auto taken = paths_.extract(id);
    return taken ? std::move(taken.mapped()) : std::vector<std::string>();
  }

  Mutex mutex_;  // No other lock is taken under it.
  Id last_id_ GUARDED_BY(mutex_) = 0;
  std::map<Id, std::vector<std::string>> paths_ GUARDED_BY(mutex_);
};

}  // namespace quokka
