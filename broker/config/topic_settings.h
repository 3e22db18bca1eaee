// Topic-level settings: checking overrides, and computing what is in force from overrides, broker settings and defaults.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/config/broker_config.h"
#include "broker/log/log_config.h"
#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

class Kafka4Gate;

// INVALID_CONFIG with Kafka's sentence unless every name is known, every value valid, and they fit together and with the broker's settings.
Status check_topic_overrides(const Properties& overrides, const ConfigSources& broker);
// Returns INVALID_CONFIG if `overrides` adds a key that needs the features of Kafka 4. Call it while
// they are not offered: Kafka 3.9 rejects every later change of a topic that has such a key.
Status check_no_kafka4_topic_keys(const Properties& overrides, const Properties& before,
                                  const Kafka4Gate* gate);

// Rejects a change from the overrides `before` that Kafka at the cluster's protocol version could not handle after a roll back. It would reject
// every later change of a topic with an unknown key, and would not start with an unknown message.format.version. The overrides are valid.
Status check_new_topic_keys(const Properties& overrides, const Properties& before, const ConfigSources& broker);

// The value of every topic key that is in force on this broker.
Properties effective_topic_settings(const Properties& overrides, const ConfigSources& broker);

// The same, typed. The overrides come from ZooKeeper: a value there that is not valid is left out, so that what another broker wrote
// cannot stop this one; its key and the reason are added to `ignored` if that is not null.
LogConfig topic_log_config(const Properties& overrides, const ConfigSources& broker, std::vector<std::string>* ignored = nullptr);

// For settings that cannot be read, while weaker ones might count without them: nothing is deleted, and acks=all needs every replica.
Properties cautious_topic_settings();
// Returns the value that applies while the stored value of this topic key is invalid, if the default could delete records that it was meant to keep.
std::optional<std::string> substitute_for_invalid(std::string_view name);

}  // namespace quokka
