// Names of inter.broker.protocol.version: which exist, and which this broker can speak.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/messages/inter_broker_versions.h"

namespace quokka {

// "3.9" -> "3.9-IV0": a release's name stands for its highest version. nullopt if there is no such version.
std::optional<std::string_view> full_protocol_version(std::string_view name);

// Quokka writes the stored formats of this version and of all later ones.
inline constexpr std::string_view kOldestProtocolVersion = "2.1-IV1";
// Quokka shares a cluster with Kafka brokers from this version on. Older ones have no topic ids,
// and before 2.7 their leaders write the ISR into ZooKeeper themselves.
inline constexpr std::string_view kOldestLiveProtocolVersion = "2.8-IV1";
inline constexpr std::string_view kNewestProtocolVersion = "3.9-IV0";

// These functions take full names.
bool is_served_protocol_version(std::string_view full_name);
bool is_protocol_version_at_least(std::string_view full_name, std::string_view other);
// Coordinators before Kafka 3.4.1 fail to load a partition with records of the consumer protocol.
bool may_store_consumer_groups(std::string_view full_name);

// Returns what a broker of that release sends. Below kOldestLiveProtocolVersion all brokers are
// Quokka's, and they send the requests of that version.
InterBrokerVersions inter_broker_versions(std::string_view full_name);

}  // namespace quokka
