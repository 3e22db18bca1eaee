#include "broker/net/response_meters.h"

#include <string>

namespace quokka {
namespace {

constexpr char kResponseFamily[] = "kafka_network_RequestMetrics";

constexpr ErrorCode kUsualErrorsOfBoth[] = {ErrorCode::NONE,
                                            ErrorCode::UNKNOWN_SERVER_ERROR,
                                            ErrorCode::CORRUPT_MESSAGE,
                                            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                                            ErrorCode::NOT_LEADER_OR_FOLLOWER,
                                            ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                                            ErrorCode::KAFKA_STORAGE_ERROR};
constexpr ErrorCode kUsualProduceErrors[] = {ErrorCode::REQUEST_TIMED_OUT,
                                             ErrorCode::MESSAGE_TOO_LARGE,
                                             ErrorCode::NOT_ENOUGH_REPLICAS,
                                             ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                                             ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER,
                                             ErrorCode::INVALID_RECORD};
constexpr ErrorCode kUsualFetchErrors[] = {ErrorCode::OFFSET_OUT_OF_RANGE,
                                           ErrorCode::FENCED_LEADER_EPOCH};

// The versions below the result are deprecated in Kafka 3.9.1 (KIP-896).
int16_t first_current_version(ApiKey api) {
  switch (api) {
    case ApiKey::FETCH:
      return 4;
    case ApiKey::PRODUCE:
      return 3;
    case ApiKey::OFFSET_COMMIT:
    case ApiKey::JOIN_GROUP:
    case ApiKey::CREATE_TOPICS:
    case ApiKey::OFFSET_FOR_LEADER_EPOCH:
      return 2;
    case ApiKey::LIST_OFFSETS:
    case ApiKey::OFFSET_FETCH:
    case ApiKey::DELETE_TOPICS:
    case ApiKey::DESCRIBE_ACLS:
    case ApiKey::CREATE_ACLS:
    case ApiKey::DELETE_ACLS:
    case ApiKey::DESCRIBE_CONFIGS:
    case ApiKey::ALTER_REPLICA_LOG_DIRS:
    case ApiKey::DESCRIBE_LOG_DIRS:
    case ApiKey::CREATE_DELEGATION_TOKEN:
    case ApiKey::RENEW_DELEGATION_TOKEN:
    case ApiKey::EXPIRE_DELEGATION_TOKEN:
    case ApiKey::DESCRIBE_DELEGATION_TOKEN:
      return 1;
    default:
      return 0;
  }
}

}  // namespace

ResponseMeters::ResponseMeters(Registry& registry) : registry_(registry) {
  for (const ErrorCode code : kUsualErrorsOfBoth) {
    error_meter(ApiKey::PRODUCE, code);
    error_meter(ApiKey::FETCH, code);
  }
  for (const ErrorCode code : kUsualProduceErrors) error_meter(ApiKey::PRODUCE, code);
  for (const ErrorCode code : kUsualFetchErrors) error_meter(ApiKey::FETCH, code);
}

Meter& ResponseMeters::error_meter(ApiKey api, ErrorCode code) {
  Meter*& meter = errors_[{api, code}];
  if (meter == nullptr)
    meter =
        &registry_.meter(kResponseFamily, "ErrorsPerSec",
                         {{"request", std::string(name(api))}, {"error", std::string(name(code))}});
  return *meter;
}

void ResponseMeters::on_response(int16_t api_key, const ErrorCounts& counts) {
  if (api_key < 0 || api_key >= kFirstPrivateApiKey) return;
  const auto api = static_cast<ApiKey>(api_key);
  for (const ErrorCounts::Entry& each : counts.errors) error_meter(api, each.code).mark(each.count);
  if (counts.none == 0) return;
  const auto index = static_cast<size_t>(api_key);
  if (index >= successes_.size()) successes_.resize(index + 1);
  if (successes_[index] == nullptr) successes_[index] = &error_meter(api, ErrorCode::NONE);
  successes_[index]->mark(counts.none);
}

void ResponseMeters::on_request(int16_t api_key, int16_t version, const ClientSoftware& software) {
  const auto api = static_cast<ApiKey>(api_key);
  if (version < 0 || version >= first_current_version(api)) return;
  std::tuple key{api, version, software};
  if (deprecated_.size() >= ClientSoftware::kDistinctMax && !deprecated_.contains(key))
    std::get<ClientSoftware>(key) = ClientSoftware::other();
  Meter*& meter = deprecated_[key];
  if (meter == nullptr) {
    Labels labels{{"request", std::string(name(api))}, {"version", std::to_string(version)}};
    for (auto& label : std::get<ClientSoftware>(key).labels()) labels.push_back(std::move(label));
    meter = &registry_.meter(kResponseFamily, "DeprecatedRequestsPerSec", labels);
  }
  meter->mark();
}

}  // namespace quokka
