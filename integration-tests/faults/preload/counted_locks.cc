// Loaded before libc (LD_PRELOAD) into a broker under test. It plays a machine with 16 CPUs, and
// counts how often each event loop locks each mutex.
//
// At the exit, it writes the file that COUNTED_LOCKS names, with a line for each loop and mutex:
//
//   line := loop_name address count caller*
//
// The callers are offsets in the program, which addr2line resolves.
#include <dlfcn.h>
#include <execinfo.h>
#include <pthread.h>
#include <sys/prctl.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <string_view>

namespace {

constexpr int kCpus = 16;
// Most mutexes are rare, and finding the callers takes long.
constexpr int64_t kCallersFromCount = 50;

struct Counted {
  const void* mutex;
  int64_t count;
  std::array<void*, 8> callers;
};
struct LoopCounts {
  std::array<char, 16> name;
  std::array<Counted, 2048> mutexes;
};

std::array<LoopCounts, 64> loops;
std::atomic<size_t> loop_count{0};
thread_local LoopCounts* own = nullptr;

// A thread gets its name after its first locks.
LoopCounts* counts_of_this_thread() {
  if (own != nullptr) return own;
  std::array<char, 16> name{};
  ::prctl(PR_GET_NAME, name.data());
  if (!std::string_view(name.data()).starts_with("loop-")) return nullptr;
  own = &loops.at(loop_count++);
  own->name = name;
  return own;
}

void count(LoopCounts& loop, const void* mutex) {
  for (Counted& each : loop.mutexes) {
    if (each.mutex != nullptr && each.mutex != mutex) continue;
    each.mutex = mutex;
    if (++each.count == kCallersFromCount)
      ::backtrace(each.callers.data(), static_cast<int>(each.callers.size()));
    return;
  }
}

[[gnu::destructor]] void write_counts() {
  const char* const path = std::getenv("COUNTED_LOCKS");
  if (path == nullptr) return;
  std::ofstream file(path);
  for (const LoopCounts& loop : loops) {
    for (const Counted& each : loop.mutexes) {
      if (each.mutex == nullptr) break;
      file << loop.name.data() << " " << each.mutex << " " << std::dec << each.count << std::hex;
      for (void* const caller : each.callers) {
        Dl_info where{};
        if (caller != nullptr && ::dladdr(caller, &where) != 0)
          file << " " << static_cast<char*>(caller) - static_cast<char*>(where.dli_fbase);
      }
      file << "\n";
    }
  }
}

}  // namespace

extern "C" int get_nprocs() noexcept { return kCpus; }

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  using Lock = int (*)(pthread_mutex_t*);
  static const auto kReal = reinterpret_cast<Lock>(::dlsym(RTLD_NEXT, "pthread_mutex_lock"));
  if (LoopCounts* const loop = counts_of_this_thread()) count(*loop, mutex);
  return kReal(mutex);
}
