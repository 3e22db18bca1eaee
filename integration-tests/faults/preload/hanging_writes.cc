// Loaded before libc (LD_PRELOAD) into a broker under test, to play a disk that hangs.
//
// HANGING_WRITES names a file. While that file exists, every write to a path that contains the
// file's text blocks. A write that blocks first creates the file `<HANGING_WRITES>.blocked`.
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace {

void hang_if_asked(int fd) {
  static const char* const kFlag = std::getenv("HANGING_WRITES");
  std::string part;
  if (kFlag == nullptr || !std::getline(std::ifstream(kFlag), part)) return;
  std::error_code ignored;
  const std::string path =
      std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored);
  if (!path.contains(part)) return;
  const std::ofstream blocked(std::string(kFlag) + ".blocked");
  while (::access(kFlag, F_OK) == 0) ::poll(nullptr, 0, 10);
}

template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc uses reserved names.
extern "C" ssize_t pwrite(int fd, const void* bytes, size_t count, off_t position) {
  hang_if_asked(fd);
  return next_definition<decltype(pwrite)>("pwrite")(fd, bytes, count, position);
}

extern "C" ssize_t pwritev(int fd, const iovec* parts, int count, off_t position) {
  hang_if_asked(fd);
  return next_definition<decltype(pwritev)>("pwritev")(fd, parts, count, position);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
