// Locks of the Disk port. A log directory has two, since each keeps out processes that the other does not.
//
// .lock: an open file description lock. It conflicts with the record lock of Java's FileChannel, by which a Kafka broker holds its directory, and with a
// second lock of this process. flock(2) must not be used on this file: NFS and SMB turn it into a record lock of another owner.
//
// The directory: flock(2). It stays when somebody deletes .lock. systemd-tmpfiles also leaves a directory alone that is locked like this.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "broker/disk/posix_disk.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

constexpr uint64_t kZfsMagic = 0x2fc12fc1;  // not in the kernel's headers

Error lock_error(const std::string& path, const char* what, int number) {
  return Error{ErrorCode::KAFKA_STORAGE_ERROR, std::string(what) + " " + path + ": " + std::strerror(number)};
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

// Not open, and errno is EAGAIN, if another holder has it.
Descriptor lock_file(const std::string& path) {
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (file.get() < 0) return file;
  struct flock range {};
  range.l_type = F_WRLCK;
  range.l_whence = SEEK_SET;
  if (::fcntl(file.get(), F_OFD_SETLK, &range) == 0) return file;
  // Where only record locks are known, they have to do.
  if (errno == EINVAL && ::fcntl(file.get(), F_SETLK, &range) == 0) return file;
  const int failed = errno;
  file = Descriptor(-1);
  errno = failed == EACCES ? EAGAIN : failed;
  return file;
}

bool is_same(const struct stat& a, const struct stat& b) { return a.st_dev == b.st_dev && a.st_ino == b.st_ino; }
std::string text_of(const struct stat& status) { return std::to_string(status.st_dev) + ':' + std::to_string(status.st_ino); }

// Only one kernel uses these, so that a lock reaches every process that could use the directory. Others are taken for network file systems.
bool is_local(int fd) {
  struct statfs system {};
  if (::fstatfs(fd, &system) != 0) return false;
  switch (static_cast<uint64_t>(system.f_type)) {
    case EXT4_SUPER_MAGIC:  // ext2 and ext3 too
    case XFS_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC:
    case F2FS_SUPER_MAGIC:
    case OVERLAYFS_SUPER_MAGIC:
    case TMPFS_MAGIC:
    case kZfsMagic:
      return true;
    default:
      return false;
  }
}

// A living holder keeps the directory open, so that no other directory of this kernel can have its device and inode. A copy, a snapshot that is
// mounted elsewhere and another machine differ in one of the three.
std::string place_of(int directory) {
  struct stat status {};
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  if (boot.empty() || !is_local(directory) || ::fstat(directory, &status) != 0) return {};
  return boot + ' ' + text_of(status);
}

class PosixLock final : public DirectoryLock {
 public:
  PosixLock(std::string path, Descriptor file, Descriptor directory, std::string place)
      : path_(std::move(path)), file_(std::move(file)), directory_(std::move(directory)), place_(std::move(place)) {}

  std::string place() const override { return place_; }

  Status renew() override {
    const std::string directory = parent_directory(path_);
    if (!still_leads_to(directory, directory_))
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   directory + " is no longer the directory that this broker opened: it was unmounted, moved or replaced"};
    const bool had_file = file_.get() >= 0;
    if (had_file && still_leads_to(path_, file_)) return {};
    Descriptor file = lock_file(path_);
    if (file.get() < 0 && errno == EAGAIN)
      return Error{ErrorCode::KAFKA_STORAGE_ERROR,
                   path_ + " was deleted, and another process has created and locked it: stop the other broker on this directory"};
    if (file.get() < 0) return {};  // on a full disk for instance: next time
    file_ = std::move(file);
    if (had_file) log_warn("Lock file {} was deleted and is created again. Do not delete it: it keeps other brokers from using this log directory", path_);
    return {};
  }

 private:
  // What cannot be looked at is left for reads and writes to find out. Inode numbers are compared only where they are known to last.
  bool still_leads_to(const std::string& path, const Descriptor& held) const {
    struct stat before {};
    struct stat now {};
    if (::stat(path.c_str(), &now) != 0) return errno != ENOENT && errno != ENOTDIR;
    return place_.empty() || ::fstat(held.get(), &before) != 0 || is_same(before, now);
  }

  const std::string path_;
  Descriptor file_;
  const Descriptor directory_;
  const std::string place_;
};

}  // namespace

// The directory comes first: a holder that finds .lock taken by somebody else gives the directory up (renew).
Result<std::unique_ptr<DirectoryLock>> PosixDisk::lock(const std::string& path) {
  const std::string parent = parent_directory(path);
  Descriptor directory(::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) return lock_error(parent, "cannot open", errno);
  const bool is_locked = ::flock(directory.get(), LOCK_EX | LOCK_NB) == 0;
  if (guard_on("H33 f") && !is_locked && errno == EWOULDBLOCK) return std::unique_ptr<DirectoryLock>();
  Descriptor file = lock_file(path);
  if (file.get() < 0 && errno == EAGAIN) return std::unique_ptr<DirectoryLock>();
  // A full disk has no room for .lock. Only the directory is locked then, and renew() creates the file later.
  const bool can_wait = is_locked && (errno == ENOSPC || errno == EDQUOT);
  if (file.get() < 0 && !can_wait) return lock_error(path, "cannot lock", errno);
  // Some network file systems have no locks on directories, so only the file .lock is locked there.
  std::string place = is_locked ? place_of(directory.get()) : std::string();
  return std::unique_ptr<DirectoryLock>(std::make_unique<PosixLock>(path, std::move(file), std::move(directory), std::move(place)));
}

Result<std::string> PosixDisk::identity(const std::string& directory) {
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0) return lock_error(directory, "cannot look at", errno);
  return text_of(status);
}

}  // namespace quokka
