#include "protocol/objects/s3/aws_profile.h"

#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr size_t kCredentialFileBytesMax = 1 << 20;

// A comment begins with # or ; at the start of a line or after a blank.
std::string_view without_comment(std::string_view line) {
  for (size_t i = 0; i < line.size(); ++i) {
    const bool follows_blank = i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t';
    if (follows_blank && (line[i] == '#' || line[i] == ';')) return line.substr(0, i);
  }
  return line;
}

// The config file writes [profile name], and the credentials file [name].
std::string_view profile_of_section(std::string_view line) {
  const std::string_view name = trimmed(line.substr(1, line.find(']') - 1));
  const size_t blank = name.find_first_of(" \t");
  const bool has_keyword = blank != std::string_view::npos && name.substr(0, blank) == "profile";
  return has_keyword ? trimmed(name.substr(blank)) : name;
}

void add_profile_entries(std::string_view text, std::string_view profile, Properties& entries) {
  bool is_in_profile = false;
  // An entry without a value, such as "s3 =", begins a group of further indented entries.
  size_t group_indent = std::string_view::npos;
  while (const std::optional<std::string_view> whole = next_line(text)) {
    const std::string_view line = trimmed(without_comment(*whole));
    const size_t indent = whole->find_first_not_of(" \t"), equals = line.find('=');
    if (line.starts_with('[')) {
      is_in_profile = profile_of_section(line) == profile;
      group_indent = std::string_view::npos;
    } else if (is_in_profile && equals != std::string_view::npos && indent <= group_indent) {
      std::string name(trimmed(line.substr(0, equals)));
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      const std::string_view value = trimmed(line.substr(equals + 1));
      group_indent = value.empty() ? indent : std::string_view::npos;
      if (!value.empty()) entries[name] = value;
    }
  }
}

}  // namespace

Result<Properties> load_aws_profile(const ProfileLocation& location) {
  Properties entries;
  for (const std::string& path : {location.config_file, location.credentials_file}) {
    if (::access(path.c_str(), F_OK) != 0) continue;
    const Result<std::string> text = read_credential_file(path);
    if (!text) return text.error();
    add_profile_entries(*text, location.name, entries);
  }
  return entries;
}

Result<std::string> read_credential_file(const std::string& path) {
  const auto failed = [&path](const std::string& cause) {
    return invalid_config("cannot read " + path + ": " + cause);
  };
  std::string bytes(kCredentialFileBytesMax + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  if (file.read(bytes.data(), std::ssize(bytes))) return failed("it is larger than 1 MiB");
  if (!file.eof()) return failed(std::generic_category().message(errno));
  bytes.resize(static_cast<size_t>(file.gcount()));
  const Result<std::string> text = utf8_of_file(bytes);
  if (!text) return failed(text.error().message);
  return std::string(trimmed(*text));
}

}  // namespace quokka
