#include "coord/balance/topic_patterns.h"

#include <algorithm>

#include "protocol/base/java_pattern.h"

namespace quokka {

Result<std::vector<size_t>> select_topics(const std::vector<TopicLoad>& topics,
                                          const std::vector<std::string>& patterns) {
  std::vector<size_t> selected;
  for (const std::string& text : patterns) {
    const auto named = std::ranges::lower_bound(topics, text, {}, &TopicLoad::name);
    if (named != topics.end() && named->name == text) {
      selected.push_back(static_cast<size_t>(named - topics.begin()));
      continue;
    }
    const auto invalid = [&](const Error& error) {
      return invalid_request("The topic pattern '" + text.substr(0, 300) +
                             "' cannot be used: " + error.message);
    };
    const Result<JavaPattern> pattern = JavaPattern::compile(text);
    if (!pattern) return invalid(pattern.error());
    for (size_t i = 0; i < topics.size(); ++i) {
      const Result<bool> fits = pattern->fits(topics[i].name);
      if (!fits) return invalid(fits.error());
      if (*fits) selected.push_back(i);
    }
  }
  return selected;
}

}  // namespace quokka
