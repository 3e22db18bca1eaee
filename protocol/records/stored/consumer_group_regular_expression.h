// The record of __consumer_offsets that holds the topics which match a subscription pattern of a
// consumer group (KIP-848), with key type 16.
//
// A key is its kType as an int16, followed by its fields in version 0. A value begins with its
// version. versioned.h reads and writes both.
#pragma once

#include "protocol/wire/codec.h"

namespace quokka {

struct ConsumerGroupRegularExpressionKey {
  static constexpr const char* kName = "ConsumerGroupRegularExpressionKey";
  static constexpr int16_t kType = 16;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = kNeverFlexible;
  std::string_view group_id;
  std::string_view regular_expression;
};

inline void fields(Codec& c, ConsumerGroupRegularExpressionKey& m) {
  c.field(m.group_id, "group_id");
  c.field(m.regular_expression, "regular_expression");
}

struct ConsumerGroupRegularExpressionValue {
  static constexpr const char* kName = "ConsumerGroupRegularExpressionValue";
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  Array<std::string_view> topics;
  int64_t version = 0;
  int64_t timestamp = 0;
};

inline void fields(Codec& c, ConsumerGroupRegularExpressionValue& m) {
  c.field(m.topics, "topics");
  c.field(m.version, "version");
  c.field(m.timestamp, "timestamp");
}

}  // namespace quokka
