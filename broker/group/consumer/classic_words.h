// The subscriptions and assignments inside JoinGroup and SyncGroup, in the format of Kafka's consumers. The coordinator needs them where classic
// members are in a group of the consumer protocol, or a group changes its protocol (KIP-848). PURE.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/group/consumer/consumer_values.h"

namespace quokka {

struct ClassicSubscription {
  std::set<std::string> topics;
  AssignedPartitions owned;  // of topics that exist
  std::optional<std::string> rack_id;
};

// nullopt if the bytes are no subscription.
std::optional<ClassicSubscription> read_classic_subscription(std::string_view bytes, const GroupTopics& topics);
// Only partitions of topics that exist. No bytes mean no partitions: the member has no assignment yet. nullopt if the bytes are no assignment.
std::optional<AssignedPartitions> read_classic_assignment(std::string_view bytes, const GroupTopics& topics);
bool classic_assignment_has_user_data(std::string_view bytes);
// Writes an assignment in the version of the member's subscription. Topics that are not in `topics` are left out.
std::string write_classic_assignment(const AssignedPartitions& assigned, const SubscribedTopics& topics, std::string_view subscription);

}  // namespace quokka
