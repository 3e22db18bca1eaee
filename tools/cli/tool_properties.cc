#include "tools/cli/tool_properties.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>

#include "protocol/base/secret_text.h"
#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"
#include "tools/cli/client_keys.h"
#include "tools/cli/client_providers.h"
#include "tools/cli/spelling.h"

namespace quokka {
namespace {

constexpr size_t kFileBytesMax = 256 << 20;

}  // namespace

Result<std::string> bytes_of_file(const std::string& option, const std::string& path) {
  const std::string place = "--" + option + ": ";
  std::ifstream file(path, std::ios::binary);
  file.peek();  // a directory opens, and cannot be read
  if (!file.is_open() || file.bad()) return invalid_config(place + "cannot read " + path + ": " + std::strerror(errno));
  std::string bytes, piece(1 << 16, '\0');
  while (bytes.size() <= kFileBytesMax && (file.read(piece.data(), static_cast<std::streamsize>(piece.size())), file.gcount() > 0))
    bytes.append(piece, 0, static_cast<size_t>(file.gcount()));
  if (bytes.size() > kFileBytesMax) return invalid_config(place + path + " is larger than " + std::to_string(kFileBytesMax) + " bytes");
  return bytes;
}

Result<std::string> text_of_file(const std::string& option, const std::string& path) {
  const Result<std::string> bytes = bytes_of_file(option, path);
  if (!bytes.ok()) return bytes.error();
  Result<std::string> text = utf8_of_file(*bytes);
  if (!text.ok()) return invalid_config("--" + option + ": " + path + ": " + text.error().message);
  return text;
}

Result<Properties> properties_of(const Options& options, const std::string& file_option, const std::string& words_option) {
  Properties properties;
  if (const auto path = options.text(file_option)) {
    const auto text = text_of_file(options.spelling(file_option), *path);
    if (!text.ok()) return text.error();
    auto parsed = parse_properties(*text);
    if (!parsed.ok()) return invalid_config("--" + options.spelling(file_option) + ": " + *path + ", " + parsed.error().message);
    properties = std::move(*parsed);
  }
  if (!words_option.empty()) add_arguments(properties, options.texts(words_option));
  return properties;
}

Result<Properties> client_properties_of(const Options& options, const std::string& file_option, const std::string& words_option) {
  auto properties = properties_of(options, file_option, words_option);
  if (!properties.ok()) return properties;
  if (const Status resolved = resolve_client_configs(*properties); !resolved) return resolved.error();
  for (auto& [key, value] : *properties) {
    value = std::string(trimmed(value));
    if (std::any_of(key.begin(), key.end(), [](char c) { return c >= 'A' && c <= 'Z'; }))
      warn("the setting " + without_secret(key) + " has no effect: keys are written in small letters" + did_you_mean(key, client_keys()));
    else if (!is_client_key(key))
      warn("the setting " + without_secret(key) + " has no effect: Kafka's clients have no such setting" + did_you_mean(key, client_keys()));
    if (value.size() > 1 && value.front() == '"' && value.back() == '"')
      warn("the quotes in " + without_secret(key + "=" + value) + " are taken as part of the value");
  }
  return properties;
}

void add_arguments(Properties& properties, const std::vector<std::string>& arguments) {
  for (const std::string& word : arguments) {
    const size_t equals = word.find('=');
    if (equals == std::string::npos) warn("'" + without_secret(word) + "' has no value: write key=value");
    properties[word.substr(0, equals)] = equals == std::string::npos ? std::string() : word.substr(equals + 1);
  }
}

void warn_of_unknown_properties(const Properties& properties, std::span<const std::string_view> known, const std::string& client_option) {
  for (const auto& property : properties) {
    const std::string& key = property.first;
    // A deserializer gets the keys that begin with its own, such as key.deserializer.encoding.
    const auto covers = [&key](std::string_view each) { return key == each || (each.ends_with("deserializer") && key.starts_with(std::string(each) + ".")); };
    if (std::ranges::any_of(known, covers)) continue;
    std::string advice = is_client_key(key) ? "; it is a client config, so pass it with --" + client_option : did_you_mean(key, known);
    if (advice.empty()) advice = "; the properties are " + joined(known, ", ");
    warn("the property " + without_secret(key) + " has no effect" + advice);
  }
}

bool is_true(std::string_view text) {
  std::string lower(trimmed(text));
  for (char& c : lower) c = static_cast<char>(c | 0x20);
  return lower == "true";
}

void set_text(const Properties& properties, const std::string& key, std::string& value) {
  if (const auto at = properties.find(key); at != properties.end()) value = at->second;
}

void set_flag(const Properties& properties, const std::string& key, bool& value) {
  const auto at = properties.find(key);
  if (at == properties.end()) return;
  value = is_true(at->second);
  if (!boolean_in(at->second)) warn(key + "=" + at->second + " is taken as false: write true or false");
}

void set_all(const Properties& properties, const std::vector<NamedSetting>& settings) {
  for (const auto& [key, value] : settings) {
    if (bool* const* flag = std::get_if<bool*>(&value)) set_flag(properties, key, **flag);
    else set_text(properties, key, *std::get<std::string*>(value));
  }
}

Status set_number(const Properties& properties, const std::string& key, int64_t least, int64_t& value) {
  const auto at = properties.find(key);
  if (at == properties.end()) return {};
  std::string_view text = trimmed(at->second);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  const auto number = number_in(text);
  const std::string refused = "Invalid value " + at->second + " for configuration " + key;
  if (!number) return invalid_config(refused + ": Not a number");
  if (*number < least) return invalid_config(refused + ": Value must be at least " + std::to_string(least));
  value = *number;
  return {};
}

Status set_millis(const Properties& properties, const std::string& key, Duration& value) {
  int64_t ms = value.to_millis();
  const Status status = set_number(properties, key, 0, ms);
  // A time beyond this would not fit the clock's microseconds.
  value = Duration::millis(std::min<int64_t>(ms, INT64_MAX / 4000));
  return status;
}

}  // namespace quokka
