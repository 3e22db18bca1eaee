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

// The config file writes [profile name] and [services name], and the credentials file [name].
bool is_section(std::string_view line, std::string_view kind, std::string_view name) {
  const std::string_view title = trimmed(line.substr(1, line.find(']') - 1));
  const size_t blank = title.find_first_of(" \t");
  if (blank != std::string_view::npos && title.substr(0, blank) == kind)
    return trimmed(title.substr(blank)) == name;
  return kind == "profile" && title == name;
}

// Returns false if the text has no such section.
bool add_section_entries(std::string_view text, std::string_view kind, std::string_view section,
                         const std::string& prefix, Properties& entries) {
  bool is_found = false, is_inside = false;
  // An entry without a value, such as "s3 =", begins a group of further indented entries.
  size_t group_indent = std::string_view::npos;
  std::string group;
  while (const std::optional<std::string_view> whole = next_line(text)) {
    const std::string_view line = trimmed(without_comment(*whole));
    const size_t indent = whole->find_first_not_of(" \t"), equals = line.find('=');
    if (line.starts_with('[')) {
      is_inside = is_section(line, kind, section);
      is_found = is_found || is_inside;
      group_indent = std::string_view::npos;
    } else if (is_inside && equals != std::string_view::npos) {
      std::string name(trimmed(line.substr(0, equals)));
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      const std::string_view value = trimmed(line.substr(equals + 1));
      if (indent <= group_indent) {
        group_indent = value.empty() ? indent : std::string_view::npos;
        group = value.empty() ? name + '.' : "";
      }
      if (!value.empty()) entries[prefix + group + name] = value;
    }
  }
  return is_found;
}

Result<std::string> text_if_present(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0) return std::string();
  return read_credential_file(path);
}

}  // namespace

Result<Properties> load_aws_profile(const ProfileLocation& location) {
  const Result<std::string> config = text_if_present(location.config_file);
  if (!config) return config.error();
  const Result<std::string> credentials = text_if_present(location.credentials_file);
  if (!credentials) return credentials.error();
  Properties entries;
  add_section_entries(*config, "profile", location.name, "", entries);
  add_section_entries(*credentials, "profile", location.name, "", entries);
  const auto services = entries.find("services");
  if (services == entries.end() ||
      add_section_entries(*config, "services", services->second, "services.", entries))
    return entries;
  // Without its endpoints, the requests would go to Amazon instead.
  return invalid_config("the profile " + location.name + " names the section [services " +
                        services->second + "], which is not in '" + location.config_file + "'");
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
