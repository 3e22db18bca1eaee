#include "protocol/base/crash_report.h"

#include <cxxabi.h>
#include <execinfo.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <link.h>
#include <poll.h>
#include <sys/prctl.h>
#include <ucontext.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <exception>
#include <span>
#include <typeinfo>

#include "protocol/base/hex_text.h"
#include "protocol/base/version.h"

namespace quokka {
namespace {

#ifdef QUOKKA_SANITIZED
constexpr bool kSanitizerReportsCrashes = true;
#else
constexpr bool kSanitizerReportsCrashes = false;
#endif

constexpr std::array kFatalSignals = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP, SIGSYS};
constexpr size_t kSignalStackBytes = 64 << 10;
constexpr int kCrashFramesMax = 68;  // with those of the signal handler
constexpr unsigned kCrashReportSecondsMax = 10;

// The facts that are prepared at the start, because a signal handler must not allocate.
struct CrashContext {
  std::string program, build_id, version, file;
  uintptr_t load_address = 0, first = 0, end = 0;  // [first, end) is the program's code
  std::atomic<pid_t> reporting_thread = 0;
  // The id of the first thread that called abort_with(). No other thread accesses abort_reason.
  std::atomic<pid_t> aborting_thread = 0;
  std::string_view abort_reason;
};

// It is never destroyed, because a thread may crash while the process exits.
CrashContext& crash_context() {
  static auto* const context = new CrashContext;
  return *context;
}

// Collects text in a fixed buffer and writes it with system calls only.
class CrashWriter {
 public:
  explicit CrashWriter(int descriptor) : descriptor_(descriptor) {}

  CrashWriter& text(std::string_view part) {
    for (const char each : part) {
      buffer_[size_++] = each;
      if (each == '\n' || size_ == buffer_.size()) flush();
    }
    return *this;
  }

  CrashWriter& number(uint64_t value, int base = 10) {
    std::array<char, 20> digits;
    return text({digits.data(), std::to_chars(digits.begin(), digits.end(), value, base).ptr});
  }

  void flush() {
    for (size_t done = 0; done < size_;) {
      const ssize_t written = ::write(descriptor_, buffer_.data() + done, size_ - done);
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) break;
      done += static_cast<size_t>(written);
    }
    size_ = 0;
  }

 private:
  const int descriptor_;
  std::array<char, 512> buffer_{};
  size_t size_ = 0;
};

// The file is opened only now, because the log's rotation replaces it.
template <class Write>
void write_to_crash_file(const Write& write_to) {
  const int file = ::open(crash_context().file.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return;
  write_to(file);
  ::close(file);
}

void write_abort_reason(int descriptor, std::string_view reason) {
  CrashWriter(descriptor).text("FATAL ").text(reason).text("\n");
}

#if defined(__x86_64__)
uintptr_t program_counter(const mcontext_t& registers) {
  return static_cast<uintptr_t>(registers.gregs[REG_RIP]);
}
void return_to_caller(mcontext_t& registers) {
  registers.gregs[REG_RIP] = *reinterpret_cast<const greg_t*>(registers.gregs[REG_RSP]);
  registers.gregs[REG_RSP] += 8;
}
#elif defined(__aarch64__)
uintptr_t program_counter(const mcontext_t& registers) { return registers.pc; }
void return_to_caller(mcontext_t& registers) { registers.pc = registers.regs[30]; }
#else
uintptr_t program_counter(const mcontext_t&) { return 0; }
void return_to_caller(mcontext_t&) {}
#endif

// Returns the return addresses of the crashed thread. The unwinder reads the code at the program
// counter, so after a call to a wild address it must begin at the caller. It can still crash on a
// damaged stack.
std::span<void* const> unwind(const siginfo_t& signal, mcontext_t& registers,
                              std::span<void*> frames) {
  const mcontext_t at_crash = registers;
  const bool is_wild = signal.si_signo == SIGSEGV && signal.si_code > 0 &&
                       reinterpret_cast<uintptr_t>(signal.si_addr) == program_counter(registers);
  if (is_wild) return_to_caller(registers);
  const auto end = frames.begin() + ::backtrace(frames.data(), static_cast<int>(frames.size()));
  // The frames of the signal handler precede this one.
  const auto interrupted =
      std::find(frames.begin(), end, reinterpret_cast<void*>(program_counter(registers)));
  registers = at_crash;
  if (interrupted == end) return {frames.begin(), end};
  return {is_wild ? interrupted : interrupted + 1, end};
}

void write_frame(int descriptor, size_t number, void* frame) {
  const CrashContext& context = crash_context();
  // All frames but the first are return addresses, which may belong to the line after the call.
  const uintptr_t address = reinterpret_cast<uintptr_t>(frame) - (number == 0 ? 0 : 1);
  CrashWriter out(descriptor);
  out.text("  #").number(number).text(" ");
  if (address >= context.first && address < context.end) {
    out.text(context.program).text("+0x").number(address - context.load_address, 16).text("\n");
  } else {
    out.flush();
    ::backtrace_symbols_fd(&frame, 1, descriptor);
  }
}

// This part of the report needs no unwinding.
void write_crash_head(int descriptor, const siginfo_t& signal, uintptr_t counter) {
  const CrashContext& context = crash_context();
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  CrashWriter out(descriptor);
  out.text("FATAL ").text(context.program).text(" crashed with SIG");
  out.text(::sigabbrev_np(signal.si_signo));
  if (signal.si_code > 0)
    out.text(" at address 0x").number(reinterpret_cast<uintptr_t>(signal.si_addr), 16);
  else if (signal.si_pid != ::getpid())
    out.text(" from process ").number(static_cast<uint64_t>(signal.si_pid));
  out.text(" in thread ").text(thread.data()).text(" (").number(static_cast<uint64_t>(::gettid()));
  out.text("), Unix time ").number(static_cast<uint64_t>(::time(nullptr))).text("\n");
  out.text("  ").text(context.version).text(", build id ").text(context.build_id).text("\n");
  write_frame(descriptor, 0, reinterpret_cast<void*>(counter));
}

void write_callers(int descriptor, std::span<void* const> callers) {
  for (size_t i = 0; i < callers.size(); ++i) write_frame(descriptor, i + 1, callers[i]);
  CrashWriter(descriptor).text("  resolve-crash.sh finds the source lines of this backtrace.\n");
}

void write_crash_report(const siginfo_t& signal, mcontext_t& registers) {
  const CrashContext& context = crash_context();
  const auto write_head = [&](int descriptor) {
    if (descriptor == STDERR_FILENO && context.aborting_thread == ::gettid() &&
        !context.file.empty())
      write_abort_reason(descriptor, context.abort_reason);
    write_crash_head(descriptor, signal, program_counter(registers));
  };
  write_to_crash_file(write_head);
  // A blocked standard error must not keep the backtrace out of the file.
  pollfd standard_error{STDERR_FILENO, POLLOUT, 0};
  const bool is_writable = ::poll(&standard_error, 1, 0) == 1 && standard_error.revents == POLLOUT;
  if (is_writable) write_head(STDERR_FILENO);
  std::array<void*, kCrashFramesMax> frames;
  const std::span<void* const> callers = unwind(signal, registers, frames);
  write_to_crash_file([&](int descriptor) { write_callers(descriptor, callers); });
  if (!is_writable) write_head(STDERR_FILENO);
  write_callers(STDERR_FILENO, callers);
}

// A signal is blocked while its handler runs, so the core shows the thread as it was at the crash.
void raise_without_handler(int signal, bool recurs) {
  for (const int each : kFatalSignals) std::signal(each, SIG_DFL);
  std::raise(signal);
  // The first process of a container ignores the signals that it raises, but not a fault.
  if (!recurs && ::getpid() == 1) __builtin_trap();
}

// A full pipe or a lock of the dynamic loader must not keep a crashed process alive. Unlike
// raise(), abort() also works in a thread that is handling SIGABRT.
void limit_time_of_report() {
  std::signal(SIGALRM, [](int) {
    for (const int each : kFatalSignals) std::signal(each, SIG_DFL);
    std::abort();
  });
  ::alarm(kCrashReportSecondsMax);
}

void on_fatal_signal(int number, siginfo_t* signal, void* context) {
  pid_t reporter = 0;
  if (crash_context().reporting_thread.compare_exchange_strong(reporter, ::gettid())) {
    limit_time_of_report();
    write_crash_report(*signal, static_cast<ucontext_t*>(context)->uc_mcontext);
  } else if (reporter != ::gettid()) {
    while (true) ::pause();  // the reporting thread ends the process
  }
  raise_without_handler(number, signal->si_code > 0);
}

[[noreturn]] void on_terminate() {
  const std::type_info* type = abi::__cxa_current_exception_type();
  if (type == nullptr) abort_with("std::terminate was called without an exception");
  const char* name = abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr);
  const std::string reason = fmt::format("Uncaught exception {}", name ? name : type->name());
  try {
    throw;
  } catch (const std::exception& exception) {
    abort_with(reason + ": " + exception.what());
  } catch (...) {
    abort_with(reason);
  }
}

// note := name_size:uint32 content_size:uint32 type:uint32 name content, each padded to 4 bytes
void find_build_id(const uint8_t* notes, size_t size, std::string& build_id) {
  const auto padded = [](size_t bytes) { return (bytes + 3) / 4 * 4; };
  ElfW(Nhdr) note;
  for (size_t at = 0; at + sizeof note <= size; at += padded(note.n_descsz)) {
    std::memcpy(&note, notes + at, sizeof note);
    at += sizeof note + padded(note.n_namesz);
    if (note.n_type != NT_GNU_BUILD_ID || at + note.n_descsz > size) continue;
    build_id = lower_hex(Bytes(notes + at, note.n_descsz));
  }
}

int describe_program(dl_phdr_info* program, size_t /*size*/, void* /*argument*/) {
  CrashContext& context = crash_context();
  context.load_address = program->dlpi_addr;
  context.build_id = "unknown";
  for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
    const uintptr_t address = program->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_NOTE)
      find_build_id(reinterpret_cast<const uint8_t*>(address), segment.p_memsz, context.build_id);
    if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0) {
      context.first = address;
      context.end = address + segment.p_memsz;
    }
  }
  return 1;  // the program precedes its libraries
}

}  // namespace

void report_crashes(std::string_view program) {
  if (kSanitizerReportsCrashes) return;
  crash_context().program = program;
  crash_context().version = version_text();
  ::dl_iterate_phdr(describe_program, nullptr);
  // The first call loads the unwinder, which allocates. Later calls are safe in a signal handler.
  void* frame = nullptr;
  ::backtrace(&frame, 1);

  static const SignalStack main_stack;
  struct sigaction action{};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const int each : kFatalSignals) ::sigaction(each, &action, nullptr);
  std::set_terminate(on_terminate);
}

void copy_crash_reports_to(const std::string& file) { crash_context().file = file; }

void abort_with(std::string_view reason) {
  limit_time_of_report();
  pid_t first = 0;
  // A second reason could land among the frames. The first thread or the alarm ends the process.
  if (!crash_context().aborting_thread.compare_exchange_strong(first, ::gettid()))
    while (true) ::pause();
  crash_context().abort_reason = reason;
  write_to_crash_file([&](int descriptor) { write_abort_reason(descriptor, reason); });
  // Standard error may block, so the handler writes to it only when the file has the backtrace.
  struct sigaction action{};
  ::sigaction(SIGABRT, nullptr, &action);
  if (action.sa_sigaction != on_fatal_signal || crash_context().file.empty())
    write_abort_reason(STDERR_FILENO, reason);
  std::abort();
}

SignalStack::SignalStack() {
  if (kSanitizerReportsCrashes) return;
  memory_.reset(new char[kSignalStackBytes]);  // not initialized, so it takes no memory until used
  stack_t stack{};
  stack.ss_sp = memory_.get();
  stack.ss_size = kSignalStackBytes;
  ::sigaltstack(&stack, nullptr);
}

SignalStack::~SignalStack() {
  if (!memory_) return;
  stack_t stack{};
  stack.ss_flags = SS_DISABLE;
  ::sigaltstack(&stack, nullptr);
}

}  // namespace quokka
