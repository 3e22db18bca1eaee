// Finds configs and replication factors that are risky, alone or in combination. PURE.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coord/causes/problem.h"

namespace quokka {

struct TopicSafety {
  std::string topic;
  size_t replicas = 0;  // the lowest replica count of any partition
  int32_t min_insync_replicas = 1;
  bool has_unclean_elections = false;  // unclean.leader.election.enable
  bool keeps_all_records = true;       // it has neither compaction nor a retention limit
};
// Returns one problem for each kind of risk, naming the affected topics. The lack of replication is
// not reported for a cluster with a single broker.
Problems risks_of_topics(const std::vector<TopicSafety>& topics, size_t brokers);

// The effective configs of each broker. Unknown values are omitted.
using BrokerSettings = std::map<BrokerId, std::map<std::string, std::string>>;
Problems risks_of_settings(const BrokerSettings& brokers, bool has_offsets_topic);
// Compares the number of open file descriptors of a broker's process with its limit.
std::optional<Problem> risk_of_descriptors(BrokerId broker, int64_t open, int64_t allowed);
// Returns true if a Quokka broker with these configs has an authorizer and an HTTP port without a
// password. Only the presence of the password matters, not its value.
bool has_open_http_port(const std::map<std::string, std::string>& settings);
Problem risk_of_open_http_port(const std::vector<BrokerId>& brokers);
Problem risk_of_development_build(const std::vector<BrokerId>& brokers);
// Returns true if a broker with these configs shows records without any password, and either other
// machines can connect to its HTTP port, or it does not check Host headers.
bool has_exposed_records(const std::map<std::string, std::string>& settings);
Problem risk_of_exposed_records(const std::vector<BrokerId>& brokers);
// The config keys that risks_of_settings() and has_open_http_port() read.
const std::vector<std::string>& settings_with_risks();

}  // namespace quokka
