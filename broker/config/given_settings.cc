#include "broker/config/given_settings.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <cerrno>
#include <climits>
#include <cstring>
#include <fstream>
#include <optional>

#include "broker/config/authorizer_config.h"
#include "broker/config/broker_keys.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr size_t file_bytes_max = 16 << 20;
constexpr size_t file_keys_max = 5000;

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

// Only a line that begins with # is a comment. In a value, # is an ordinary character.
bool has_trailing_comment(std::string_view value) {
  return value.starts_with('#') || value.find(" #") != std::string_view::npos || value.find("\t#") != std::string_view::npos;
}

// False for passwords, and for unknown keys, which may be passwords.
bool may_be_shown(const std::string& name) {
  const ConfigKey* key = find_broker_key(name);
  return key ? !key->sensitive() : is_authorizer_key(name);
}

// What helps with a value that causes an error, beside the reason that the error gives.
std::string advice_on(const std::string& name, std::string_view value, std::string_view error) {
  if (!may_be_shown(name)) return {};
  if (const std::string_view character = invisible_character(value); !character.empty()) return "the value contains " + std::string(character);
  if (is_quoted(value)) return "write the value without quotes";
  const ConfigKey* key = find_broker_key(name);
  const bool is_invalid = key && !check_value(*key, value);
  if (has_trailing_comment(value) || (is_invalid && value.find('#') != std::string_view::npos)) return "a comment needs a line of its own";
  if (!is_invalid || error.find("Not a number") == std::string_view::npos) return {};
  const std::string allowed = key->allowed.str();
  return (key->type == ConfigType::real ? "allowed is a number such as 0.5" : "allowed is a whole number in plain digits, such as 1000") +
         (allowed.empty() ? "" : ", " + allowed);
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
  if (parsed->size() > file_keys_max)
    return invalid_config(path + " has more than " + std::to_string(file_keys_max) + " keys: it is no properties file of a broker");
  given.values_ = *std::move(parsed);
  for (const std::string& argument : overrides) {
    const size_t equals = argument.find('=');
    if (equals == std::string::npos || equals == 0) return invalid_config("--override takes key=value, not '" + without_secret(argument) + "'");
    given.overrides_[argument.substr(0, equals)] = argument.substr(equals + 1);
  }
  for (const auto& [key, value] : given.overrides_) given.values_[key] = value;
  given.provided_ = resolve_given_values(given.values_);
  for (auto& [name, value] : given.values_) {
    const ConfigKey* key = find_broker_key(name);
    if (key && key->type == ConfigType::list && !check_value(*key, value)) value = joined(between_commas(value), ",");
  }
  return given;
}

std::string GivenSettings::place_of(const std::string& key) const {
  if (overrides_.contains(key)) return "--override";
  const auto lines = lines_.find(key);
  return lines == lines_.end() ? path_ : path_ + ", line " + std::to_string(lines->second.back());
}

const std::string& GivenSettings::as_written(const std::string& key) const {
  const auto written = provided_.written.find(key);
  return written == provided_.written.end() ? values_.at(key) : written->second;
}

int GivenSettings::line_of(const std::string& key) const {
  const auto lines = lines_.find(key);
  return lines == lines_.end() || overrides_.contains(key) ? INT_MAX : lines->second.back();
}

std::string GivenSettings::key_named_in(std::string_view message, std::string_view listener) const {
  for (const std::string& word : keys_in(message)) {
    const std::string prefixed = "listener.name." + std::string(listener) + "." + word;
    if (!listener.empty())
      for (const auto& [name, value] : values_)
        if (boost::iequals(name, prefixed)) return name;
    if (values_.contains(word)) return word;
  }
  return {};
}

ConfigProblem GivenSettings::explained(ConfigProblem problem) const {
  std::string advice;
  if (const auto setting = values_.find(problem.key); setting != values_.end() && problem.is_error()) {
    advice = advice_on(problem.key, setting->second, problem.message);
    if (has_provider_reference(setting->second) && !provided_.rejected.contains(problem.key) && !is_provider_key(problem.key))
      advice = "no config provider has resolved the reference";
  } else if (problem.is_error()) {
    // The error names a key that is not set. A setting with a misspelled name may have been meant for it.
    const std::vector<std::string> named = keys_in(problem.message);
    for (const auto& [name, value] : values_) {
      const std::string_view meant = find_broker_key(name) ? "" : nearest_broker_key(name);
      if (meant.empty() || std::find(named.begin(), named.end(), meant) == named.end()) continue;
      problem.key = name;
      advice = "is " + std::string(meant) + " meant by " + name + "?";
      break;
    }
  }
  problem.message = place_of(problem.key) + ": " + problem.message + (advice.empty() ? "" : " (" + advice + ")");
  return problem;
}

std::vector<ConfigProblem> GivenSettings::remarks() const {
  std::vector<ConfigProblem> remarks;
  for (const auto& [key, lines] : lines_)
    if (lines.size() > 1 && !overrides_.contains(key))
      remarks.push_back(config_warning(
          key, without_secret(key) + " is also set in line " + std::to_string(lines[lines.size() - 2]) + ": the last one counts"));
  for (const auto& each : values_) {
    const std::string &name = each.first, &value = as_written(name);
    if (!may_be_shown(name) || provided_.rejected.contains(name)) continue;
    const std::string setting = name + "=" + value;
    if (is_quoted(value)) remarks.push_back(config_warning(name, "the quotes in " + setting + " are taken as part of the value"));
    const bool is_path = is_of_directories(name) || name == "zookeeper.connect";
    if (has_trailing_comment(value) || (is_path && value.find('#') != std::string::npos))
      remarks.push_back(config_warning(
          name, "the comment in " + setting + " is taken as part of the value, as in Kafka. A comment needs a line of its own" +
                    (is_path ? ". If a broker has run with this value, its data is under that whole name: move the data before you change the value"
                             : "")));
    const bool has_home = is_of_directories(name) && (trimmed(value).starts_with('~') || value.find(",~") != std::string::npos);
    const bool has_variable = value.find("${") != std::string::npos || (is_of_directories(name) && value.find('$') != std::string::npos);
    if (has_home || (has_variable && !provided_.written.contains(name)))
      remarks.push_back(
          config_warning(name, setting + " is taken as written: " + (has_home ? "~ is" : "variables are") + " not replaced in this file"));
  }
  return remarks;
}

}  // namespace quokka
