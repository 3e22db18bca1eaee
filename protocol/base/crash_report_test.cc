#include "protocol/base/crash_report.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <latch>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>

#include "protocol/base/check.h"
#include "protocol/base/version.h"

// Builds with a sanitizer install no handlers.
#ifndef QUOKKA_SANITIZED

namespace quokka {
namespace {

void report_crashes_without_core() {
  const rlimit none{};
  ::setrlimit(RLIMIT_CORE, &none);
  report_crashes("victim");
}

void crash_in_worker(void (*crash)()) {
  report_crashes_without_core();
  std::thread([crash] {
    const SignalStack signal_stack;
    ::pthread_setname_np(::pthread_self(), "worker");
    crash();
  }).join();
}

std::string create_log() {
  std::string file = testing::TempDir() + "crash-" + std::to_string(::getpid()) + ".log";
  std::ofstream(file) << "the last line\n";
  return file;
}

std::string take_log(const std::string& file) {
  std::ostringstream log;
  log << std::ifstream(file).rdbuf();
  std::remove(file.c_str());
  return log.str();
}

bool block_standard_error() {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) return false;
  const std::string filling(static_cast<size_t>(::fcntl(ends[1], F_GETPIPE_SZ)), 'x');
  return ::write(ends[1], filling.data(), filling.size()) > 0 &&
         ::dup2(ends[1], STDERR_FILENO) >= 0;
}

void write_to_protected_page() {
  void* page = ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  *static_cast<volatile char*>(page) = 1;
}

int overflow_stack(int depth) {
  volatile int frame[256] = {depth};
  return frame[0] < 0 ? 0 : overflow_stack(depth + 1) + frame[1];
}

TEST(CrashReportDeathTest, AFaultNamesTheThreadTheVersionAndTheFrames) {
  EXPECT_EXIT(crash_in_worker(write_to_protected_page), testing::KilledBySignal(SIGSEGV),
              "FATAL victim crashed with SIGSEGV at address 0x[0-9a-f]+ in thread worker .*" +
                  version_text() + ", build id [0-9a-f]{16,}\n  #0 victim\\+0x[0-9a-f]+\n  #1 ");
}

TEST(CrashReportDeathTest, ACallToAWildAddressNamesItAndItsCaller) {
  EXPECT_EXIT(crash_in_worker(reinterpret_cast<void (*)()>(0x1230)),
              testing::KilledBySignal(SIGSEGV),
              "SIGSEGV at address 0x1230 .*#0 \\[0x1230\\]\n  #1 victim\\+0x.*  #2 ");
}

#ifdef __x86_64__
TEST(CrashReportDeathTest, AStackThatCannotBeUnwoundStillLeavesTheProgramCounter) {
  const auto crash = [] { asm volatile("mov $8, %rsp; mov $0x1230, %rax; jmp *%rax"); };
  EXPECT_EXIT(crash_in_worker(crash), testing::KilledBySignal(SIGSEGV),
              "SIGSEGV at address 0x1230 .*build id .*#0 \\[0x1230\\]");
}
#endif

TEST(CrashReportDeathTest, AStackOverflowIsReported) {
  EXPECT_EXIT(crash_in_worker([] { overflow_stack(0); }), testing::KilledBySignal(SIGSEGV),
              "in thread worker .*#60 victim");
}

TEST(CrashReportDeathTest, ASignalThatWasSentEndsTheProcess) {
  EXPECT_EXIT(crash_in_worker([] { std::raise(SIGBUS); }), testing::KilledBySignal(SIGBUS),
              "crashed with SIGBUS in thread worker");
}

TEST(CrashReportDeathTest, AnUncaughtExceptionIsNamed) {
  EXPECT_EXIT(crash_in_worker([] { throw std::out_of_range("no such partition"); }),
              testing::KilledBySignal(SIGABRT),
              "Uncaught exception std::out_of_range: no such partition\n.*SIGABRT.* victim\\+0x");
}

TEST(CrashReportDeathTest, ABlockedStandardErrorDoesNotKeepTheProcessAlive) {
  const auto crash = [] {
    report_crashes_without_core();
    if (block_standard_error()) std::abort();
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "");
}

TEST(CrashReportDeathTest, ABlockedStandardErrorDoesNotKeepTheBacktraceOutOfTheLog) {
  const std::string file = create_log();
  const auto crash = [&] {
    report_crashes_without_core();
    copy_crash_reports_to(file);
    if (block_standard_error()) abort_with("the reason");
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "");
  EXPECT_THAT(take_log(file), testing::ContainsRegex("the reason\n.*SIGABRT.* victim\\+0x"));
}

TEST(CrashReportDeathTest, TwoThreadsThatAbortGiveOneReasonAndOneReport) {
  const std::string file = create_log();
  const auto crash = [&] {
    report_crashes_without_core();
    copy_crash_reports_to(file);
    std::latch both(2);
    const auto abort_together = [&] {
      both.arrive_and_wait();
      abort_with("the reason");
    };
    const std::jthread other(abort_together);
    abort_together();
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "the reason");
  EXPECT_THAT(take_log(file),
              testing::MatchesRegex("the last line\nFATAL the reason\nFATAL victim[^\n]*\n"
                                    "(  [^\n]*\n)+"));
}

TEST(CrashReportDeathTest, AFailedAssertionIsAppendedToTheLog) {
  const std::string file = create_log();
  const auto crash = [&] {
    report_crashes_without_core();
    copy_crash_reports_to(file);
    QUOKKA_CHECK_EQ(1, 2);
  };
  const std::string report = "assertion failed: 1 == 2 \\(1 against 2\\)\n.*SIGABRT.* victim\\+0x";
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), report);
  EXPECT_THAT(take_log(file), testing::ContainsRegex("^the last line\nFATAL .*" + report));
}

}  // namespace
}  // namespace quokka

#endif
