#include "tools/cli/mapped_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace quokka {

Result<MappedFile> MappedFile::open(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  struct stat status{};
  const bool is_there = file >= 0 && ::fstat(file, &status) == 0;
  const auto size = static_cast<size_t>(status.st_size);
  // An empty file cannot be mapped.
  void* const memory =
      is_there && size > 0 ? ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0) : nullptr;
  const int problem = errno;
  if (file >= 0) ::close(file);
  if (!is_there || memory == MAP_FAILED)
    return invalid_request("cannot read " + path + ": " + std::strerror(problem));
  return MappedFile(memory, size);
}

MappedFile::MappedFile(MappedFile&& other) noexcept
    : memory_(std::exchange(other.memory_, nullptr)), size_(std::exchange(other.size_, 0)) {}

MappedFile::~MappedFile() {
  if (memory_ != nullptr) ::munmap(memory_, size_);
}

}  // namespace quokka
