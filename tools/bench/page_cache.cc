#include "tools/bench/page_cache.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace quokka {

Status drop_from_page_cache(const std::vector<std::string>& log_directories,
                            const std::string& topic) {
  namespace fs = std::filesystem;
  int64_t dropped = 0;
  std::error_code failed;
  for (const std::string& directory : log_directories) {
    for (const fs::directory_entry& log : fs::directory_iterator(directory, failed)) {
      if (log.path().filename().string().rfind(topic + "-", 0) != 0) continue;
      std::error_code gone;
      for (const fs::directory_entry& file : fs::directory_iterator(log.path(), gone)) {
        if (file.path().extension() != ".log") continue;
        const int descriptor = ::open(file.path().c_str(), O_RDONLY | O_CLOEXEC);
        // The kernel does not drop dirty pages, so they are flushed first.
        const int problem = descriptor < 0 || ::fdatasync(descriptor) != 0
                                ? errno
                                : ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
        if (problem != 0) failed = std::error_code(problem, std::generic_category());
        if (descriptor >= 0) ::close(descriptor);
        ++dropped;
      }
    }
    if (failed) return invalid_request("--log-dirs " + directory + ": " + failed.message());
  }
  if (dropped == 0) return invalid_request("--log-dirs: topic " + topic + " has no files there");
  return {};
}

}  // namespace quokka
