#include "coord/causes/problem.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "coord/znodes/config.h"
#include "protocol/base/text_parts.h"

namespace quokka {

std::string_view name(Severity severity) {
  switch (severity) {
    case Severity::error:
      return "error";
    case Severity::warning:
      return "warning";
    case Severity::notice:
      return "notice";
  }
  return "";
}

void put_in_order(Problems& problems) {
  std::set<std::tuple<std::string, std::string, std::string>> seen;
  std::erase_if(problems, [&seen](const Problem& each) {
    return !seen.emplace(each.kind, each.subject, each.cause).second;
  });
  // User topics come before internal topics.
  std::ranges::stable_sort(problems, {}, [](const Problem& each) {
    return std::tuple(each.severity, std::string_view(each.kind), each.subject.starts_with("__"),
                      std::string_view(each.subject));
  });
}

Result<Question> parse_question(std::string_view query) {
  Question question;
  while (!query.empty()) {
    const size_t end = query.find('&');
    const std::string_view part = query.substr(0, end);
    query.remove_prefix(end == std::string_view::npos ? query.size() : end + 1);
    if (part.empty()) continue;
    const size_t equals = part.find('=');
    const std::string_view key = part.substr(0, equals);
    const std::optional<std::string> value = equals == std::string_view::npos
                                                 ? std::nullopt
                                                 : znodes::desanitize(part.substr(equals + 1));
    if (!value || value->empty())
      return invalid_request("'" + std::string(part) +
                             "' has no value: write topic=orders, for example");
    if (key == "topic") {
      question.topic = value;
    } else if (key == "group") {
      question.group = value;
    } else if (key == "client") {
      question.client = value;
    } else if (key == "figures" && *value == "share") {
      question.wants_figures = true;
    } else if (key == "partition") {
      const std::optional<int32_t> number = number_in<int32_t>(*value);
      if (!number || *number < 0)
        return invalid_request("'" + *value + "' is no number of a partition");
      question.partition = PartitionIndex(*number);
    } else {
      return invalid_request("Nothing can be asked about '" + std::string(key) +
                             "': ask about topic, partition, group or client");
    }
  }
  if (question.partition && !question.topic)
    return invalid_request(
        "A partition is asked about together with its topic: topic=orders&partition=3");
  if (question.wants_figures && !question.group)
    return invalid_request("figures=share needs a group: group=workers&figures=share");
  return question;
}

std::string query_of(const Question& question) {
  std::string query;
  const auto add = [&query](std::string_view key, const std::string& value) {
    if (!query.empty()) query += '&';
    query.append(key).append("=").append(znodes::sanitize(value));
  };
  if (question.topic) add("topic", *question.topic);
  if (question.partition) add("partition", std::to_string(question.partition->value));
  if (question.group) add("group", *question.group);
  if (question.client) add("client", *question.client);
  if (question.wants_figures) add("figures", "share");
  return query;
}

std::string brokers_text(const std::vector<BrokerId>& brokers) {
  std::vector<std::string> ids;
  ids.reserve(brokers.size());
  for (const BrokerId each : brokers) ids.push_back(std::to_string(each.value));
  return (ids.size() == 1 ? "broker " : "brokers ") + list_text(ids, ids.size());
}

std::string list_text(const std::vector<std::string>& words, size_t shown_max) {
  const size_t shown = std::min(words.size(), shown_max);
  std::string text;
  for (size_t i = 0; i < shown; ++i) {
    const bool is_last = i + 1 == words.size();
    if (i > 0) text += is_last ? " and " : ", ";
    text += words[i];
  }
  const size_t others = words.size() - shown;
  if (others > 0) text += " and " + std::to_string(others) + (others == 1 ? " other" : " others");
  return text;
}

}  // namespace quokka
