#include "tools/commands/zookeeper_configs.h"

#include <algorithm>
#include <iostream>
#include <optional>

#include "coord/configs/config_writer.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/security/scram.h"
#include "tools/cli/spelling.h"
#include "tools/cli/zookeeper_session.h"
#include "tools/commands/broker_passwords.h"
#include "tools/commands/new_credential.h"

namespace quokka {
namespace {

using Configs = std::map<std::string, std::string>;

// An entity's name in ZooKeeper, and the name that is shown to the user.
struct Entity {
  znodes::ConfigEntity znode;
  std::string shown;
};

std::string shown(znodes::ConfigType type, const std::string& entity) {
  const std::string kind =
      type == znodes::ConfigType::users ? "user-principal" : std::string(name(type));
  if (entity == znodes::kDefaultEntity) return "default " + kind;
  return kind + " '" + escape_controls(znodes::desanitize(entity).value_or(entity)) + "'";
}

Result<Entity> entity_of(const std::vector<ConfigEntity>& entities) {
  const ConfigEntity& first = entities.front();
  const std::optional<znodes::ConfigType> type = znodes::config_type(first.type);
  if (entities.size() > 1 ||
      (type != znodes::ConfigType::users && type != znodes::ConfigType::brokers))
    return invalid_request("--bootstrap-server option must be specified for " +
                           entities.back().type +
                           ". With --zookeeper there are the SCRAM credentials of users, and the "
                           "settings of brokers that do not run.");
  const std::string name = first.name->empty()                 ? std::string(znodes::kDefaultEntity)
                           : type == znodes::ConfigType::users ? znodes::sanitize(*first.name)
                                                               : *first.name;
  return Entity{{*type, name, std::nullopt}, shown(*type, name)};
}

class Zookeeper {
 public:
  explicit Zookeeper(ToolSession& session) : session_(session) {}

  // Returns an empty list if the znode does not exist.
  Result<std::vector<std::string>> children(const std::string& path) {
    std::optional<ZkOutcome> ended;
    std::vector<std::string> names;
    session_.session().get_children(
        path, Watch::no, [&](ZkOutcome outcome, std::vector<std::string> found, const ZnodeStat&) {
          ended = outcome;
          names = std::move(found);
        });
    if (const Status answered = wait_for(ended, "list", path); !answered) return answered.error();
    std::sort(names.begin(), names.end());
    return names;
  }

  Result<Configs> configs(const znodes::ConfigEntity& entity) {
    const std::string path = znodes::config_path(entity.path());
    std::optional<ZkOutcome> ended;
    ZnodeData data;
    session_.session().get(path, Watch::no,
                           [&](ZkOutcome outcome, ZnodeData found, const ZnodeStat&) {
                             ended = outcome;
                             data = std::move(found);
                           });
    if (const Status answered = wait_for(ended, "read", path); !answered) return answered.error();
    return data ? znodes::parse_config(path, *data) : Result<Configs>(Configs());
  }

  // A running broker must validate and apply config changes itself.
  Status check_not_running(const Entity& entity) {
    if (entity.znode.type != znodes::ConfigType::brokers) return {};
    const Result<std::vector<std::string>> running = children(std::string(znodes::kBrokerIds));
    if (!running) return running.error();
    const bool is_default = entity.znode.entity == znodes::kDefaultEntity;
    if (is_default ? running->empty()
                   : std::count(running->begin(), running->end(), entity.znode.entity) == 0)
      return {};
    return invalid_request("--bootstrap-server option must be specified: " +
                           (is_default ? std::to_string(running->size()) + " brokers are"
                                       : "broker " + entity.znode.entity + " is") +
                           " running. Broker configuration operations using ZooKeeper are only "
                           "supported if the affected broker(s) are not running.");
  }

  Status change(const Entity& entity, const Configs& added, const std::set<std::string>& removed) {
    std::optional<Status> changed;
    const auto edit = [&](const Result<Configs>& now) -> Result<Configs> {
      if (!now) return now.error();
      Configs wanted = *now;
      std::vector<std::string_view> present;
      for (const auto& [key, value] : *now) present.push_back(key);
      for (const std::string& key : removed)
        if (wanted.erase(key) == 0)
          return invalid_request("Invalid config(s): " + key + did_you_mean(key, present));
      for (const auto& [key, value] : added) wanted[key] = value;
      return wanted;
    };
    change_config(session_.session(), entity.znode, edit, false,
                  [&changed](Status status) { changed = std::move(status); },
                  {.no_controller = NoController::allowed});
    if (const Status answered = session_.wait([&changed] { return changed.has_value(); });
        !answered)
      return answered;
    return *changed;
  }

 private:
  Status wait_for(std::optional<ZkOutcome>& ended, const char* what, const std::string& path) {
    if (const Status answered = session_.wait([&ended] { return ended.has_value(); }); !answered)
      return answered;
    return *ended == ZkOutcome::ok || *ended == ZkOutcome::no_node
               ? Status()
               : zookeeper_error(what, path, *ended);
  }

  ToolSession& session_;
};

// Replaces the passwords of users with SCRAM credentials, and encrypts the passwords of brokers.
Result<Configs> stored(const Entity& entity, const Configs& added,
                       const std::set<std::string>& removed) {
  Configs stored = added;
  if (entity.znode.type == znodes::ConfigType::users) {
    for (const std::string& key : removed)
      if (!mechanism_number(key))
        return invalid_request(key +
                               ": with --zookeeper only SCRAM credentials of users can be changed. "
                               "Use --bootstrap-server for quotas.");
    for (auto& [key, value] : stored) {
      if (!mechanism_number(key))
        return invalid_request(key +
                               ": with --zookeeper only SCRAM credentials of users can be changed. "
                               "Use --bootstrap-server for quotas.");
      const Result<NewCredential> credential = new_credential(key, value);
      if (!credential) return credential.error();
      value = encode(make_scram_credential(*scram_digest(key), credential->salt,
                                           credential->salted_password, credential->iterations));
    }
    return stored;
  }
  return with_encrypted_passwords(added);
}

}  // namespace

Status describe_in_zookeeper(const std::string& ensemble, const Properties& tls,
                             const std::vector<ConfigEntity>& entities) {
  const Result<std::unique_ptr<ToolSession>> session = ToolSession::open(ensemble, tls);
  if (!session) return session.error();
  Zookeeper zookeeper(**session);
  std::vector<ConfigEntity> wanted = entities;
  const bool is_all = !wanted.front().name;
  if (is_all) wanted.front().name = "0";
  const Result<Entity> checked = entity_of(wanted);
  if (!checked) return checked.error();
  std::vector<Entity> all;
  if (is_all) {
    const znodes::ConfigType type = checked->znode.type;
    const Result<std::vector<std::string>> names =
        zookeeper.children(std::string(znodes::kConfig) + "/" + std::string(name(type)));
    if (!names) return names.error();
    for (const std::string& each : *names)
      all.push_back({{type, each, std::nullopt}, shown(type, each)});
  } else {
    all.push_back(*checked);
  }
  for (const Entity& each : all) {
    if (const Status free = zookeeper.check_not_running(each); !free) return free;
    const Result<Configs> configs = zookeeper.configs(each.znode);
    if (!configs) return configs.error();
    if (is_all && configs->empty()) continue;
    std::vector<std::string> pairs;
    for (const auto& [key, value] : *configs) pairs.push_back(key + "=" + value);
    std::cout << "Configs for " << each.shown << " are " << joined(pairs, ",") << "\n";
  }
  return {};
}

Status alter_in_zookeeper(const std::string& ensemble, const Properties& tls,
                          const std::vector<ConfigEntity>& entities, const Configs& added,
                          const std::set<std::string>& removed) {
  const Result<Entity> entity = entity_of(entities);
  if (!entity) return entity.error();
  const Result<Configs> values = stored(*entity, added, removed);
  if (!values) return values.error();
  if (const Status there = create_chroot(ensemble, tls); !there) return there;
  const Result<std::unique_ptr<ToolSession>> session = ToolSession::open(ensemble, tls);
  if (!session) return session.error();
  Zookeeper zookeeper(**session);
  if (const Status free = zookeeper.check_not_running(*entity); !free) return free;
  if (const Status changed = zookeeper.change(*entity, *values, removed); !changed) return changed;
  std::cout << "Completed updating config for entity: " << entity->shown << ".\n";
  return {};
}

}  // namespace quokka
