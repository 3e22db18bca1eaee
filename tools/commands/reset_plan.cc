#include "tools/commands/reset_plan.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "protocol/base/text_parts.h"
#include "protocol/base/unit_text.h"

namespace quokka {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Takes exactly `digits` digits off `text`.
std::optional<int> take_digits(std::string_view& text, size_t digits) {
  if (text.size() < digits) return std::nullopt;
  int value = 0;
  for (size_t i = 0; i < digits; ++i) {
    if (!is_digit(text[i])) return std::nullopt;
    value = value * 10 + (text[i] - '0');
  }
  text.remove_prefix(digits);
  return value;
}

bool take(std::string_view& text, char c) {
  if (text.empty() || text.front() != c) return false;
  text.remove_prefix(1);
  return true;
}

// Minutes east of UTC. zone := "" | "Z" | sign hh | sign hh mm | sign hh ":" mm
std::optional<int> zone_minutes(std::string_view text) {
  if (text.empty() || text == "Z") return 0;
  const bool is_east = text.front() == '+';
  if (!is_east && text.front() != '-') return std::nullopt;
  text.remove_prefix(1);
  const auto hours = take_digits(text, 2);
  if (!hours) return std::nullopt;
  int minutes = 0;
  if (!text.empty()) {
    take(text, ':');
    const auto rest = take_digits(text, 2);
    if (!rest || !text.empty()) return std::nullopt;
    minutes = *rest;
  }
  if (*hours > 23 || minutes > 59) return std::nullopt;
  return (is_east ? 1 : -1) * (*hours * 60 + minutes);
}

std::string csv_field(const std::string& text) {
  if (text.find_first_of(",\"\n\r") == std::string::npos) return text;
  std::string quoted = "\"";
  for (const char c : text) quoted += c == '"' ? "\"\"" : std::string(1, c);
  return quoted + "\"";
}

}  // namespace

Result<TopicChoice> parse_topic_choice(const std::string& text) {
  TopicChoice choice;
  const size_t colon = text.find(':');
  choice.topic = text.substr(0, colon);
  if (colon == std::string::npos) return choice;
  const std::string partitions = text.substr(colon + 1);
  if (choice.topic.empty() || partitions.empty() || partitions.find(':') != std::string::npos) {
    return invalid_request("Invalid topic arg '" + text + "', expected topic name and partitions");
  }
  choice.partitions.emplace();
  for (const std::string_view word : between_commas(partitions)) {
    const auto number = number_in<int32_t>(word);
    if (!number || *number < 0) return invalid_request("Invalid partition '" + std::string(word) + "' specified in topic arg '" + text + "'");
    choice.partitions->push_back(PartitionIndex(*number));
  }
  return choice;
}

Result<int64_t> parse_datetime(const std::string& text) {
  const Error refused =
      invalid_request("Error parsing timestamp '" + text + "': the form is YYYY-MM-DDTHH:mm:SS.sss, with Z or +HH:mm behind it, or in UTC");
  std::string_view left = text;
  const auto year = take_digits(left, 4);
  if (!year || !take(left, '-')) return refused;
  const auto month = take_digits(left, 2);
  if (!month || !take(left, '-')) return refused;
  const auto day = take_digits(left, 2);
  if (!day || !take(left, 'T')) return refused;
  const auto hour = take_digits(left, 2);
  if (!hour || !take(left, ':')) return refused;
  const auto minute = take_digits(left, 2);
  if (!minute || !take(left, ':')) return refused;
  const auto second = take_digits(left, 2);
  if (!second || !take(left, '.')) return refused;
  const auto millis = take_digits(left, 3);
  const auto zone = zone_minutes(left);
  if (!millis || !zone || *hour > 23 || *minute > 59 || *second > 59) return refused;
  namespace chrono = std::chrono;
  const chrono::year_month_day date{chrono::year(*year), chrono::month(static_cast<unsigned>(*month)), chrono::day(static_cast<unsigned>(*day))};
  if (!date.ok()) return refused;
  const int64_t days = chrono::sys_days(date).time_since_epoch().count();
  return (((days * 24 + *hour) * 60 + *minute - *zone) * 60 + *second) * 1000 + *millis;
}

Result<int64_t> parse_duration(const std::string& text) {
  if (const auto ms = iso_duration_ms(text, INT64_MAX / 1000 / 86'400'000)) return *ms;
  return invalid_request("'" + text + "' cannot be parsed to a duration: the form is PnDTnHnMnS, for instance P7D or PT1H30M");
}

std::string plan_text(const ResetPlan& plan, bool with_group) {
  std::string text;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) {
      if (with_group) text += csv_field(group) + ",";
      text += csv_field(partition.topic) + "," + std::to_string(partition.partition.value) + "," + std::to_string(offset.value) + "\n";
    }
  }
  return text;
}

}  // namespace quokka
