#include "coord/configs/group_entities.h"

#include <algorithm>
#include <utility>

#include "coord/session/ensure_path.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

void list_group_znodes(ZookeeperSession& session,
                       Function<void(Result<std::vector<std::string>>)> done) {
  const std::string path = znodes::config_path(name(znodes::ConfigType::groups));
  session.get_children(
      path, Watch::no,
      [path, done = std::move(done)](ZkOutcome outcome, std::vector<std::string> names,
                                     const ZnodeStat&) mutable {
        if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
          return done(zookeeper_error("list", path, outcome));
        done(std::move(names));
      });
}

}  // namespace

Result<znodes::ConfigEntity> entity_of_group(std::string_view group) {
  if (group.empty())
    return invalid_request("Group name must not be empty: the broker's configs are the defaults.");
  if (group.size() > kConfiguredGroupIdBytesMax)
    return invalid_request(
        fmt::format("The id of a group with configs may have {} bytes, but this one has {}.",
                    kConfiguredGroupIdBytesMax, group.size()));
  // ZooKeeper allows neither "." nor ".." as a name.
  std::string name = group == "." ? "%2E" : group == ".." ? "%2E%2E" : znodes::sanitize(group);
  return znodes::ConfigEntity{znodes::ConfigType::groups, std::move(name), std::nullopt};
}

std::optional<std::string> group_of_entity(const znodes::ConfigEntity& entity) {
  std::optional<std::string> group = znodes::desanitize(entity.entity);
  if (!group) return std::nullopt;
  const Result<znodes::ConfigEntity> canonical = entity_of_group(*group);
  if (!canonical || *canonical != entity) return std::nullopt;
  return group;
}

void list_configured_groups(ZookeeperSession& session,
                            Function<void(Result<std::vector<std::string>>)> done) {
  list_group_znodes(
      session, [done = std::move(done)](const Result<std::vector<std::string>>& names) mutable {
        if (!names) return done(names.error());
        std::vector<std::string> groups;
        for (const std::string& name : *names)
          if (auto group = group_of_entity({znodes::ConfigType::groups, name, std::nullopt}))
            groups.push_back(*std::move(group));
        done(std::move(groups));
      });
}

void check_room_for_group(ZookeeperSession& session, const znodes::ConfigEntity& entity,
                          Function<void(Status)> done) {
  auto check = [wanted = entity.entity,
                done = std::move(done)](const Result<std::vector<std::string>>& names) mutable {
    if (!names) return done(names.error());
    if (std::ranges::contains(*names, wanted)) return done({});
    size_t bytes = wanted.size();
    for (const std::string& name : *names) bytes += name.size();
    if (names->size() < kConfiguredGroupsMax && bytes <= kConfiguredGroupNamesBytesMax)
      return done({});
    done(Error{ErrorCode::POLICY_VIOLATION,
               fmt::format("No further group can have configs: the limits are {} groups and {} "
                           "bytes of group ids. Delete the configs of groups that are not in use.",
                           kConfiguredGroupsMax, kConfiguredGroupNamesBytesMax)});
  };
  list_group_znodes(session, std::move(check));
}

}  // namespace quokka
