// ListConfigResources (key 74), versions 0-1, flexible from 0.
//
// Version 0 lists only client metrics subscriptions. Version 1 lists the resources of the requested
// types (KIP-1142).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct ListConfigResourcesRequest {
  static constexpr const char* kName = "ListConfigResourcesRequest";
  static constexpr ApiKey kApiKey = ApiKey::LIST_CONFIG_RESOURCES;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  Array<int8_t> resource_types;
};

inline void fields(Codec& c, ListConfigResourcesRequest& m) {
  c.field(m.resource_types, "resource_types", since(1));
}

struct ListConfigResourcesResponse {
  static constexpr const char* kName = "ListConfigResourcesResponse";
  static constexpr ApiKey kApiKey = ApiKey::LIST_CONFIG_RESOURCES;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  struct ConfigResource {
    std::string_view resource_name;
    int8_t resource_type = 16;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  Array<ConfigResource> config_resources;
};

inline void fields(Codec& c, ListConfigResourcesResponse::ConfigResource& m) {
  c.field(m.resource_name, "resource_name");
  c.field(m.resource_type, "resource_type", since(1).or_dropped());
}
inline void fields(Codec& c, ListConfigResourcesResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.config_resources, "config_resources");
}

}  // namespace quokka
