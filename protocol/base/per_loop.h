// State that each event loop has a copy of, so that the loops write no common cache line.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "protocol/base/mutex.h"

namespace quokka {

inline constexpr size_t kLoopSlots = 32;
inline constexpr size_t kCacheLineBytes = 64;

// The threads of an event loop for connections set it to a number from 1 to kLoopSlots. All other
// threads share 0.
inline thread_local size_t loop_slot = 0;

// One T for each slot, which is allocated at its first use. Several threads can have the same slot,
// so T must be thread-safe itself. Any thread may call it.
template <class T>
class PerLoop {
 public:
  PerLoop() = default;
  PerLoop(const PerLoop&) = delete;
  PerLoop& operator=(const PerLoop&) = delete;
  ~PerLoop() {
    const std::unique_ptr<Table> table(table_.load());
    if (!table) return;
    for (const std::atomic<Cell*>& cell : *table) delete cell.load();
  }

  T& local() const {
    return loop_slot == 0 ? shared_ : made_once(made_once(table_)[loop_slot - 1]).value;
  }
  template <class Visit>
  void for_each(Visit visit) const {
    visit(shared_);
    const Table* const table = table_.load();
    if (table == nullptr) return;
    for (const std::atomic<Cell*>& each : *table)
      if (Cell* const cell = each.load()) visit(cell->value);
  }

 private:
  struct alignas(kCacheLineBytes) Cell {
    T value{};
  };
  using Table = std::array<std::atomic<Cell*>, kLoopSlots>;

  template <class Part>
  static Part& made_once(std::atomic<Part*>& pointer) {
    Part* known = pointer.load();
    if (known != nullptr) return *known;
    auto made = std::make_unique<Part>();
    return pointer.compare_exchange_strong(known, made.get()) ? *made.release() : *known;
  }

  mutable T shared_{};
  mutable std::atomic<Table*> table_{nullptr};
};

// A mutex for state that every request reads and that rarely changes. A reader locks only the part
// of its own slot, with ReadLock. A writer locks all parts, with MutexLock.
class CAPABILITY("mutex") ReadMostlyMutex {
 public:
  void lock() ACQUIRE() NO_THREAD_SAFETY_ANALYSIS {
    for (Part& part : parts_) part.mutex.lock();
  }
  void unlock() RELEASE() NO_THREAD_SAFETY_ANALYSIS {
    for (Part& part : parts_) part.mutex.unlock();
  }
  Mutex& local() { return parts_[loop_slot].mutex; }

 private:
  struct alignas(kCacheLineBytes) Part {
    Mutex mutex;
  };
  std::array<Part, kLoopSlots + 1> parts_;
};

// The analysis of locks does not notice a write under it.
class SCOPED_CAPABILITY ReadLock {
 public:
  explicit ReadLock(ReadMostlyMutex& mutex) ACQUIRE(mutex) NO_THREAD_SAFETY_ANALYSIS
      : part_(mutex.local()) {
    part_.lock();
  }
  ~ReadLock() RELEASE() NO_THREAD_SAFETY_ANALYSIS { part_.unlock(); }
  ReadLock(const ReadLock&) = delete;
  ReadLock& operator=(const ReadLock&) = delete;

 private:
  Mutex& part_;
};

// Returns a pointer to the same object. Its copies do not write the reference count of `shared`.
template <class T>
std::shared_ptr<T> with_own_count(std::shared_ptr<T> shared) {
  T* const object = shared.get();
  return {std::make_shared<std::shared_ptr<T>>(std::move(shared)), object};
}

}  // namespace quokka
