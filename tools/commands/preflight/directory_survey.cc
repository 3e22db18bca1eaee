#include "tools/commands/preflight/directory_survey.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "protocol/base/text_parts.h"
#include "tools/cli/tool_properties.h"

namespace quokka::preflight_tool {
namespace {

constexpr size_t kDirectoryEntriesMax = 10'000'000;
constexpr int kGroupsMax = 65'536;

Account account_of(const passwd& entry) {
  std::vector<gid_t> groups(kGroupsMax);
  int count = kGroupsMax;
  if (::getgrouplist(entry.pw_name, entry.pw_gid, groups.data(), &count) < 0) count = 0;
  groups.resize(static_cast<size_t>(count));
  return {entry.pw_name, entry.pw_uid, std::move(groups)};
}

Account account_of(uid_t uid) {
  const passwd* const entry = ::getpwuid(uid);
  return entry != nullptr ? account_of(*entry) : Account{std::to_string(uid), uid, {}};
}

// Notes the path in `facts` if the user lacks one of the permissions R_OK, W_OK and X_OK.
void require_access(const std::string& path, int wanted, const Account& user,
                    DirectoryFacts& facts) {
  bool is_allowed = true;  // also if the broker has deleted the file meanwhile
  struct stat status{};
  if (user.uid == ::geteuid()) {
    is_allowed = ::faccessat(AT_FDCWD, path.c_str(), wanted, AT_EACCESS) == 0 || errno == ENOENT;
  } else if (user.uid != 0 && ::stat(path.c_str(), &status) == 0) {
    const bool is_in_group = std::ranges::contains(user.groups, status.st_gid);
    const int shift = status.st_uid == user.uid ? 6 : is_in_group ? 3 : 0;
    is_allowed = (static_cast<int>(status.st_mode >> shift) & wanted) == wanted;
  }
  if (!is_allowed && facts.denied_count++ == 0) facts.first_denied = path;
}

// Checks the entries of a log directory, and with `descends` those of its partitions.
Status check_entries(const std::filesystem::path& directory, bool descends, const Account& user,
                     DirectoryFacts& facts, size_t& entries) {
  std::error_code failure;
  for (std::filesystem::directory_iterator at(directory, failure), end; !failure && at != end;
       at.increment(failure)) {
    if (at->path().filename() == "lost+found") continue;
    if (++entries > kDirectoryEntriesMax)
      return invalid_config("it has more than " + std::to_string(kDirectoryEntriesMax) + " files");
    std::error_code ignored;
    const bool is_directory = at->is_directory(ignored);
    require_access(at->path(), R_OK | W_OK | (is_directory ? X_OK : 0), user, facts);
    if (!is_directory || !descends) continue;
    facts.has_strays |= at->path().native().ends_with("-stray");
    if (Status checked = check_entries(at->path(), false, user, facts, entries); !checked)
      return checked;
  }
  // A denial that has been noted already explains why a directory cannot be listed.
  if (!failure || failure == std::errc::no_such_file_or_directory || facts.denied_count > 0)
    return {};
  return invalid_config("cannot list " + directory.string() + ": " + failure.message());
}

}  // namespace

std::optional<Account> find_account(const std::string& user) {
  if (const passwd* const entry = ::getpwnam(user.c_str())) return account_of(*entry);
  if (const auto uid = number_in<uid_t>(user)) return account_of(*uid);
  return std::nullopt;
}

Result<DirectoryFacts> survey_directory(const std::string& path, std::optional<Account> user) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return invalid_config(std::strerror(errno));
  if (!S_ISDIR(status.st_mode)) return invalid_config(std::strerror(ENOTDIR));
  if (!user) user = account_of(::geteuid() == 0 ? status.st_uid : ::geteuid());
  DirectoryFacts facts{path, user->name, account_of(status.st_uid).name};
  struct statvfs mount{};
  facts.is_read_only_mount =
      ::statvfs(path.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;

  std::error_code failure;
  for (auto above = std::filesystem::canonical(path, failure); above.has_relative_path();) {
    above = above.parent_path();
    require_access(above, X_OK, *user, facts);
  }
  facts.is_out_of_reach = facts.denied_count > 0;
  require_access(path, R_OK | W_OK | X_OK, *user, facts);
  size_t entries = 0;
  if (const Status checked = check_entries(path, true, *user, facts, entries); !checked)
    return checked.error();

  const std::string meta_path = path + "/meta.properties";
  if (!std::filesystem::exists(meta_path, failure)) return facts;
  const Result<std::string> text = text_of_file("config", meta_path);
  const Result<Properties> meta = text ? parse_properties(*text) : text.error();
  if (meta)
    facts.meta = *meta;
  else if (facts.denied_count == 0)
    return invalid_config("its meta.properties cannot be read");
  return facts;
}

}  // namespace quokka::preflight_tool
