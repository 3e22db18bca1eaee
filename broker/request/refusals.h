// Records which clients this broker has rejected recently and why, for `quokka explain --client`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

struct Refusal {
  // Each of these is empty if it is unknown.
  std::string address, principal, client_id;
  std::string cause;   // a sentence that states what was rejected and why
  std::string advice;  // how to fix it; may be empty

  // Equal rejections share one entry.
  auto operator<=>(const Refusal&) const = default;
};

// Thread-safe.
class Refusals {
 public:
  // Beyond this limit, the entry with the oldest last rejection is evicted.
  static constexpr size_t kKeptMax = 500;

  struct Noted {
    Refusal refusal;
    WallTime first, last;
    uint64_t times = 0;
  };
  explicit Refusals(const Loop& clock) : clock_(clock) {}
  void note(Refusal refusal) EXCLUDES(mutex_);
  std::vector<Noted> all() const EXCLUDES(mutex_);

 private:
  struct Times {
    WallTime first, last;
    uint64_t count = 0;
  };
  const Loop& clock_;
  mutable Mutex mutex_;
  std::map<Refusal, Times> noted_ GUARDED_BY(mutex_);
};

}  // namespace quokka
