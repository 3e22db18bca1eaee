#include "tools/cli/topic_filter.h"

#include <utility>

#include "protocol/base/topic_name.h"

namespace quokka {

Result<TopicFilter> TopicFilter::of_list(const std::string& text) {
  std::string expression;
  for (const char c : text) {
    if (c == ',') {
      expression += '|';
    } else if (c != ' ') {
      expression += c;
    }
  }
  while (!expression.empty() && (expression.front() == '"' || expression.front() == '\''))
    expression.erase(0, 1);
  while (!expression.empty() && (expression.back() == '"' || expression.back() == '\''))
    expression.pop_back();
  return of_regex(expression);
}

Result<TopicFilter> TopicFilter::of_regex(const std::string& expression) {
  Result<JavaPattern> pattern = JavaPattern::compile(expression);
  if (!pattern)
    return invalid_request(expression + " is an invalid regex: " + pattern.error().message);
  return TopicFilter(*std::move(pattern));
}

Result<std::set<std::string>> TopicFilter::topics_in(const MetadataResponse& metadata,
                                                     bool exclude_internal) const {
  std::set<std::string> topics;
  for (const auto& topic : metadata.topics) {
    const std::string name(topic.name.value_or(""));
    if (exclude_internal && is_internal_topic(name)) continue;
    const Result<bool> fits = pattern_.fits(name);
    if (!fits) return fits.error();
    if (*fits) topics.insert(name);
  }
  return topics;
}

}  // namespace quokka
