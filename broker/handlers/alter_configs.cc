// AlterConfigs (key 33), versions 0-2: replaces the configs of topics, of groups, of this broker,
// or of all brokers (name ""). Every config that the request does not name reverts to its default,
// which is why Kafka added IncrementalAlterConfigs.
//
// Errors are reported per resource: INVALID_CONFIG, INVALID_REQUEST (also for a resource that is
// named twice, where Kafka never responds) and UNKNOWN_TOPIC_OR_PARTITION. Version 2 is flexible.
#include <utility>
#include <vector>

#include "broker/control/config_alteration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/session/paced_session.h"
#include "protocol/messages/alter_configs.h"

namespace quokka {

namespace alter_configs {
namespace {

void handle(CallPtr call, Decoded<AlterConfigsRequest> decoded, const Configuration& configuration,
            const BrokerIdentity& identity, ViewHolder& view, Loop& coordination,
            PacedSession& session, const Kafka4Features& kafka4, const TieringGate& tiering,
            ConfigStore& store, const Access& access) {
  std::vector<ConfigAlteration> wanted;
  for (const auto& resource : decoded.request.resources) {
    ConfigAlteration& alteration = wanted.emplace_back(ConfigAlteration{
        resource.resource_type, std::string(resource.resource_name), {}, {}, true});
    for (const auto& config : resource.configs) {
      if (!config.value) alteration.keys_without_value.emplace_back(config.name);
      alteration.changes.push_back({std::string(config.name), SettingChange::Operation::set,
                                    std::string(config.value.value_or(""))});
    }
  }
  alter_configs_and_reply<AlterConfigsResponse>(
      std::move(call), std::move(decoded), std::move(wanted), access,
      {configuration, identity, view, coordination, session, kafka4, tiering, store});
}

}  // namespace
}  // namespace alter_configs

void handle_alter_configs(Services& services, CallPtr call) {
  run_handler(&alter_configs::handle, services, std::move(call));
}

}  // namespace quokka
