// What client libraries do after a timeout or an error, by the name that they give in ApiVersions.
// Call these functions on the connection's loop.
#pragma once

#include <charconv>
#include <string_view>

#include "broker/request/call.h"
#include "protocol/base/sender.h"
#include "protocol/messages/api_table.h"

namespace quokka {

inline ClientLibrary library_of(const Peer& peer) {
  const std::string_view name = peer.software_name;
  if (name == "apache-kafka-java") return ClientLibrary::java;
  if (name == "kgo") return ClientLibrary::franz_go;
  const bool is_binding = name.starts_with("confluent-kafka") || name.contains("rdkafka");
  return is_binding ? ClientLibrary::librdkafka : ClientLibrary::other;
}

// Returns 0 if the version is unknown. Most bindings report "<their own>-librdkafka-<version>".
inline int librdkafka_major_version(const Peer& peer) {
  constexpr std::string_view kPrefix = "rdkafka-";
  const std::string_view name = peer.software_name;
  std::string_view version = peer.software_version;
  if (const size_t at = version.rfind(kPrefix); at != std::string_view::npos)
    version.remove_prefix(at + kPrefix.size());
  else if (name != "librdkafka" && name != "confluent-kafka-go" && name != "confluent-kafka-dotnet")
    return 0;
  int major = 0;
  std::from_chars(version.data(), version.data() + version.size(), major);
  return major;
}

// librdkafka's admin client does not repeat a request, but reports the error to the application.
inline bool repeats_admin_requests(const Peer& peer) {
  const ClientLibrary library = library_of(peer);
  return library == ClientLibrary::java || library == ClientLibrary::franz_go ||
         peer.software_name == "quokka-tools";
}

inline bool is_repeated_admin_request(ApiKey api, const Peer& peer) {
  switch (api) {
    case ApiKey::CREATE_TOPICS:
    case ApiKey::DELETE_TOPICS:
    case ApiKey::CREATE_PARTITIONS:
    case ApiKey::DELETE_RECORDS:
    case ApiKey::CREATE_ACLS:
    case ApiKey::DELETE_ACLS:
    case ApiKey::ALTER_CONFIGS:
    case ApiKey::INCREMENTAL_ALTER_CONFIGS:
    case ApiKey::ALTER_CLIENT_QUOTAS:
    case ApiKey::ALTER_USER_SCRAM_CREDENTIALS:
    case ApiKey::ALTER_REPLICA_LOG_DIRS:
    case ApiKey::ALTER_PARTITION_REASSIGNMENTS:
    case ApiKey::ELECT_LEADERS:
    case ApiKey::DELETE_GROUPS:
    case ApiKey::OFFSET_DELETE:
    case ApiKey::ALTER_SHARE_GROUP_OFFSETS:
    case ApiKey::DELETE_SHARE_GROUP_OFFSETS:
    case ApiKey::RENEW_DELEGATION_TOKEN:
    case ApiKey::EXPIRE_DELEGATION_TOKEN:
      return repeats_admin_requests(peer);
    default:
      return false;
  }
}

// Describes the sender of a producer's request. KafkaJS sends Produce in version 7, and the other
// requests in version 1, which it does not retry. It keeps its connection after a timeout.
inline Sender sender_of(Call& call) {
  const Peer& peer = call.peer();
  const bool is_produce = static_cast<ApiKey>(call.api_key()) == ApiKey::PRODUCE;
  const bool may_be_kafkajs = peer.software_name.empty() &&
                              call.version() == (is_produce ? 7 : 1) &&
                              call.client_id() != "sarama";
  return {.connected_at = peer.connected_at,
          .retries = is_produce || !may_be_kafkajs,
          .library = library_of(peer),
          .may_be_kafkajs = may_be_kafkajs,
          .aborted_at = peer.aborted_at,
          .may_be_aiokafka = peer.sent_api_versions_0,
          .is_librdkafka_2 = librdkafka_major_version(peer) >= 2};
}

}  // namespace quokka
