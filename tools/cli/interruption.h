// Handles SIGINT and SIGTERM for tools that clean up before they exit.
#pragma once

#include <atomic>
#include <csignal>
#include <cstdint>
#include <ctime>

#include "protocol/base/time.h"

namespace quokka {

inline volatile std::sig_atomic_t interrupted = 0;  // the signal that arrived, or 0

// The longest time that a tool may wait without checking `interrupted`.
inline constexpr Duration kInterruptDelay = Duration::millis(100);

// One interruption may arrive as several signals: `timeout` sends its signal to the program, and
// again to its process group. Signals within this time count as one.
inline constexpr Duration kOneInterruption = Duration::millis(200);

// After this call, SIGINT and SIGTERM only set `interrupted`. A second interruption ends the
// program at once.
inline void catch_interruptions() {
  const auto note = [](int signal) {
    static std::atomic<int64_t> first_ms = -1;
    timespec time{};
    clock_gettime(CLOCK_MONOTONIC, &time);
    const int64_t now_ms = time.tv_sec * 1000 + time.tv_nsec / 1'000'000;
    if (interrupted == 0) {
      interrupted = signal;
      first_ms = now_ms;
    } else if (now_ms - first_ms >= kOneInterruption.to_millis()) {
      std::signal(signal, SIG_DFL);
      std::raise(signal);
    }
  };
  std::signal(SIGINT, note);
  std::signal(SIGTERM, note);
}

// Returns 128 plus the signal number if a signal arrived, as a shell reports it, and otherwise
// `code`.
inline int exit_code_after(int code) { return interrupted != 0 ? 128 + interrupted : code; }

}  // namespace quokka
