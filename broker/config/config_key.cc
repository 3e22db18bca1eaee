#include "broker/config/config_key.h"

#include <algorithm>
#include <array>
#include <boost/algorithm/string/predicate.hpp>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <vector>

#include "broker/config/protocol_version.h"
#include "protocol/base/java_real.h"

namespace quokka {
namespace {

std::vector<std::string_view> split(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + separator.size());
  }
}

std::vector<std::string_view> list_of(std::string_view text) {
  text = trimmed(text);
  if (text.empty()) return {};
  std::vector<std::string_view> parts = split(text, ",");
  for (std::string_view& part : parts) part = trimmed(part);
  return parts;
}

std::optional<int64_t> integer_of(std::string_view text) {
  text = trimmed(text);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  return number_in(text);
}

// NaN is no setting.
std::optional<double> real_of(std::string_view text) {
  const std::optional<double> value = parse_java_real(text);
  return value && std::isnan(*value) ? std::nullopt : value;
}

std::string_view type_name(ConfigType type) {
  switch (type) {
    case ConfigType::int16: return "SHORT";
    case ConfigType::int32: return "INT";
    case ConfigType::int64: return "LONG";
    case ConfigType::real: return "DOUBLE";
    case ConfigType::unknown:
    case ConfigType::boolean:
    case ConfigType::text:
    case ConfigType::list:
    case ConfigType::class_name:
    case ConfigType::password: return "";
  }
  return "";
}

Error invalid(const ConfigKey& key, std::string_view value, std::string_view why) {
  std::string shown = key.sensitive() ? "[hidden]" : std::string(value);
  return Error{ErrorCode::INVALID_CONFIG,
               "Invalid value " + shown + " for configuration " + key.name + (why.empty() ? "" : ": " + std::string(why))};
}

Status check_range(const ConfigKey& key, double value, const std::string& shown) {
  const AllowedValues& allowed = key.allowed;
  if (allowed.kind != AllowedValues::Kind::range) return {};
  const bool low_ok = value >= allowed.low, high_ok = value <= allowed.high;
  if ((low_ok && high_ok) || value == allowed.or_value) return {};
  const std::string low = bound_text(allowed.low), high = bound_text(allowed.high);
  if (allowed.or_value)
    return invalid(
        key, shown,
        "Value must be " + (high.empty() ? "at least " + low : "between " + low + " and " + high) + " or equal to " + bound_text(*allowed.or_value));
  return invalid(key, shown, low_ok ? "Value must be no more than " + high : "Value must be at least " + low);
}

Status check_word(const ConfigKey& key, std::string_view word) {
  const bool any_case = key.allowed.kind == AllowedValues::Kind::words_in_any_case;
  for (std::string_view allowed : key.allowed.words)
    if (any_case ? boost::iequals(allowed, word) : allowed == word) return {};
  return invalid(key, word, (any_case ? "String must be one of (case insensitive): " : "String must be one of: ") + joined(key.allowed.words, ", "));
}

bool is_throttled_replica(std::string_view text) {
  size_t colon = text.find(':');
  auto digits = [](std::string_view t) { return !t.empty() && t.find_first_not_of("0123456789") == std::string_view::npos; };
  return text.empty() || (colon != std::string_view::npos && digits(text.substr(0, colon)) && digits(text.substr(colon + 1)));
}

Status check_throttled_replicas(const ConfigKey& key, std::string_view text) {
  std::vector<std::string_view> parts = list_of(text);
  if ((parts.size() == 1 && parts[0] == "*") || std::all_of(parts.begin(), parts.end(), is_throttled_replica)) return {};
  return invalid(key, "[" + canonical_value(key, text) + "]",
                 std::string(key.name) + " must be the literal '*' or a list of replicas in the following format: "
                                         "[partitionId]:[brokerId],[partitionId]:[brokerId],...");
}

Status check_text(const ConfigKey& key, std::string_view text) {
  switch (key.allowed.kind) {
    case AllowedValues::Kind::any:
    case AllowedValues::Kind::range:
      return {};
    case AllowedValues::Kind::throttled_replicas:
      return check_throttled_replicas(key, text);
    case AllowedValues::Kind::not_empty:
      return trimmed(text).empty() ? invalid(key, text, "String must be non-empty") : Status();
    case AllowedValues::Kind::protocol_version:
      if (full_protocol_version(trimmed(text))) return {};
      return invalid(key, trimmed(text), "Version " + std::string(trimmed(text)) + " is not a valid version");
    case AllowedValues::Kind::words:
    case AllowedValues::Kind::words_in_any_case:
      break;
  }
  if (key.type != ConfigType::list) return check_word(key, trimmed(text));
  for (std::string_view part : list_of(text)) {
    Status status = check_word(key, part);
    if (!status) return status;
  }
  return {};
}

}  // namespace

Status check_value(const ConfigKey& key, std::string_view text) {
  switch (key.type) {
    case ConfigType::boolean:
      if (boolean_in(text).has_value()) return {};
      return invalid(key, text, "Expected value to be either true or false");
    case ConfigType::int16:
    case ConfigType::int32:
    case ConfigType::int64: {
      std::optional<int64_t> value = integer_of(text);
      int64_t low = key.type == ConfigType::int16   ? std::numeric_limits<int16_t>::min()
                    : key.type == ConfigType::int32 ? std::numeric_limits<int32_t>::min()
                                                    : std::numeric_limits<int64_t>::min();
      int64_t high = key.type == ConfigType::int16   ? std::numeric_limits<int16_t>::max()
                     : key.type == ConfigType::int32 ? std::numeric_limits<int32_t>::max()
                                                     : std::numeric_limits<int64_t>::max();
      if (!value || *value < low || *value > high) return invalid(key, text, "Not a number of type " + std::string(type_name(key.type)));
      return check_range(key, static_cast<double>(*value), std::to_string(*value));
    }
    case ConfigType::real: {
      std::optional<double> value = real_of(text);
      if (!value) return invalid(key, text, "Not a number of type DOUBLE");
      return check_range(key, *value, java_real(*value));
    }
    case ConfigType::text:
    case ConfigType::list:
      return check_text(key, text);
    case ConfigType::unknown:
    case ConfigType::class_name:
    case ConfigType::password: return {};
  }
  return {};
}

std::string canonical_value(const ConfigKey& key, std::string_view text) {
  switch (key.type) {
    case ConfigType::boolean: return boolean_in(text).value_or(false) ? "true" : "false";
    case ConfigType::int16:
    case ConfigType::int32:
    case ConfigType::int64: return std::to_string(integer_of(text).value_or(0));
    case ConfigType::real: return java_real(real_of(text).value_or(0));
    case ConfigType::list: return joined(list_of(text), ",");
    case ConfigType::unknown:
    case ConfigType::text:
    case ConfigType::class_name:
    case ConfigType::password: break;
  }
  return std::string(trimmed(text));
}

}  // namespace quokka
