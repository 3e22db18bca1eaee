// Writes of /config, as the broker that handles a request does them. A check of /controller in the same transaction refuses the
// write when the cluster has moved to a KRaft controller meanwhile.
//
// `done` runs on the session's loop. STALE_CONTROLLER_EPOCH: there is no controller, or it has just changed; the client tries again.
#pragma once

#include <optional>

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/config.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

// What a change makes of the configuration that is there. `now` is an error if the znode cannot be parsed. An error refuses the change.
using ConfigEdit = Function<Result<znodes::ConfigMap>(const Result<znodes::ConfigMap>& now)>;

// Whether to write while there is no controller. Brokers refuse that; tools are allowed to, because they write before the first broker runs.
enum class NoController { refused, allowed };

struct ConfigChangeOptions {
  NoController no_controller = NoController::refused;
  // Set it for a topic, so that update_for_topic() writes the change. With a zero id, it protects the topic that it finds first.
  std::optional<TopicId> topic_id{};
};

// Changes a configuration and notifies all brokers. `edit` is called again if somebody else wrote in between, so that neither change is lost. With
// `check_only` nothing is written. Users, clients, ips and groups left without configuration are removed, with the parents that they leave empty; topics and
// brokers stay with an empty one.
void change_config(ZookeeperSession& session, const znodes::ConfigEntity& entity, ConfigEdit edit, bool check_only, Function<void(Status)> done,
                   const ConfigChangeOptions& options = {});

}  // namespace quokka
