// The partition lock, which readers can take while a write to the log is blocked.
#pragma once

#include <chrono>
#include <condition_variable>

#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// Protects a log and the replica's state. Only one thread accesses that state at a time, but the
// lock can be taken in two ways, which differ while its holder is blocked in a disk write:
//
// - A MutexLock waits until that holder has released the lock. Appends, truncation, rolls, flushes
//   and closing need it. Tasks of an event loop must not take it.
// - A StateLock is granted during the write, and sees the log as it was before the write. Its
//   holder must not change the log end offset or the active segment, or give the replica a role.
//   That needs a RoleLock.
//
// PartitionLog and its Log share it. Any thread may use it.
class CAPABILITY("mutex") PartitionMutex {
 public:
  void lock() ACQUIRE() NO_THREAD_SAFETY_ANALYSIS {
    writer_.lock();
    state_.lock();
    // A waiting RoleLock goes first, or a series of short writes would look like a blocked one.
    while (write_ended_ != nullptr) write_ended_->wait(state_);
    has_writer_ = true;
  }
  void unlock() RELEASE() NO_THREAD_SAFETY_ANALYSIS {
    has_writer_ = false;
    if (write_ended_ != nullptr) write_ended_->notify_one();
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
  friend class RoleLock;

  Mutex writer_;
  Mutex state_;
  bool has_writer_ = false;
  std::condition_variable_any* write_ended_ = nullptr;  // set while a RoleLock waits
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

// A StateLock that first waits, for a limited time, until the write in progress has ended. Unless
// is_write_blocked() is true, its holder may give the replica a role. Only one thread at a time may
// use this mode, which the serial queue of control requests ensures.
class SCOPED_CAPABILITY RoleLock {
 public:
  RoleLock(PartitionMutex& mutex, Duration timeout) ACQUIRE(mutex) NO_THREAD_SAFETY_ANALYSIS
      : mutex_(mutex) {
    mutex_.state_.lock();
    if (!mutex_.has_writer_) return;
    std::condition_variable_any write_ended;
    mutex_.write_ended_ = &write_ended;
    write_ended.wait_for(mutex_.state_, std::chrono::microseconds(timeout.us),
                         [this] { return !is_write_blocked(); });
    mutex_.write_ended_ = nullptr;
    // The next writer may be waiting. A condition variable may be destroyed once it is notified.
    write_ended.notify_all();
  }
  ~RoleLock() RELEASE() NO_THREAD_SAFETY_ANALYSIS { mutex_.state_.unlock(); }
  RoleLock(const RoleLock&) = delete;
  RoleLock& operator=(const RoleLock&) = delete;

  bool is_write_blocked() const { return mutex_.has_writer_; }

 private:
  PartitionMutex& mutex_;
};

}  // namespace quokka
