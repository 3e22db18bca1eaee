// ListConfigResources (key 74), versions 0-1: lists the resources that DescribeConfigs can
// describe.
//
// Version 0 lists only client metrics subscriptions, of which there are none. Version 1 lists the
// requested types, or all types: topics, live brokers, their loggers, and the groups that have
// configs (KIP-1142). An unknown type is UNSUPPORTED_VERSION, as in Kafka.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/control/config_alteration.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "coord/configs/group_entities.h"
#include "coord/session/paced_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/messages/list_config_resources.h"

namespace quokka {

namespace list_config_resources {
namespace {

using Types = std::set<ConfigResource>;

void respond(CallPtr call, const Types& types, const ClusterView& view,
             const std::vector<std::string>& groups) {
  std::vector<std::string> brokers;
  for (const BrokerView& broker : view.brokers())
    brokers.push_back(std::to_string(broker.id.value));
  std::vector<ListConfigResourcesResponse::ConfigResource> resources;
  const auto add = [&](ConfigResource type, std::string_view name) {
    if (types.contains(type)) resources.push_back({name, static_cast<int8_t>(type)});
  };
  for (const std::string& group : groups) add(ConfigResource::group, group);
  for (const std::string& broker : brokers) add(ConfigResource::broker_logger, broker);
  for (const std::string& broker : brokers) add(ConfigResource::broker, broker);
  view.for_each_topic([&](const TopicView& topic) { add(ConfigResource::topic, topic.name); });
  ListConfigResourcesResponse response;
  response.config_resources = resources;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ListConfigResourcesRequest> decoded, ViewHolder& view,
            Loop& coordination, PacedSession& session, Pool& pool) {
  using enum ConfigResource;
  const Types known = {topic, broker, broker_logger, client_metrics, group};
  Types types;
  for (const int8_t type : decoded.request.resource_types)
    types.insert(static_cast<ConfigResource>(type));
  if (!std::ranges::includes(known, types))
    return refuse<ListConfigResourcesResponse>(std::move(call), ErrorCode::UNSUPPORTED_VERSION);
  if (types.empty() && call->version() >= 1) types = known;
  if (!types.contains(group)) return respond(std::move(call), types, *view.get(), {});
  Call& listing = *call;
  // The groups come from ZooKeeper, so that a change through any broker is seen immediately.
  auto on_listed = [call = std::move(call), types, &view,
                    &pool](Result<std::vector<std::string>> groups) mutable {
    if (!groups) return refuse<ListConfigResourcesResponse>(std::move(call), groups.code());
    pool.run([call = std::move(call), types, &view, groups = *std::move(groups)]() mutable {
      respond(std::move(call), types, *view.get(), groups);
    });
  };
  auto list = [&session, on_listed = std::move(on_listed)]() mutable {
    list_configured_groups(session, std::move(on_listed));
  };
  list_from_zookeeper(listing, coordination, std::move(list));
}

}  // namespace
}  // namespace list_config_resources

void handle_list_config_resources(Services& services, CallPtr call) {
  run_handler(&list_config_resources::handle, services, std::move(call),
              &deny<ListConfigResourcesResponse>);
}

}  // namespace quokka
