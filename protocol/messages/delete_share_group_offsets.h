// DeleteShareGroupOffsets (key 92), version 0, flexible from 0.
//
// It deletes the state that an empty share group has for topics (KIP-932).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DeleteShareGroupOffsetsRequest {
  static constexpr const char* kName = "DeleteShareGroupOffsetsRequest";
  static constexpr ApiKey kApiKey = ApiKey::DELETE_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct DeleteShareGroupOffsetsRequestTopic {
    std::string_view topic_name;
  };
  std::string_view group_id;
  Array<DeleteShareGroupOffsetsRequestTopic> topics;
};

inline void fields(Codec& c,
                   DeleteShareGroupOffsetsRequest::DeleteShareGroupOffsetsRequestTopic& m) {
  c.field(m.topic_name, "topic_name");
}
inline void fields(Codec& c, DeleteShareGroupOffsetsRequest& m) {
  c.field(m.group_id, "group_id");
  c.field(m.topics, "topics");
}

struct DeleteShareGroupOffsetsResponse {
  static constexpr const char* kName = "DeleteShareGroupOffsetsResponse";
  static constexpr ApiKey kApiKey = ApiKey::DELETE_SHARE_GROUP_OFFSETS;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  struct DeleteShareGroupOffsetsResponseTopic {
    std::string_view topic_name;
    Uuid topic_id;
    ErrorCode error_code = ErrorCode::NONE;
    std::optional<std::string_view> error_message;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message;
  Array<DeleteShareGroupOffsetsResponseTopic> responses;
};

inline void fields(Codec& c,
                   DeleteShareGroupOffsetsResponse::DeleteShareGroupOffsetsResponseTopic& m) {
  c.field(m.topic_name, "topic_name");
  c.field(m.topic_id, "topic_id");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
}
inline void fields(Codec& c, DeleteShareGroupOffsetsResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.responses, "responses");
}

}  // namespace quokka
