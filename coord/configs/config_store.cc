#include "coord/configs/config_store.h"

#include <utility>

#include "coord/configs/group_entities.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr znodes::ConfigType kTypes[] = {znodes::ConfigType::topics, znodes::ConfigType::clients, znodes::ConfigType::users, znodes::ConfigType::ips,
                                         znodes::ConfigType::brokers, znodes::ConfigType::groups};

}  // namespace

// One load under way: what was read so far and how many answers are missing.
struct ConfigStore::Loading {
  ZookeeperSession* session = nullptr;
  znodes::ConfigType type = znodes::ConfigType::topics;
  Configs configs;
  size_t waiting = 0;
  std::optional<Error> error;
  Function<void(Result<Configs>)> done;
};

ConfigStore::ConfigStore(ZookeeperSession& session, Loop& loop)
    : session_(session),
      notifications_(session, loop, std::string(znodes::kConfigChanges), "config_change_"),
      group_notifications_(session, loop, std::string(kGroupConfigChanges), "config_change_") {
  session_.add_listener(*this);
}

ConfigStore::~ConfigStore() { session_.remove_listener(*this); }

void ConfigStore::read_through(ZookeeperSession& session, const znodes::ConfigEntity& entity, Function<void(Result<znodes::ConfigMap>)> done) {
  const std::string path = znodes::config_path(entity.path());
  session.get(path, Watch::no, scope_.bind([this, entity, path, d = std::move(done)](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) mutable {
                 Result<znodes::ConfigMap> config = znodes::ConfigMap();
                 if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) {
                   config = zookeeper_error("read", path, outcome);
                   if (outcome != ZkOutcome::session_expired && outcome != ZkOutcome::invalid_argument) notifications_.reload_later();
                 } else if (data) {
                   config = znodes::parse_config(path, *data);
                 }
                 if (config.ok()) {
                   apply(entity, *config, outcome == ZkOutcome::ok ? stat : ZnodeStat());
                 } else {
                   unread_.insert(entity.path());
                   note_seen(entity.path());
                 }
                 d(std::move(config));
               }));
}

void ConfigStore::load_through(ZookeeperSession& session, znodes::ConfigType type, Function<void(Result<Configs>)> done) {
  auto loading = std::make_shared<Loading>();
  loading->session = &session;
  loading->type = type;
  loading->done = std::move(done);
  load_children(loading, std::string(name(type)));
}

// `parent`: an entity path whose children are entities: "topics", "users", "users/u/clients".
void ConfigStore::load_children(std::shared_ptr<Loading> loading, std::string parent) {
  ++loading->waiting;
  const std::string path = znodes::config_path(parent);
  loading->session->get_children(path, Watch::no,
                        scope_.bind([this, loading, parent, path](ZkOutcome outcome, std::vector<std::string> children, const ZnodeStat&) {
                          if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node && !loading->error) {
                            loading->error = zookeeper_error("list", path, outcome);
                          }
                          for (const std::string& child : children) {
                            const std::string entity_path = parent + "/" + child;
                            Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(entity_path);
                            if (entity.ok()) {
                              load_entity(loading, *entity);
                            } else {
                              log_warn("Ignoring znode {}: {}", znodes::config_path(entity_path), entity.error().message);
                            }
                          }
                          finish_one(loading);
                        }));
}

void ConfigStore::load_entity(std::shared_ptr<Loading> loading, const znodes::ConfigEntity& entity) {
  ++loading->waiting;
  const std::string path = znodes::config_path(entity.path());
  loading->session->get(path, Watch::no, scope_.bind([this, loading, entity, path](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                 if (outcome == ZkOutcome::ok) {
                   if (entity.type == znodes::ConfigType::users && !entity.client && stat.children > 0) load_children(loading, entity.path() + "/clients");
                   Result<znodes::ConfigMap> config = data ? znodes::parse_config(path, *data) : Result<znodes::ConfigMap>(znodes::ConfigMap());
                   if (config.ok()) {
                     loading->configs[entity.path()] = *config;
                     apply(entity, std::move(*config), stat);
                   } else {
                     log_error("{}", config.error().message);
                     loading->configs[entity.path()] = std::nullopt;
                     unread_.insert(entity.path());
                     note_seen(entity.path());  // what was known of it before is better than nothing
                   }
                 } else if (outcome != ZkOutcome::no_node && !loading->error) {
                   loading->error = zookeeper_error("read", path, outcome);
                 }
                 finish_one(loading);
               }));
}

void ConfigStore::finish_one(const std::shared_ptr<Loading>& loading) {
  if (--loading->waiting > 0) return;
  if (loading->error) return loading->done(*loading->error);
  loading->done(std::move(loading->configs));
}

void ConfigStore::load_next(size_t type, Function<void(Status)> done) {
  if (type == std::size(kTypes)) return done(Status());
  load(kTypes[type], [this, type, d = std::move(done)](Result<Configs> configs) mutable {
    if (!configs.ok()) return d(configs.error());
    load_next(type + 1, std::move(d));
  });
}

void ConfigStore::start(ConfigListener& listener, Function<void(Status)> done) {
  listener_ = &listener;
  tell_all_ = true;
  follow(notifications_);
  await_group_changes();
  load_all([this, d = std::move(done)](Status status) mutable {
    tell_all_ = false;
    d(std::move(status));
  });
}

void ConfigStore::follow(ChangeNotifications& notifications) {
  notifications.start([this](std::vector<ChangeNotifications::Change> changes, Task then) { on_changes(std::move(changes), std::move(then)); },
                      [this] { reload(); });
}

// The first group config creates this znode, so that a cluster without any has only Kafka's znodes.
void ConfigStore::await_group_changes() {
  if (follows_groups_ || listener_ == nullptr) return;
  session_.exists(std::string(kGroupConfigChanges), Watch::yes,
                  scope_.bind([this](ZkOutcome outcome, const ZnodeStat&) {
                    if (outcome == ZkOutcome::no_node || outcome == ZkOutcome::session_expired) return;
                    if (!std::exchange(follows_groups_, true)) follow(group_notifications_);
                  }));
}

void ConfigStore::on_watch(WatchEvent, const std::string& path) {
  if (path == kGroupConfigChanges) await_group_changes();
}

void ConfigStore::on_session(SessionEvent event) {
  if (event == SessionEvent::expired) session_scope_.restart();
  // Notifications live for a quarter of an hour; a session may have been gone for longer.
  if (event == SessionEvent::established && listener_ != nullptr) reload();
  if (event == SessionEvent::established) await_group_changes();
}

// Reads all entities, and empties those whose znode no longer exists.
void ConfigStore::load_all(Function<void(Status)> done) {
  const auto seen = std::make_shared<std::set<std::string>>();
  seen_.push_back(seen);
  load_next(0, [this, seen, d = std::move(done)](Status status) mutable {
    if (!status.ok()) return d(std::move(status));
    std::set<std::string> gone = unread_;
    for (const auto& [path, config] : configs_) gone.insert(path);
    for (const auto& [path, time] : changed_ms_) gone.insert(path);
    for (const std::string& path : gone) {
      if (seen->contains(path)) continue;
      Result<znodes::ConfigEntity> entity = znodes::parse_entity_path(path);
      if (entity.ok()) apply(*entity, {}, {});
    }
    d({});
  });
}

void ConfigStore::note_seen(const std::string& path) {
  std::erase_if(seen_, [](const auto& each) { return each.expired(); });
  for (const auto& each : seen_) each.lock()->insert(path);
}

void ConfigStore::reload() {
  load_all([this, ticket = session_scope_.ticket()](const Status& status) {
    if (status.ok() || !ticket.is_valid() || session_.session_id() == 0) return;  // the next session begins again
    log_error("Failed to read the configurations again: {}. Retrying", status.error().message);
    notifications_.reload_later();
  });
}

void ConfigStore::on_changes(std::vector<ChangeNotifications::Change> changes, Task done) {
  std::map<std::string, znodes::ConfigEntity> entities;
  for (const ChangeNotifications::Change& each : changes) {
    Result<znodes::ConfigChange> change = znodes::parse_config_change(each.path, each.data);
    Result<znodes::ConfigEntity> entity = change.ok() ? znodes::parse_entity_path(change->entity_path) : Result<znodes::ConfigEntity>(change.error());
    if (entity.ok()) {
      entities.emplace(change->entity_path, *entity);
    } else {
      log_warn("Ignoring change notification {}: {}", each.path, entity.error().message);
    }
  }
  if (entities.empty()) return done();
  auto waiting = std::make_shared<std::pair<size_t, Task>>(entities.size(), std::move(done));
  for (const auto& [path, entity] : entities) {
    read(entity, [waiting](Result<znodes::ConfigMap> config) {
      if (!config.ok()) log_error("Failed to apply a changed configuration: {}", config.error().message);
      if (--waiting->first == 0) waiting->second();
    });
  }
}

// Answers come in the order of calls, so the last one applied is the newest.
void ConfigStore::apply(const znodes::ConfigEntity& entity, znodes::ConfigMap config, const ZnodeStat& stat) {
  const std::string path = entity.path();
  note_seen(path);
  const auto known = configs_.find(path);
  bool differs = known == configs_.end() ? !config.empty() : known->second != config;
  const bool is_topic = entity.type == znodes::ConfigType::topics;
  if (is_topic || entity.type == znodes::ConfigType::brokers) {
    const int64_t time = config.empty() && stat.version == 0 ? 0 : stat.mtime_ms;
    differs = differs || (is_topic && time != changed_ms(entity));
    changed_ms_.erase(path);
    if (time != 0) changed_ms_[path] = time;
  }
  const bool was_unread = unread_.erase(path) > 0;
  if (differs || was_unread || tell_all_) {
    if (listener_ != nullptr) listener_->on_config(entity, config);
  }
  if (config.empty()) {
    configs_.erase(path);
  } else {
    configs_[path] = std::move(config);
  }
}

int64_t ConfigStore::changed_ms(const znodes::ConfigEntity& entity) const {
  const auto found = changed_ms_.find(entity.path());
  return found == changed_ms_.end() ? 0 : found->second;
}

const znodes::ConfigMap& ConfigStore::config(std::string_view entity_path) const {
  static const znodes::ConfigMap kNone;
  const auto found = configs_.find(entity_path);
  return found == configs_.end() ? kNone : found->second;
}

}  // namespace quokka
