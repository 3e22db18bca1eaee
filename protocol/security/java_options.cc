#include "protocol/security/java_options.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/predicate.hpp>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "protocol/base/hex_text.h"
#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

constexpr size_t kJaasFileBytesMax = 16 << 20;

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

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool may_be_escape = text[i] == '%' && i + 2 < text.size();
    const auto byte = may_be_escape ? hex_number_in(text.substr(i + 1, 2)) : std::nullopt;
    decoded += byte ? static_cast<char>(*byte) : text[i];
    if (byte) i += 2;
  }
  return decoded;
}

bool is_existing_file(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

Result<JaasSections> read_jaas_file(const std::string& path, const Properties& java_properties) {
  std::ifstream file(path, std::ios::binary);
  std::string text;
  for (char c = 0; text.size() <= kJaasFileBytesMax && file.get(c);) text += c;
  if (!file.is_open() || file.bad()) return invalid_config("the file cannot be read");
  if (text.size() > kJaasFileBytesMax) return invalid_config("the file has more than 16 MiB");
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  // Only UTF-16 is converted, so that the bytes of all other passwords stay as they are.
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
    Result<std::string> converted = utf8_of_file(text);
    if (!converted) return converted.error();
    text = *std::move(converted);
  }
  Result<JaasSections> sections = parse_jaas_file(text);
  if (!sections) return sections;
  if (const Status expanded = expand_properties(*sections, java_properties); !expanded)
    return expanded.error();
  return sections;
}

// PlainLoginModule and ScramLoginModule put their credentials into the same JAAS subject.
bool has_password_credentials(const JaasEntry& entry) {
  return entry.module.ends_with(module_of("PLAIN")) || entry.module.ends_with(module_of("SCRAM"));
}

void add_java_properties(std::string_view options, bool has_quotes, Properties& properties) {
  std::string word;
  const auto end_word = [&] {
    const size_t equals = std::min(word.find('='), word.size());
    if (word.starts_with("-D"))
      properties[word.substr(2, equals - 2)] = word.substr(std::min(equals + 1, word.size()));
    word.clear();
  };
  char quote = 0;
  for (const char c : options) {
    if (has_quotes && (quote == 0 ? c == '"' || c == '\'' : c == quote)) {
      quote = quote == 0 ? c : '\0';
    } else if (quote == 0 && std::isspace(static_cast<unsigned char>(c)) != 0) {
      end_word();
    } else {
      word += c;
    }
  }
  end_word();
}

}  // namespace

Properties java_properties_in(const std::string& options) {
  Properties properties;
  add_java_properties(options, false, properties);
  return properties;
}

Properties java_properties_of_environment(
    const std::function<const char*(const char* name)>& lookup) {
  Properties properties;
  // Java itself reads the variables that end in _OPTIONS, and removes their quotation marks.
  for (const char* name : kJvmOptionVariables)
    if (const char* const value = lookup(name))
      add_java_properties(value, std::string_view(name).ends_with("_OPTIONS"), properties);
  return properties;
}

Result<std::string> path_in_java_option(std::string_view value, const Properties& java_properties) {
  if (value.starts_with('=')) value.remove_prefix(1);
  const std::optional<std::string> expanded = with_properties(value, java_properties);
  if (!expanded) return invalid_config("the path refers to a system property that is not set");
  std::string path = *expanded;
  if (!boost::istarts_with(path, "file:")) {
    const bool is_url = path.contains("://") || path.starts_with("jar:");
    if (is_url && !is_existing_file(path))
      return invalid_config(
          "only a path or a file: URL is supported. Copy the file to this machine");
    return path;
  }
  path.erase(0, std::string_view("file:").size());
  if (path.starts_with("//")) path.erase(0, path.find('/', 2));  // Java ignores the host too.
  const std::string decoded = percent_decoded(path);
  return is_existing_file(decoded) ? decoded : path;
}

Result<JaasSections> jaas_file(const Properties& java_properties) {
  const auto option = java_properties.find("java.security.auth.login.config");
  Result<std::string> path =
      system_property(java_properties, "user.home").value_or("") + "/.java.login.config";
  std::string where = *path;
  if (option != java_properties.end() && !option->second.empty()) {
    path = path_in_java_option(option->second, java_properties);
    where = "KAFKA_OPTS: -D" + option->first + "=" + option->second;
  } else if (option != java_properties.end() || !is_existing_file(*path)) {
    return JaasSections();
  }
  if (!path) return invalid_config(where + ": " + path.error().message);
  Result<JaasSections> sections = read_jaas_file(*path, java_properties);
  if (!sections) return invalid_config(where + ": " + sections.error().message);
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
  if (entry == entries.end()) return {};
  JaasEntry merged = *entry;
  if (!has_password_credentials(merged)) return text_of(merged);
  for (const JaasEntry& each : entries)
    if (each.module == merged.module)
      merged.options.insert(each.options.begin(), each.options.end());
  for (const JaasEntry& each : entries) {
    if (merged.option("username") || !has_password_credentials(each)) continue;
    for (const char* name : {"username", "password"})
      if (const std::optional<std::string> value = each.option(name))
        merged.options.emplace(name, *value);
  }
  return text_of(merged);
}

void name_kerberos_configuration(const Properties& java_properties) {
  const auto path = java_properties.find("java.security.krb5.conf");
  const char* const named = std::getenv("KRB5_CONFIG");
  if (path != java_properties.end() && (named == nullptr || *named == '\0'))
    ::setenv("KRB5_CONFIG", path->second.c_str(), 1);
}

}  // namespace quokka
