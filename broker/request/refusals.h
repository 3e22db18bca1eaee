// The clients that this broker refused lately, and why, for whoever asks afterwards: `quokka
// explain --client`.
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
  // Whatever is known of the client; "" if it is not.
  std::string address, principal, client_id;
  std::string cause;   // a sentence that says what was refused and why
  std::string advice;  // what to do; may be ""

  // What is refused again and again counts as one.
  auto operator<=>(const Refusal&) const = default;
};

// Any thread.
class Refusals {
 public:
  // Beyond it the one that was refused longest ago is forgotten.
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
