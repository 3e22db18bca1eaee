// The controller's requests to brokers and their answers as bytes: LeaderAndIsr, UpdateMetadata and StopReplica in the
// versions that inter.broker.protocol.version chooses.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/events.h"
#include "coord/controller/peers.h"
#include "coord/controller/picture.h"
#include "protocol/base/check.h"
#include "protocol/messages/inter_broker_versions.h"
#include "protocol/wire/writer.h"

namespace quokka {

template <class Message>
ControlRequest control_request(const Message& message, int16_t version) {
  auto bytes = encode(message, version);
  QUOKKA_CHECK(bytes.ok(), bytes.error().message);
  ControlRequest request{static_cast<int16_t>(Message::kApiKey), version, {}, nullptr};
  request.head.reserve(bytes->size());
  for (const Encoded::Chunk& chunk : bytes->chunks()) request.head += text_of(chunk.bytes);
  return request;
}

struct AddressedRequest {
  BrokerId to;
  BrokerEpoch to_epoch;
  ControlRequest request;
};

// One request for each receiver; the receivers of a MetadataSend share all but some bytes. Leaders' addresses, for LeaderAndIsr, are those of
// `inter_broker_listener` in `picture`.
std::vector<AddressedRequest> control_requests(const Send& send, BrokerId controller, const TermStamp& term, const Picture& picture,
                                               const std::string& inter_broker_listener, const InterBrokerVersions& versions);

struct ControlAnswer {
  ErrorCode error = ErrorCode::NONE;
  ReplicaAnswers partitions;                // LeaderAndIsr and StopReplica
  ControllerEpoch newest_controller_epoch;  // UpdateMetadata that was refused with STALE_CONTROLLER_EPOCH
  int64_t brokers_digest = 0;               // UpdateMetadata; 0 if the response has none
  int64_t partitions_digest = 0;
};

inline constexpr int16_t kLeaderAndIsrKey = 4;
inline constexpr int16_t kStopReplicaKey = 5;
inline constexpr int16_t kUpdateMetadataKey = 6;

// The answer to a request of control_requests. Partitions of topics that `picture` does not know are left out. UNKNOWN_SERVER_ERROR if the bytes are no
// such answer.
ControlAnswer parse_control_answer(int16_t api_key, const InterBrokerVersions& versions, Bytes body, const Picture& picture);

}  // namespace quokka
