// IncrementalAlterConfigs (key 44), versions 0-1: changes individual configs of topics, of groups,
// of this broker or of all brokers (name ""), and this broker's log levels. An operation sets or
// deletes a config, or appends to or subtracts from a list (KIP-339).
//
// Errors are reported per resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION
// and, as in Kafka, UNKNOWN_SERVER_ERROR for an unknown operation.
#include <utility>
#include <vector>

#include "broker/control/config_alteration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/session/paced_session.h"
#include "protocol/messages/incremental_alter_configs.h"

namespace quokka {

namespace incremental_alter_configs {
namespace {

void handle(CallPtr call, Decoded<IncrementalAlterConfigsRequest> decoded,
            const Configuration& configuration, const BrokerIdentity& identity, ViewHolder& view,
            Loop& coordination, PacedSession& session, const Kafka4Features& kafka4,
            const TieringGate& tiering, ConfigStore& store, const Access& access) {
  std::vector<ConfigAlteration> wanted;
  for (const auto& resource : decoded.request.resources) {
    ConfigAlteration& alteration = wanted.emplace_back(ConfigAlteration{
        resource.resource_type, std::string(resource.resource_name), {}, {}, false});
    for (const auto& config : resource.configs) {
      const auto operation = static_cast<SettingChange::Operation>(config.config_operation);
      if (!config.value && operation != SettingChange::Operation::remove)
        alteration.keys_without_value.emplace_back(config.name);
      alteration.changes.push_back(
          {std::string(config.name), operation, std::string(config.value.value_or(""))});
    }
  }
  alter_configs_and_reply<IncrementalAlterConfigsResponse>(
      std::move(call), std::move(decoded), std::move(wanted), access,
      {configuration, identity, view, coordination, session, kafka4, tiering, store});
}

}  // namespace
}  // namespace incremental_alter_configs

void handle_incremental_alter_configs(Services& services, CallPtr call) {
  run_handler(&incremental_alter_configs::handle, services, std::move(call));
}

}  // namespace quokka
