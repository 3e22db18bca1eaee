// Kafka's meters of error codes and of deprecated API versions (ErrorsPerSec and
// DeprecatedRequestsPerSec of kafka.network:type=RequestMetrics).
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/metrics/registry.h"
#include "broker/net/connection_metrics.h"
#include "protocol/messages/api_table.h"
#include "protocol/wire/error_counts.h"

namespace quokka {

// Caches the registry's meters, so that a response without errors costs one atomic addition. Each
// lane owns one, and only its loop calls it.
class ResponseMeters {
 public:
  // Creates the series of the usual Produce and Fetch errors, so that increase() sees the first
  // one.
  explicit ResponseMeters(Registry& registry);

  // Counts every error code in a response, also NONE, as Kafka does.
  void on_response(int16_t api_key, const ErrorCounts& counts);
  // Counts the request if Kafka 4.0 has removed its version.
  void on_request(int16_t api_key, int16_t version, const ClientSoftware& software);

 private:
  Meter& error_meter(ApiKey api, ErrorCode code);

  Registry& registry_;
  std::vector<Meter*> successes_;  // by API key; nullptr until the first response
  std::map<std::pair<ApiKey, ErrorCode>, Meter*> errors_;
  std::map<std::tuple<ApiKey, int16_t, ClientSoftware>, Meter*> deprecated_;
};

}  // namespace quokka
