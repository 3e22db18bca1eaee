#include "protocol/security/java_options.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

namespace quokka {
namespace {

// Returns the suffix of the class name of the mechanism's login module.
std::string_view module_of(std::string_view mechanism) {
  if (mechanism == "PLAIN") return ".PlainLoginModule";
  if (mechanism == "GSSAPI") return ".Krb5LoginModule";
  return mechanism == "OAUTHBEARER" ? ".OAuthBearerLoginModule" : ".ScramLoginModule";
}

std::optional<std::string> system_property(const Properties& java_properties,
                                           const std::string& name) {
  if (const auto found = java_properties.find(name); found != java_properties.end())
    return found->second;
  if (name == "/" || name == "file.separator") return "/";
  if (name == "user.dir") {
    std::error_code ignored;
    return std::filesystem::current_path(ignored).string();
  }
  if (name != "user.home" && name != "user.name") return std::nullopt;
  passwd account{};
  passwd* found = nullptr;
  std::array<char, 16384> buffer{};
  if (getpwuid_r(getuid(), &account, buffer.data(), buffer.size(), &found) != 0 || found == nullptr)
    return std::nullopt;
  return name == "user.home" ? account.pw_dir : account.pw_name;
}

// Expands ${name} like Java's PropertyExpander: ${{...}} and an unterminated ${ stay as they are.
// Returns nullopt if a property is not set.
std::optional<std::string> with_properties(std::string_view value,
                                           const Properties& java_properties) {
  std::string text;
  while (true) {
    const size_t begin = value.find("${");
    const bool is_literal =
        begin != std::string_view::npos && value.substr(begin).starts_with("${{");
    const size_t end = value.find(is_literal ? "}}" : "}", begin);
    if (end == std::string_view::npos) return text + std::string(value);
    if (is_literal) {
      text += value.substr(0, end + 1);
    } else {
      const std::optional<std::string> property =
          system_property(java_properties, std::string(value.substr(begin + 2, end - begin - 2)));
      if (!property) return std::nullopt;
      text += std::string(value.substr(0, begin)) + *property;
    }
    value.remove_prefix(end + 1);
  }
}

// The name of the property is not shown, because the text may be part of a password.
Status expand_properties(JaasSections& sections, const Properties& java_properties) {
  for (auto& [section, entries] : sections)
    for (JaasEntry& entry : entries)
      for (auto& [option, value] : entry.options) {
        const std::optional<std::string> expanded = with_properties(value, java_properties);
        if (!expanded || (expanded->empty() && !value.empty()))
          return invalid_config("option " + option + " in section " + section +
                                " refers to a system property with ${...} that is not set or is "
                                "empty. Add -D<name>=<value> to KAFKA_OPTS, or "
                                "write the value into the file");
        value = *expanded;
      }
  return {};
}

}  // namespace

Properties java_properties_in(const std::string& options) {
  Properties properties;
  std::istringstream words(options);
  for (std::string word; words >> word;) {
    if (!word.starts_with("-D")) continue;
    const size_t equals = std::min(word.find('='), word.size());
    properties[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
  }
  return properties;
}

Properties java_properties_of_environment(
    const std::function<const char*(const char* name)>& lookup) {
  std::string options;
  for (const char* name : kJvmOptionVariables)
    if (const char* const value = lookup(name)) options += std::string(value) + " ";
  return java_properties_in(options);
}

Result<JaasSections> jaas_file(const Properties& java_properties) {
  const auto path = java_properties.find("java.security.auth.login.config");
  if (path == java_properties.end() || path->second.empty()) return JaasSections();
  const std::string where = "KAFKA_OPTS: -D" + path->first + "=" + path->second;
  std::ifstream file(path->second, std::ios::binary);
  if (!file) return invalid_config(where + ": the file cannot be read");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  Result<JaasSections> sections = parse_jaas_file(text);
  if (!sections) return invalid_config(where + ": " + sections.error().message);
  if (const Status expanded = expand_properties(*sections, java_properties); !expanded)
    return invalid_config(where + ": " + expanded.error().message);
  return sections;
}

Result<std::vector<JaasEntry>> jaas_section(const Properties& java_properties,
                                            const std::string& section) {
  const Result<JaasSections> sections = jaas_file(java_properties);
  if (!sections) return sections.error();
  const auto found = sections->find(section);
  return found == sections->end() ? std::vector<JaasEntry>() : found->second;
}

std::string login_for(std::string_view mechanism, const std::vector<JaasEntry>& entries) {
  const auto entry = std::ranges::find_if(
      entries, [&](const JaasEntry& each) { return each.module.ends_with(module_of(mechanism)); });
  return entry == entries.end() ? std::string() : text_of(*entry);
}

void name_kerberos_configuration(const Properties& java_properties) {
  const auto path = java_properties.find("java.security.krb5.conf");
  const char* const named = std::getenv("KRB5_CONFIG");
  if (path != java_properties.end() && (named == nullptr || *named == '\0'))
    ::setenv("KRB5_CONFIG", path->second.c_str(), 1);
}

}  // namespace quokka
