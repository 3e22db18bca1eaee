// The rules for the topic configs of tiered storage. Errors are INVALID_CONFIG, and have Kafka's
// message if Kafka has the rule. `overrides` are the configs that are set for a topic.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "broker/config/broker_config.h"

namespace quokka {

inline constexpr const char* kRecallKey = "quokka.remote.recall";

// The overrides of the topics that have remote.storage.enable=true, by topic.
using TieredTopics = std::map<std::string, Properties>;

// Returns remote.log.storage.system.enable.
bool has_tiering(const ConfigSources& broker);
bool is_tiered(const Properties& overrides);

// `settings` has the effective value of every topic key.
Status check_tiering_settings(const Properties& settings, const ConfigSources& broker);
// `before` is empty for a new topic.
Status check_tiering_change(std::string_view topic, const Properties& overrides,
                            const Properties& before, const ConfigSources& broker);
// Fails if one of the topics would inherit compaction from the broker.
Status check_inherited_cleanup(const TieredTopics& topics, const ConfigSources& broker);

}  // namespace quokka
