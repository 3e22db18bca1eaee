#include "protocol/objects/store_directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "protocol/base/owned.h"

namespace quokka {
namespace {

constexpr int kCreateAttemptsMax = 100;

Error error_of_errno() {
  const int number = errno;
  if (number == ENOSPC || number == EDQUOT)
    return {kStoreFull, std::generic_category().message(number)};
  const bool needs_operator = number == EACCES || number == EPERM || number == EROFS ||
                              number == ENOTDIR || number == EISDIR || number == ENAMETOOLONG;
  return {needs_operator ? ErrorCode::INVALID_CONFIG : ErrorCode::NETWORK_EXCEPTION,
          std::generic_category().message(number)};
}

bool errno_means_absent() { return errno == ENOENT || errno == ENOTDIR; }

bool is_directory_entry(DIR* directory, const dirent& entry) {
  if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return entry.d_type == DT_DIR;
  struct stat status{};
  return ::fstatat(::dirfd(directory), entry.d_name, &status, 0) == 0 && S_ISDIR(status.st_mode);
}

}  // namespace

StoreFile::~StoreFile() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<int64_t> StoreFile::bytes() const {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) return error_of_errno();
  return int64_t{status.st_size};
}

Status StoreFile::read(int64_t position, MutableBytes into) const {
  while (!into.empty()) {
    const ssize_t count = ::pread(descriptor_, into.data(), into.size(), position);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return error_of_errno();
    if (count == 0)
      return Error{ErrorCode::CORRUPT_MESSAGE,
                   "the object ends before byte " + std::to_string(position + std::ssize(into))};
    position += count;
    into = into.subspan(static_cast<size_t>(count));
  }
  return {};
}

Status StoreFile::append(Bytes content) const {
  while (!content.empty()) {
    const ssize_t count = ::write(descriptor_, content.data(), content.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return error_of_errno();
    content = content.subspan(static_cast<size_t>(count));
  }
  return {};
}

Status StoreFile::sync() const {
  if (::fsync(descriptor_) != 0) return error_of_errno();
  return {};
}

Result<StoreDirectory> StoreDirectory::open(const std::string& root) {
  const int descriptor = ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor >= 0) return StoreDirectory(StoreFile(descriptor));
  if (!errno_means_absent()) return error_of_errno();
  return invalid_config("the directory " + root + " does not exist; mount or create it");
}

Result<std::optional<StoreFile>> StoreDirectory::open_file(const std::string& path) const {
  StoreFile file(::openat(root_.descriptor(), path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.descriptor() < 0 && errno_means_absent()) return std::optional<StoreFile>();
  struct stat status{};
  if (file.descriptor() < 0 || ::fstat(file.descriptor(), &status) != 0) return error_of_errno();
  if (!S_ISREG(status.st_mode)) return std::optional<StoreFile>();
  return std::optional(std::move(file));
}

Result<std::optional<StoreFileFacts>> StoreDirectory::file_facts(const std::string& path) const {
  struct stat status{};
  if (::fstatat(root_.descriptor(), path.c_str(), &status, 0) != 0 && !errno_means_absent())
    return error_of_errno();
  if (!S_ISREG(status.st_mode)) return std::optional<StoreFileFacts>();
  return std::optional(StoreFileFacts{
      status.st_size, status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000});
}

Result<std::vector<std::string>> StoreDirectory::names_in(const std::string& folder) const {
  std::vector<std::string> names;
  const int descriptor = open_folder(folder);
  if (descriptor < 0 && errno_means_absent()) return names;
  if (descriptor < 0) return error_of_errno();
  const Owned<DIR, ::closedir> directory(::fdopendir(descriptor));
  if (directory == nullptr) {
    const StoreFile unused(descriptor);
    return error_of_errno();
  }
  while (true) {
    errno = 0;
    const dirent* const entry = ::readdir(directory.get());
    if (entry == nullptr && errno != 0) return error_of_errno();
    if (entry == nullptr) return names;
    const std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    names.push_back(is_directory_entry(directory.get(), *entry) ? name + '/' : name);
  }
}

Result<StoreFile> StoreDirectory::create_file(const std::string& path) const {
  // Another process may prune a new folder before the file is in it.
  for (int attempt = 1;; ++attempt) {
    const int descriptor =
        ::openat(root_.descriptor(), path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (descriptor >= 0) return StoreFile(descriptor);
    if (errno != ENOENT || attempt == kCreateAttemptsMax) return error_of_errno();
    for (size_t end = path.find('/'); end != std::string::npos; end = path.find('/', end + 1)) {
      const std::string folder = path.substr(0, end);
      if (::mkdirat(root_.descriptor(), folder.c_str(), 0777) == 0) continue;
      if (errno != EEXIST && errno != ENOENT) return error_of_errno();
    }
  }
}

Result<bool> StoreDirectory::rename(const std::string& from, const std::string& to) const {
  if (::renameat(root_.descriptor(), from.c_str(), root_.descriptor(), to.c_str()) == 0)
    return true;
  if (errno == ENOENT) return false;
  return error_of_errno();
}

Status StoreDirectory::unlink(const std::string& path) const {
  if (::unlinkat(root_.descriptor(), path.c_str(), 0) == 0) return {};
  if (errno_means_absent() || errno == EISDIR) return {};
  return error_of_errno();
}

void StoreDirectory::prune(std::string folder) const {
  for (; !folder.empty(); folder = enclosing_folder(folder)) {
    if (::unlinkat(root_.descriptor(), folder.c_str(), AT_REMOVEDIR) != 0 && errno != ENOENT)
      return;
  }
}

Status StoreDirectory::sync_folders(std::string folder) const {
  for (; !folder.empty(); folder = enclosing_folder(folder)) {
    const StoreFile directory(open_folder(folder));
    if (directory.descriptor() < 0 && errno_means_absent()) continue;
    if (directory.descriptor() < 0) return error_of_errno();
    if (Status synced = directory.sync(); !synced) return synced;
  }
  return root_.sync();
}

int StoreDirectory::open_folder(const std::string& folder) const {
  return ::openat(root_.descriptor(), folder.empty() ? "." : folder.c_str(),
                  O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

std::string enclosing_folder(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  const size_t slash = path.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(path.substr(0, slash + 1));
}

}  // namespace quokka
