// The configurations of topics, brokers, users, clients, ips and groups as they stand in ZooKeeper: read at the start, kept up to date by notifications.
// It keeps and tells strings; what they mean is broker/config's affair.
//
// Order at a broker's start: load(brokers), load(topics) before the logs are opened, start() at the end, which reads everything once more.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coord/configs/change_notifications.h"
#include "coord/session/paced_session.h"
#include "coord/znodes/config.h"
#include "protocol/base/result.h"
#include "protocol/base/scope.h"

namespace quokka {

class ConfigListener {
 public:
  // The whole configuration; empty when the entity has none any more. On the session's loop.
  virtual void on_config(const znodes::ConfigEntity& entity, const znodes::ConfigMap& config) = 0;

 protected:
  ~ConfigListener() = default;
};

// Used on the session's loop.
class ConfigStore final : public ZookeeperListener {
 public:
  // By entity path: "topics/t". Without a value: its znode cannot be understood.
  using Configs = std::map<std::string, std::optional<znodes::ConfigMap>>;

  // The session outlives this.
  ConfigStore(ZookeeperSession& session, Loop& loop);
  ~ConfigStore();
  ConfigStore(const ConfigStore&) = delete;
  ConfigStore& operator=(const ConfigStore&) = delete;

  // Reads one entity; one without a znode has an empty configuration. An unreadable znode is an error that names it.
  void read(const znodes::ConfigEntity& entity, Function<void(Result<znodes::ConfigMap>)> done) { read_through(session_, entity, std::move(done)); }
  // Reads all entities of a type, users' clients with the users. Unreadable ones are logged.
  void load(znodes::ConfigType type, Function<void(Result<Configs>)> done) { load_through(session_, type, std::move(done)); }
  // Client requests use these. `paced` must wrap this store's session: only reads of one session complete in the order of the znode's changes.
  void read(PacedSession& paced, const znodes::ConfigEntity& entity, Function<void(Result<znodes::ConfigMap>)> done) {
    read_through(paced, entity, std::move(done));
  }
  void load(PacedSession& paced, znodes::ConfigType type, Function<void(Result<Configs>)> done) { load_through(paced, type, std::move(done)); }

  // Tells the listener every configuration there is, then `done`, then what changes. After an expired session all are read again, and what
  // differs is told.
  void start(ConfigListener& listener, Function<void(Status)> done);

  // As read last; empty when unknown.
  const znodes::ConfigMap& config(std::string_view entity_path) const;
  // The mtime of the config znode of a topic or a broker as read last. It is 0 if the znode has always been empty. The listener is also told
  // if only this has changed for a topic.
  int64_t changed_ms(const znodes::ConfigEntity& entity) const;
  // All that are not empty, by entity path.
  const std::map<std::string, znodes::ConfigMap, std::less<>>& all() const { return configs_; }
  // The paths of the entities whose latest read has failed.
  const std::set<std::string>& unread() const { return unread_; }
  // Returns when this broker last learned of a change. Any thread may call it.
  MonoTime changed_at() const { return std::max(notifications_.changed_at(), group_notifications_.changed_at()); }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;
  void load_all(Function<void(Status)> done);

 private:
  struct Loading;

  void read_through(ZookeeperSession& session, const znodes::ConfigEntity& entity, Function<void(Result<znodes::ConfigMap>)> done);
  void load_through(ZookeeperSession& session, znodes::ConfigType type, Function<void(Result<Configs>)> done);
  void load_children(std::shared_ptr<Loading> loading, std::string parent);
  void load_entity(std::shared_ptr<Loading> loading, const znodes::ConfigEntity& entity);
  void finish_one(const std::shared_ptr<Loading>& loading);
  void load_next(size_t type, Function<void(Status)> done);
  void reload();
  void follow(ChangeNotifications& notifications);
  void await_group_changes();
  void on_changes(std::vector<ChangeNotifications::Change> changes, Task done);
  void note_seen(const std::string& path);
  void apply(const znodes::ConfigEntity& entity, znodes::ConfigMap config, const ZnodeStat& stat);

  ZookeeperSession& session_;
  ChangeNotifications notifications_, group_notifications_;
  bool follows_groups_ = false;
  ConfigListener* listener_ = nullptr;
  std::map<std::string, znodes::ConfigMap, std::less<>> configs_;
  std::map<std::string, int64_t> changed_ms_;  // by entity path
  bool tell_all_ = false;                // the first time everything is told, later what differs
  std::vector<std::weak_ptr<std::set<std::string>>> seen_;  // for each load_all() in progress: the entities read since it began
  std::set<std::string> unread_;         // could not be read the last time: told when they can, even if they are as before
  Scope scope_;
  Scope session_scope_;  // restarts when the session expires
};

}  // namespace quokka
