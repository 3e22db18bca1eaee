// Where the configs of groups are stored in ZooKeeper.
//
// /config/groups/<group> has the format of the other config znodes. Its changes are announced below
// kGroupConfigChanges, because Kafka 3.9 throws an exception on a notification in /config/changes
// whose entity type it does not know.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/config.h"

namespace quokka {

inline constexpr std::string_view kGroupConfigChanges = "/config/group_changes";

// The list of all groups with configs must fit into one ZooKeeper response of 1 MB.
inline constexpr size_t kConfiguredGroupIdBytesMax = 1'000;
inline constexpr size_t kConfiguredGroupsMax = 10'000;
inline constexpr size_t kConfiguredGroupNamesBytesMax = 500'000;

// Returns INVALID_REQUEST if the id is empty or too long. It may contain any bytes.
Result<znodes::ConfigEntity> entity_of_group(std::string_view group);
// Returns nullopt unless entity_of_group() yields this entity.
std::optional<std::string> group_of_entity(const znodes::ConfigEntity& entity);

// Reports the ids of the groups that have configs. `done` runs on the session's loop.
void list_configured_groups(ZookeeperSession& session,
                            Function<void(Result<std::vector<std::string>>)> done);
// Reports POLICY_VIOLATION if the group has no configs yet and the limits allow no further group.
void check_room_for_group(ZookeeperSession& session, const znodes::ConfigEntity& entity,
                          Function<void(Status)> done);

}  // namespace quokka
