// Topics by regular expression, as --topic of kafka-topics and --include of kafka-console-consumer name them.
#pragma once

#include <set>
#include <string>

#include "protocol/base/java_pattern.h"
#include "protocol/base/result.h"
#include "protocol/messages/metadata.h"

namespace quokka {

// A whole name must match.
class TopicFilter {
 public:
  // As --topic of kafka-topics takes it: commas stand for "or"; quotes around the expression are dropped.
  static Result<TopicFilter> of_list(const std::string& text);
  // As --include of kafka-console-consumer takes it.
  static Result<TopicFilter> of_regex(const std::string& expression);

  Result<std::set<std::string>> topics_in(const MetadataResponse& metadata, bool exclude_internal) const;

 private:
  explicit TopicFilter(JavaPattern pattern) : pattern_(std::move(pattern)) {}

  JavaPattern pattern_;
};

}  // namespace quokka
