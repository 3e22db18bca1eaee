// The classes among which an event loop divides its time.
#pragma once

#include <cstddef>
#include <cstdint>

#include "protocol/messages/api_table.h"

namespace quokka {

// In the order of their precedence.
enum class WorkClass : uint8_t {
  broker,     // heartbeats, control requests and replication
  records,    // produce and fetch requests, and the groups and transactions that they need
  admin,      // metadata, listings and all other requests
  handshake,  // accepting and authenticating new connections
};
inline constexpr size_t kWorkClasses = 4;

// Never returns `broker`, because an API key does not prove who has sent the request.
constexpr WorkClass work_class_of(ApiKey api) {
  switch (api) {
    case ApiKey::API_VERSIONS:
    case ApiKey::SASL_HANDSHAKE:
    case ApiKey::SASL_AUTHENTICATE:
      return WorkClass::handshake;
    case ApiKey::PRODUCE:
    case ApiKey::FETCH:
    case ApiKey::SHARE_FETCH:
    case ApiKey::SHARE_ACKNOWLEDGE:
    case ApiKey::OFFSET_COMMIT:
    case ApiKey::JOIN_GROUP:
    case ApiKey::SYNC_GROUP:
    case ApiKey::HEARTBEAT:
    case ApiKey::CONSUMER_GROUP_HEARTBEAT:
    case ApiKey::SHARE_GROUP_HEARTBEAT:
    case ApiKey::ADD_PARTITIONS_TO_TXN:
    case ApiKey::ADD_OFFSETS_TO_TXN:
    case ApiKey::TXN_OFFSET_COMMIT:
    case ApiKey::END_TXN:
    // The first request of a broker's connection must not wait behind listings either.
    case ApiKey::LEADER_AND_ISR:
    case ApiKey::STOP_REPLICA:
    case ApiKey::UPDATE_METADATA:
    case ApiKey::CONTROLLED_SHUTDOWN:
    case ApiKey::OFFSET_FOR_LEADER_EPOCH:
    case ApiKey::WRITE_TXN_MARKERS:
    case ApiKey::ALTER_PARTITION:
    case ApiKey::ALLOCATE_PRODUCER_IDS:
    case ApiKey::READ_SHARE_GROUP_STATE:
    case ApiKey::WRITE_SHARE_GROUP_STATE:
    case ApiKey::PEER_HEARTBEAT:
    case ApiKey::PREPARE_LEADER_CHANGE:
      return WorkClass::records;
    default:
      return WorkClass::admin;
  }
}

}  // namespace quokka
