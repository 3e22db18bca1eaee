// PrepareLeaderChange (key 20001), version 0, flexible from 0. Kafka does not have it.
//
// The controller sends it to a live leader before it elects another one. The response says that the
// followers have every record that the leader has acknowledged, or that the time for that is over.
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct PrepareLeaderChangeRequest {
  static constexpr const char* kName = "PrepareLeaderChangeRequest";
  static constexpr ApiKey kApiKey = ApiKey::PREPARE_LEADER_CHANGE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct Topic {
    std::string_view name;
    Array<PartitionIndex> partitions;
  };
  Array<Topic> topics;
};

inline void fields(Codec& c, PrepareLeaderChangeRequest::Topic& m) {
  c.field(m.name, "name");
  c.field(m.partitions, "partitions");
}
inline void fields(Codec& c, PrepareLeaderChangeRequest& m) { c.field(m.topics, "topics"); }

struct PrepareLeaderChangeResponse {
  static constexpr const char* kName = "PrepareLeaderChangeResponse";
  static constexpr ApiKey kApiKey = ApiKey::PREPARE_LEADER_CHANGE;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  ErrorCode error_code = ErrorCode::NONE;  // REQUEST_TIMED_OUT if a follower is still behind
};

inline void fields(Codec& c, PrepareLeaderChangeResponse& m) {
  c.field(m.error_code, "error_code");
}

}  // namespace quokka
