// The partition lock, which readers can take while a write to the log is blocked.
#pragma once

#include "protocol/base/mutex.h"

namespace quokka {

// Protects a log and the replica's state. It has two modes:
//
// - MutexLock excludes everybody for as long as it is held. Code that appends, truncates, rolls,
//   flushes, closes or changes the role needs it. It waits for a blocked write, so tasks of an
//   event loop must not take it.
// - StateLock also excludes everybody, but it does not wait for a write. It sees the log as it was
//   before that write began. Its holder may read any state, but must leave the end of the log and
//   the active segment as they are, and must not give the replica a new role.
//
// PartitionLog and its Log share it. Any thread may use it.
class CAPABILITY("mutex") PartitionMutex {
 public:
  void lock() ACQUIRE() NO_THREAD_SAFETY_ANALYSIS {
    writer_.lock();
    state_.lock();
    has_writer_ = true;
  }
  void unlock() RELEASE() NO_THREAD_SAFETY_ANALYSIS {
    has_writer_ = false;
    state_.unlock();
    writer_.unlock();
  }

  // The holder of a MutexLock runs a system call that may block through this function. StateLock is
  // available meanwhile, so the state must be consistent.
  template <class Call>
  auto while_blocking(Call call) NO_THREAD_SAFETY_ANALYSIS {
    // A log that is not shared with other threads yet is used without the lock.
    if (!has_writer_) return call();
    state_.unlock();
    auto result = call();
    state_.lock();
    return result;
  }

 private:
  friend class StateLock;

  Mutex writer_;
  Mutex state_;
  bool has_writer_ = false;
};

// The mode of PartitionMutex for tasks of an event loop and for walks over all partitions.
class SCOPED_CAPABILITY StateLock {
 public:
  explicit StateLock(PartitionMutex& mutex) ACQUIRE(mutex) NO_THREAD_SAFETY_ANALYSIS
      : mutex_(mutex) {
    mutex_.state_.lock();
  }
  ~StateLock() RELEASE() NO_THREAD_SAFETY_ANALYSIS { mutex_.state_.unlock(); }
  StateLock(const StateLock&) = delete;
  StateLock& operator=(const StateLock&) = delete;

 private:
  PartitionMutex& mutex_;
};

}  // namespace quokka
