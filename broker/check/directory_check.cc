#include "broker/check/directory_check.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "broker/log/checkpoints.h"
#include "broker/log/log_names.h"

namespace quokka {
namespace {

namespace fs = std::filesystem;

constexpr size_t kCheckedFilesMax = 1'000'000;  // in one log directory
constexpr size_t kMetaBytesMax = 1 << 16;
constexpr int kDirectoryAccess = R_OK | W_OK | X_OK;

std::string user_name(uid_t id) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(id, &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr ? found->pw_name : std::to_string(id);
}

// Returns 0 if this process has the permissions `mode` (R_OK, W_OK, X_OK) on the path, and
// otherwise the errno.
int access_error(const fs::path& path, int mode) {
  return ::faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) == 0 ? 0 : errno;
}

std::string denial(std::string_view action, const fs::path& path, int error) {
  std::string text = "user " + user_name(::geteuid()) + " cannot " + std::string(action) + " " +
                     path.string() + ": " + std::strerror(error);
  if (struct stat status{}; error == EACCES && ::stat(path.c_str(), &status) == 0)
    text += " (it belongs to " + user_name(status.st_uid) + ")";
  return text;
}

// The content of one log directory.
struct DirectoryScan {
  bool has_partitions = false;
  size_t checked = 0;
  size_t denied = 0;
  std::string first_denial;

  // Returns whether the path can be accessed, and counts a denial. A missing file is not a denial,
  // because a running broker may have just deleted it.
  bool check(const fs::path& path, int mode) {
    ++checked;
    const int error = access_error(path, mode);
    if (error != 0 && error != ENOENT && denied++ == 0)
      first_denial = denial(mode == R_OK ? "read" : "read and write", path, error);
    return error == 0;
  }

  template <class Visit>
  void for_each_in(const fs::path& directory, Visit visit) {
    std::error_code error;
    for (fs::directory_iterator at(directory, error);
         !error && at != fs::directory_iterator() && checked < kCheckedFilesMax;
         at.increment(error))
      visit(*at);
  }
};

DirectoryScan scan_directory(const std::string& path) {
  DirectoryScan scan;
  scan.for_each_in(path, [&](const fs::directory_entry& entry) {
    const std::string name = entry.path().filename();
    std::error_code ignored;
    if (name == ".lock") scan.check(entry.path(), R_OK | W_OK);
    // Checkpoints are replaced by a rename, which needs no permission on the file.
    if (name.ends_with("-checkpoint")) scan.check(entry.path(), R_OK);
    if (!entry.is_directory(ignored) || !parse_directory_name(name)) return;
    scan.has_partitions = true;
    if (!scan.check(entry.path(), kDirectoryAccess)) return;
    scan.for_each_in(entry.path(), [&](const fs::directory_entry& file) {
      scan.check(file.path(), R_OK | W_OK);
    });
  });
  return scan;
}

// A missing or empty file has no ids. The start writes it.
Result<MetaProperties> read_meta_properties(const std::string& file) {
  const int error = access_error(file, R_OK);
  if (error == ENOENT) return MetaProperties();
  if (error != 0) return invalid_config(denial("read", file, error));
  if (std::error_code ignored; !fs::is_regular_file(file, ignored))
    return invalid_config(file + " is not a regular file");
  std::string text(kMetaBytesMax, '\0');
  std::ifstream stream(file, std::ios::binary);
  stream.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(stream.gcount()));
  Result<MetaProperties> meta = decode_meta_properties(text);
  if (!meta) return invalid_config(file + ": " + meta.error().message);
  if (meta->version != 0)
    return invalid_config(file + " has version " + std::to_string(meta->version) +
                          ": it belongs to a KRaft broker, not to one with ZooKeeper");
  if (meta->cluster_id == "") meta->cluster_id.reset();
  return meta;
}

// Checks the directories one after another, and compares their ids.
class LogDirectoryCheck {
 public:
  explicit LogDirectoryCheck(const ConfigDraft& draft)
      : key_(draft.sources.fixed.contains("log.dirs") || !draft.sources.fixed.contains("log.dir")
                 ? "log.dirs"
                 : "log.dir"),
        is_id_known_(!draft.rejected.contains("broker.id")),
        configured_id_(draft.config.broker_id) {}

  void visit(const std::string& path) {
    if (const Status writable = check_directory_is_writable(path); !writable)
      return add_error("The log directory cannot be used, because " + writable.error().message);
    struct stat status{};
    if (::stat(path.c_str(), &status) != 0) return empty_.push_back(path);
    const auto [first, is_new] = paths_.emplace(std::pair(status.st_dev, status.st_ino), path);
    if (!is_new)
      return add_error("log.dirs has one directory twice, as " + first->second + " and as " + path +
                       ": name it once");
    const DirectoryScan scan = scan_directory(path);
    if (scan.denied > 0)
      add_error("The log directory " + path + " has files without the needed permissions (" +
                std::to_string(scan.denied) + " found). For example, " + scan.first_denial +
                ". Run the broker as their owner, or change the owner with chown -R");
    if (::geteuid() == 0 && status.st_uid != 0)
      problems_.push_back(config_warning(
          key_, "The permissions in " + path + " were checked for root, but it belongs to " +
                    user_name(status.st_uid) +
                    ". Run this check and the broker as that user, who could not write the files "
                    "that root creates"));
    const Result<MetaProperties> meta = read_meta_properties(path + "/meta.properties");
    if (!meta) return add_error(meta.error().message);
    compare_ids(path + "/meta.properties", *meta);
    if (!meta->broker_id && scan.has_partitions) has_unowned_logs_ = true;
    if (!meta->broker_id && !scan.has_partitions) empty_.push_back(path);
  }

  std::vector<ConfigProblem> finish() {
    if (has_unowned_logs_ && !stored_id_ && is_id_known_ && configured_id_.value < 0)
      add_error(
          "log.dirs have partitions, but no meta.properties with a broker.id, and a generated id "
          "would not own these partitions: set broker.id to the id that this broker had");
    if (stored_id_)
      for (const std::string& path : empty_)
        problems_.push_back(config_warning(
            key_, "The log directory " + path +
                      " is empty or missing, but the others are in use. Unless it is new, check "
                      "that its disk is mounted"));
    return std::move(problems_);
  }

 private:
  void add_error(std::string message) {
    problems_.push_back(config_error(key_, std::move(message)));
  }

  void compare_ids(const std::string& file, const MetaProperties& meta) {
    if (meta.cluster_id && cluster_id_ && meta.cluster_id != cluster_id_)
      add_error(file + " has cluster.id " + *meta.cluster_id + ", but another of log.dirs has " +
                *cluster_id_);
    if (!cluster_id_) cluster_id_ = meta.cluster_id;
    if (!meta.broker_id) return;
    const std::string stored = std::to_string(meta.broker_id->value);
    if (is_id_known_ && configured_id_.value >= 0) {
      // One wrong broker.id would otherwise be reported for every directory.
      if (*meta.broker_id != configured_id_ && reported_ids_.insert(stored).second)
        problems_.push_back(config_error(
            "", "broker.id is " + std::to_string(configured_id_.value) + ", but " + file +
                    " has broker.id " + stored + ": correct broker.id or log.dirs"));
    } else if (stored_id_ && stored_id_ != meta.broker_id) {
      add_error(file + " has broker.id " + stored + ", but another of log.dirs has " +
                std::to_string(stored_id_->value));
    }
    if (!stored_id_) stored_id_ = meta.broker_id;
  }

  const std::string key_;
  const bool is_id_known_;
  const BrokerId configured_id_;
  std::map<std::pair<dev_t, ino_t>, std::string> paths_;
  std::optional<std::string> cluster_id_;
  std::optional<BrokerId> stored_id_;
  std::set<std::string> reported_ids_;
  std::vector<std::string> empty_;
  bool has_unowned_logs_ = false;
  std::vector<ConfigProblem> problems_;
};

}  // namespace

Status check_directory_is_writable(const std::string& path) {
  std::error_code ignored;
  const fs::path wanted = fs::absolute(path, ignored);
  fs::path existing = wanted;
  struct stat status{};
  while (::stat(existing.c_str(), &status) != 0) {
    const int error = errno;
    if ((error != ENOENT && error != ENOTDIR) || !existing.has_relative_path())
      return invalid_config(denial("access", wanted, error));
    if (fs::is_symlink(existing, ignored))
      return invalid_config(existing.string() + " is a symbolic link whose target does not exist");
    existing = existing.parent_path();
  }
  if (!S_ISDIR(status.st_mode)) return invalid_config(existing.string() + " is not a directory");
  const bool exists = existing == wanted;
  const int error = access_error(existing, exists ? kDirectoryAccess : W_OK | X_OK);
  if (error == 0) return {};
  return invalid_config(
      denial(exists ? "read and write" : "create " + wanted.string() + " in", existing, error));
}

std::vector<ConfigProblem> log_directory_problems(const ConfigDraft& draft) {
  if (!draft.has_log_dirs()) return {};
  LogDirectoryCheck check(draft);
  std::set<std::string> visited;  // The draft already has an error for a repeated name.
  for (const std::string& path : draft.config.log_dirs)
    if (visited.insert(path).second) check.visit(path);
  return check.finish();
}

}  // namespace quokka
