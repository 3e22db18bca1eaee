// Reads the current value of a broker config with a DescribeConfigs request.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

struct DescribedConfig {
  // These are values of the ConfigSource in a DescribeConfigs response.
  static constexpr int8_t kDynamicBroker = 2, kDynamicDefault = 3;

  std::string value;
  int8_t source = 0;

  bool operator==(const DescribedConfig&) const = default;
};

std::ostream& operator<<(std::ostream& out, const DescribedConfig& described);

// The value is the error message if the request fails, and "not described" if the key is missing.
DescribedConfig describe_config(const LocalCluster& cluster, int broker, std::string_view key);

}  // namespace quokka
