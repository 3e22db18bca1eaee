// Loaded before libc (LD_PRELOAD) into a broker under test, to play a slow disk.
//
// SLOW_SYNCS names a file. While that file exists, every fsync takes two seconds longer. An fsync
// that is delayed first creates the file `<SLOW_SYNCS>.delayed`.
#include <dlfcn.h>
#include <poll.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string>

namespace {

constexpr int kDelayMs = 2000;

int sync_slowly(const char* name, int fd) {
  static const char* const kFlag = std::getenv("SLOW_SYNCS");
  if (kFlag != nullptr && ::access(kFlag, F_OK) == 0) {
    const std::ofstream delayed(std::string(kFlag) + ".delayed");
    ::poll(nullptr, 0, kDelayMs);
  }
  return reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, name))(fd);
}

}  // namespace

extern "C" int fsync(int fd) { return sync_slowly("fsync", fd); }
extern "C" int fdatasync(int fd) { return sync_slowly("fdatasync", fd); }
extern "C" int syncfs(int fd) noexcept { return sync_slowly("syncfs", fd); }
