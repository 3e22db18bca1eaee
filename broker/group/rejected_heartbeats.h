// librdkafka discards the message of a heartbeat's error, so the broker's log has to show it.
#pragma once

#include <string_view>

#include "protocol/base/log.h"
#include "protocol/base/result.h"

namespace quokka {

// Logs the errors of ConsumerGroupHeartbeat and ShareGroupHeartbeat that need a change of the
// client or of the cluster. Clients recover from the others by themselves.
inline void log_rejected_heartbeat(std::string_view group, std::string_view client_id,
                                   std::string_view client_host, const Error& error) {
  switch (error.code) {
    case ErrorCode::INVALID_REQUEST:
    case ErrorCode::INVALID_REGULAR_EXPRESSION:
    case ErrorCode::UNSUPPORTED_VERSION:
    case ErrorCode::UNSUPPORTED_ASSIGNOR:
    case ErrorCode::UNRELEASED_INSTANCE_ID:
    case ErrorCode::GROUP_ID_NOT_FOUND:
    case ErrorCode::GROUP_MAX_SIZE_REACHED:
      return log_warn_every_for(name(error.code), Duration::seconds(10),
                                "Rejected a heartbeat of client {} at {} for group {} with {}: {}",
                                client_id.substr(0, 200), client_host, group.substr(0, 200),
                                error.code, error.message.substr(0, 1000));
    default:
      return;
  }
}

}  // namespace quokka
