// The conditions under which Linux's syncfs makes files durable and reports failed writes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// Succeeds if syncfs can replace fdatasync, and otherwise returns the reason. The arguments are
// f_type of statfs and the release of uname.
Status check_syncfs(int64_t file_system_type, std::string_view kernel_release);
// The same for the running kernel and the file system of an open directory.
Status check_syncfs_of(int directory_fd);

// Syncs the file system of an open directory. `path` is for the error message.
Status sync_file_system(int directory_fd, const std::string& path);

}  // namespace quokka
