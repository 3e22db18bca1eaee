// The rules for keys that all stores share, so that objects can be copied between any two stores.
#pragma once

#include <string_view>

#include "protocol/base/result.h"

namespace quokka {

// A directory store begins the names of its temporary files with this.
inline constexpr std::string_view kTemporaryNamePrefix = ".~";

// Fails with INVALID_CONFIG if the key has a control character, or a part that is empty, is "." or
// "..", or begins with kTemporaryNamePrefix. `url` names the store in the error.
Status check_object_key(std::string_view url, std::string_view key);
// A folder is empty, or a key followed by '/'.
Status check_object_folder(std::string_view url, std::string_view folder);

// The error of an operation, such as "read", on a key or a folder.
Error object_error(std::string_view operation, std::string_view url, std::string_view key,
                   const Error& cause);

}  // namespace quokka
