// Gathers the facts about a log directory on this machine. It opens only meta.properties, so it
// does not disturb the broker that uses the directory.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "tools/commands/preflight/facts.h"

namespace quokka::preflight_tool {

// A user of the operating system.
struct Account {
  std::string name;
  uid_t uid = 0;
  std::vector<gid_t> groups;  // the first is the primary group
};

// Accepts a name or a number. A number needs no entry in /etc/passwd, as is common in containers.
std::optional<Account> find_account(const std::string& user);

// Checks the permissions of `user`. The default is the current user, or for root the owner of the
// directory, since root passes every check. For another user than the current one, only the mode
// bits count, and POSIX ACLs do not. Fails if the directory cannot be examined.
Result<DirectoryFacts> survey_directory(const std::string& path, std::optional<Account> user);

}  // namespace quokka::preflight_tool
