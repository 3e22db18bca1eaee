#include "protocol/objects/object_key.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

bool is_valid_key(std::string_view key) {
  if (std::ranges::any_of(key, [](unsigned char c) { return c < ' '; })) return false;
  while (true) {
    const std::string_view part = key.substr(0, key.find('/'));
    if (part.empty() || part == "." || part == ".." || part.starts_with(kTemporaryNamePrefix))
      return false;
    if (part.size() == key.size()) return true;
    key.remove_prefix(part.size() + 1);
  }
}

}  // namespace

Status check_object_key(std::string_view url, std::string_view key) {
  if (is_valid_key(key)) return {};
  return object_error("use", url, key, invalid_config("the key is invalid"));
}

Status check_object_folder(std::string_view url, std::string_view folder) {
  if (folder.empty()) return {};
  if (folder.ends_with('/') && is_valid_key(folder.substr(0, folder.size() - 1))) return {};
  return object_error("use", url, folder, invalid_config("the folder is invalid"));
}

Error object_error(std::string_view operation, std::string_view url, std::string_view key,
                   const Error& cause) {
  return {cause.code,
          escape_controls(fmt::format("cannot {} {}/{}: {}", operation, url, key, cause.message))};
}

}  // namespace quokka
