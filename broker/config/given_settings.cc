#include "broker/config/given_settings.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>

#include "broker/config/broker_keys.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr size_t file_bytes_max = 16 << 20;

Result<std::string> bytes_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  file.peek();  // a directory opens, and cannot be read
  if (!file.is_open() || file.bad()) {
    std::string why = "cannot read the properties file " + path + ": " + std::strerror(errno);
    // The first files that Kafka's quick start names.
    if (path.find("config/kraft/") != std::string::npos)
      why += ". KRaft is not supported: start ZooKeeper, and the broker with config/server.properties";
    return invalid_config(std::move(why));
  }
  std::string bytes(file_bytes_max + 1, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(file.gcount()));
  if (bytes.size() > file_bytes_max)
    return invalid_config(path + " is larger than " + std::to_string(file_bytes_max) + " bytes: it is no properties file");
  return bytes;
}

bool is_quoted(std::string_view value) {
  value = trimmed(value);
  return value.size() > 1 && value.front() == value.back() && (value.front() == '"' || value.front() == '\'');
}

// Blanks that no editor shows, as text from web pages has them; "" if there are none.
std::string_view invisible_character(std::string_view value) {
  constexpr std::pair<std::string_view, std::string_view> characters[] = {
      {"\xc2\xa0", "U+00A0, a no-break space"}, {"\xe2\x80\x8b", "U+200B, a zero-width space"}, {"\xef\xbb\xbf", "U+FEFF, a byte order mark"}};
  for (const auto& [bytes, name] : characters)
    if (value.find(bytes) != std::string_view::npos) return name;
  return {};
}

// What helps with a value that its key refuses, beside the reason that the error gives.
std::string advice_on(const ConfigKey& key, std::string_view value, std::string_view error) {
  if (const std::string_view character = invisible_character(value); !character.empty()) return "the value contains " + std::string(character);
  if (is_quoted(value)) return "write the value without quotes";
  if (value.find('#') != std::string_view::npos) return "a comment needs a line of its own";
  if (error.find("Not a number") == std::string_view::npos) return {};
  const std::string allowed = key.allowed.str();
  return (key.type == ConfigType::real ? "allowed is a number such as 0.5" : "allowed is a whole number in plain digits, such as 1000") +
         (allowed.empty() ? "" : ", " + allowed);
}

// The words of a message that may be keys.
std::vector<std::string> keys_in(std::string_view message) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  std::vector<std::string> words;
  for (size_t begin = message.find_first_of(letters); begin != std::string_view::npos;) {
    const size_t end = std::min(message.find_first_not_of(letters, begin), message.size());
    std::string_view word = message.substr(begin, end - begin);
    while (word.ends_with('.')) word.remove_suffix(1);
    words.emplace_back(word);
    begin = message.find_first_of(letters, end);
  }
  return words;
}

std::string without_empty_places(const std::string& list) {
  std::string joined;
  for (std::string_view part : between_commas(list)) joined += (joined.empty() ? "" : ",") + std::string(part);
  return joined;
}

bool is_of_directories(const std::string& key) { return key == "log.dirs" || key == "log.dir"; }

}  // namespace

Result<GivenSettings> GivenSettings::read(const std::string& path, const std::vector<std::string>& overrides) {
  GivenSettings given;
  given.path_ = path;
  const Result<std::string> bytes = bytes_of(path);
  if (!bytes) return bytes.error();
  Result<Properties> parsed = parse_properties(*bytes, &given.lines_);
  if (!parsed) return invalid_config(path + ", " + parsed.error().message);
  given.values_ = *std::move(parsed);
  for (const std::string& argument : overrides) {
    const size_t equals = argument.find('=');
    if (equals == std::string::npos || equals == 0) return invalid_config("--override takes key=value, not '" + without_secret(argument) + "'");
    given.overrides_[argument.substr(0, equals)] = argument.substr(equals + 1);
  }
  for (const auto& [key, value] : given.overrides_) given.values_[key] = value;
  for (auto& [name, value] : given.values_) {
    const ConfigKey* key = find_broker_key(name);
    if (key && key->type == ConfigType::list && !check_value(*key, value)) value = without_empty_places(value);
  }
  return given;
}

std::string GivenSettings::place_of(const std::string& key) const {
  if (overrides_.contains(key)) return "--override";
  const auto lines = lines_.find(key);
  return lines == lines_.end() ? path_ : path_ + ", line " + std::to_string(lines->second.back());
}

Error GivenSettings::explained(const Error& error) const {
  const std::vector<std::string> named = keys_in(error.message);
  const auto setting = std::find_if(named.begin(), named.end(), [&](const std::string& word) { return values_.contains(word); });
  if (setting != named.end()) {
    std::string message = place_of(*setting) + ": " + error.message;
    const ConfigKey* key = find_broker_key(*setting);
    const std::string& value = values_.at(*setting);
    if (const std::string advice = key && !check_value(*key, value) ? advice_on(*key, value, error.message) : ""; !advice.empty())
      message += " (" + advice + ")";
    return {error.code, std::move(message)};
  }
  // The error names a key that is not set. A setting with a misspelled name may have been meant for it.
  for (const auto& [name, value] : values_) {
    if (find_broker_key(name)) continue;
    const std::string_view meant = nearest_broker_key(name);
    if (!meant.empty() && std::find(named.begin(), named.end(), meant) != named.end())
      return {error.code, place_of(name) + ": " + error.message + " (is " + std::string(meant) + " meant by " + name + "?)"};
  }
  return {error.code, path_ + ": " + error.message};
}

std::vector<std::string> GivenSettings::remarks() const {
  std::vector<std::string> remarks;
  for (const auto& [key, lines] : lines_)
    if (lines.size() > 1 && !overrides_.contains(key))
      remarks.push_back(path_ + " sets " + key + " in lines " + std::to_string(lines[lines.size() - 2]) + " and " + std::to_string(lines.back()) +
                        ": the last one counts");
  for (const auto& [name, value] : values_) {
    const ConfigKey* key = find_broker_key(name);
    if (!key || key->sensitive()) continue;
    if (is_quoted(value)) remarks.push_back(place_of(name) + ": the quotes in " + name + "=" + value + " are taken as part of the value");
    const bool has_home = is_of_directories(name) && (trimmed(value).starts_with('~') || value.find(",~") != std::string::npos);
    const bool has_variable = value.find("${") != std::string::npos || (is_of_directories(name) && value.find('$') != std::string::npos);
    if (has_home || has_variable)
      remarks.push_back(place_of(name) + ": " + name + "=" + value + " is taken as written: " + (has_home ? "~ is" : "variables are") +
                        " not replaced in this file");
  }
  return remarks;
}

}  // namespace quokka
