// Reports a crash with the version, the thread and a backtrace. The process then ends by the same
// signal, so it dumps core where the system allows that. scripts/resolve-crash.sh reads the format:
//
//   FATAL quokka-broker crashed with SIGSEGV at address 0x0 in thread net-1 (4711), Unix time ...
//     Quokka 0.4.0, commit 61bf79a, build id 5f1c...
//     #0 quokka-broker+0x1a2b3c
//     #1 /lib/x86_64-linux-gnu/libc.so.6(+0x891f5)[0x7f...]
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace quokka {

// Reports fatal signals and uncaught exceptions on standard error from now on. The main thread
// calls it before other threads start. Builds with a sanitizer keep the sanitizer's reports.
void report_crashes(std::string_view program);

// Also appends the reports to an existing file. Call it before other threads start.
void copy_crash_reports_to(const std::string& file);

// Writes the reason to the destinations of the reports, and aborts. Any thread may call it, but
// only the reason of the first one is written.
[[noreturn]] void abort_with(std::string_view reason);

// Gives the calling thread a second stack for signal handlers, without which an overflow of its
// stack ends the process with no report. It is a local variable of the thread's first function.
class SignalStack {
 public:
  SignalStack();
  ~SignalStack();
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  std::unique_ptr<char[]> memory_;
};

}  // namespace quokka
