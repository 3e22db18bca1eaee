// Settings and numbers of replicas that are risky, alone or together. PURE.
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
  size_t replicas = 0;  // of the partition with the fewest
  int32_t min_insync_replicas = 1;
  bool has_unclean_elections = false;  // unclean.leader.election.enable
};
// One problem for each kind of risk; it names the topics. With one broker nothing can be
// replicated, which is no risk to tell of.
Problems risks_of_topics(const std::vector<TopicSafety>& topics, size_t brokers);

// Effective settings by broker. Those that are not known are left out.
using BrokerSettings = std::map<BrokerId, std::map<std::string, std::string>>;
Problems risks_of_settings(const BrokerSettings& brokers, bool has_offsets_topic);
// File descriptors of a broker's process: those that are open, and the limit.
std::optional<Problem> risk_of_descriptors(BrokerId broker, int64_t open, int64_t allowed);
// True if a Quokka broker with these settings has an authorizer, and an HTTP port without a
// password. A password that is set has any value here.
bool has_open_http_port(const std::map<std::string, std::string>& settings);
Problem risk_of_open_http_port(const std::vector<BrokerId>& brokers);
// The settings that risks_of_settings() and has_open_http_port() look at.
const std::vector<std::string>& settings_with_risks();

}  // namespace quokka
