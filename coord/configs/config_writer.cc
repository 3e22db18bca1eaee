#include "coord/configs/config_writer.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "coord/configs/group_entities.h"
#include "coord/configs/notified_write.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"

namespace quokka {
namespace {

using Done = Function<void(Status)>;

Error no_controller(const std::string& path, const char* why) {
  return Error{ErrorCode::STALE_CONTROLLER_EPOCH, "cannot set the configuration at " + path + " " + why};
}

Notification notification_of(const znodes::ConfigEntity& entity) {
  const bool is_group = entity.type == znodes::ConfigType::groups;
  return {is_group ? std::string(kGroupConfigChanges) + "/config_change_" : znodes::config_change_prefix(),
          znodes::encode(znodes::ConfigChange{entity.path()})};
}

// What the znode must still be when it is written.
struct Unchanged {
  std::optional<int32_t> version;  // nullopt: it is not there
  Task otherwise;                  // called instead of `done`
};

// One write under way; kept alive by the callbacks it waits for.
class ConfigWrite : public std::enable_shared_from_this<ConfigWrite> {
 public:
  ConfigWrite(ZookeeperSession& session, const znodes::ConfigEntity& entity, std::string data, NoController no_controller, Unchanged if_unchanged,
              Done done)
      : session_(session),
        path_(znodes::config_path(entity.path())),
        notification_(notification_of(entity)),
        data_(std::move(data)),
        no_controller_(no_controller),
        if_unchanged_(std::move(if_unchanged)),
        done_(std::move(done)) {}

  void start() {
    session_.get(std::string(znodes::kController), Watch::no, [self = shared_from_this()](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
      if (outcome == ZkOutcome::no_node && self->no_controller_ == NoController::allowed) return self->set(std::nullopt);
      if (outcome == ZkOutcome::no_node) return self->done_(no_controller(self->path_, "while there is no controller"));
      if (outcome != ZkOutcome::ok) return self->done_(zookeeper_error("read", znodes::kController, outcome));
      Result<znodes::Controller> controller = znodes::parse_controller(data.value_or(""));
      if (!controller.ok()) return self->done_(controller.error());
      if (controller->kraft_epoch > 0) return self->done_(no_controller(self->path_, "directly when there is a KRaft controller"));
      self->set(stat.version);
    });
  }

 private:
  // nullopt: there is no controller.
  void set(std::optional<int32_t> controller_version) {
    if (!if_unchanged_.version) return create();
    std::vector<ZkOp> ops;
    if (controller_version) ops.push_back(ZkOp::check(std::string(znodes::kController), *controller_version));
    ops.push_back(ZkOp::set(path_, data_, *if_unchanged_.version));
    const bool checks_controller = controller_version.has_value();
    write_and_notify(session_, std::move(ops), notification_, [self = shared_from_this(), checks_controller](MultiResult result) {
      if (result.outcome == ZkOutcome::ok) return self->done_(Status());
      if (checks_controller && result.failed_op() == std::optional<size_t>(0))
        return self->done_(no_controller(self->path_, "because the controller has just changed"));
      if (result.outcome == ZkOutcome::connection_loss) return self->start();  // the same once more does no harm
      if (result.outcome == ZkOutcome::bad_version || result.outcome == ZkOutcome::no_node) return self->if_unchanged_.otherwise();
      self->done_(zookeeper_error("write", self->path_, result.outcome));
    });
  }

  void create() {
    ensure_path(session_, path_.substr(0, path_.rfind('/')), [self = shared_from_this()](Status status) {
      if (!status.ok()) return self->done_(std::move(status));
      write_and_notify(self->session_, {ZkOp::create(self->path_, self->data_)}, self->notification_, [self](const MultiResult& result) {
        const ZkOutcome outcome = result.outcome;
        if (outcome == ZkOutcome::ok) return self->done_(Status());
        if (outcome == ZkOutcome::node_exists) return self->if_unchanged_.otherwise();
        if (outcome == ZkOutcome::connection_loss || outcome == ZkOutcome::no_node) return self->start();
        self->done_(zookeeper_error("create", self->path_, outcome));
      });
    });
  }

  ZookeeperSession& session_;
  const std::string path_;
  const Notification notification_;
  const std::string data_;
  const NoController no_controller_;
  Unchanged if_unchanged_;
  Done done_;
};

void notify(ZookeeperSession& session, const znodes::ConfigEntity& entity, Done done) {
  write_and_notify(session, {}, notification_of(entity), [&session, entity, d = std::move(done)](const MultiResult& result) mutable {
    if (result.outcome == ZkOutcome::ok) return d(Status());
    // One notification too many is harmless, one too few is not.
    if (result.outcome == ZkOutcome::connection_loss) return notify(session, entity, std::move(d));
    d(zookeeper_error("create", notification_of(entity).prefix, result.outcome));
  });
}

// Removes an entity without configuration and without children, then the parents of a user's client for as long as they are empty as well.
class EntityRemoval : public std::enable_shared_from_this<EntityRemoval> {
 public:
  EntityRemoval(ZookeeperSession& session, const znodes::ConfigEntity& entity, int32_t version, Function<void(Result<bool>)> done)
      : session_(session), notification_(notification_of(entity)), version_(version), done_(std::move(done)) {
    paths_.push_back(znodes::config_path(entity.path()));
    if (!entity.client) return;
    const std::string user = znodes::config_path(entity.type, entity.entity);
    paths_.push_back(user + "/clients");
    paths_.push_back(user);
  }

  // The result: whether the entity itself is gone. INVALID_UPDATE_VERSION: somebody else changed it.
  void start() { look(0); }

 private:
  void look(size_t level) {
    if (level == paths_.size()) return done_(true);
    session_.get(paths_[level], Watch::no, [self = shared_from_this(), level](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
      if (outcome == ZkOutcome::no_node && level == 0) return self->notify_of_absence();
      if (outcome == ZkOutcome::no_node) return self->look(level + 1);
      if (outcome != ZkOutcome::ok) return self->done_(zookeeper_error("read", self->paths_[level], outcome));
      // The entity's own configuration is what is being emptied. What cannot be read above it is left alone.
      bool has_config = false;
      if (level > 0 && data) {
        Result<znodes::ConfigMap> config = znodes::parse_config(self->paths_[level], *data);
        has_config = !config.ok() || !config->empty();
      }
      if (stat.children > 0 || has_config) return self->done_(level > 0);
      self->remove(level, stat.version);
    });
  }

  // Another writer may have removed the entity without a notification.
  void notify_of_absence() {
    write_and_notify(session_, {}, notification_, [self = shared_from_this()](const MultiResult& result) {
      if (result.outcome == ZkOutcome::connection_loss) return self->look(0);
      if (result.outcome != ZkOutcome::ok) return self->done_(zookeeper_error("create", self->notification_.prefix, result.outcome));
      self->look(1);
    });
  }

  void remove(size_t level, int32_t version) {
    const auto removed = [self = shared_from_this(), level](ZkOutcome outcome) {
      switch (outcome) {
        case ZkOutcome::ok:
          return self->look(level + 1);
        case ZkOutcome::no_node:
        case ZkOutcome::connection_loss:
          return self->look(level);
        // Somebody configured it, or something below it, meanwhile.
        case ZkOutcome::bad_version:
          if (level == 0) return self->done_(Error{ErrorCode::INVALID_UPDATE_VERSION, self->paths_[level] + " was changed"});
          return self->done_(true);
        case ZkOutcome::not_empty:
          return self->done_(level > 0);
        default:
          return self->done_(zookeeper_error("delete", self->paths_[level], outcome));
      }
    };
    if (level > 0) return session_.remove(paths_[level], version, removed);
    write_and_notify(session_, {ZkOp::remove(paths_[0], version_)}, notification_, [removed](const MultiResult& result) { removed(result.outcome); });
  }

  ZookeeperSession& session_;
  const Notification notification_;
  const int32_t version_;  // of the entity's znode
  std::vector<std::string> paths_;
  Function<void(Result<bool>)> done_;
};

bool is_removed_when_empty(znodes::ConfigType type) {
  return type != znodes::ConfigType::topics && type != znodes::ConfigType::brokers;
}

// One change under way; kept alive by the callbacks it waits for.
class ConfigChange : public std::enable_shared_from_this<ConfigChange> {
 public:
  ConfigChange(ZookeeperSession& session, znodes::ConfigEntity entity, ConfigEdit edit, bool check_only, NoController no_controller, Done done)
      : session_(session),
        entity_(std::move(entity)),
        path_(znodes::config_path(entity_.path())),
        edit_(std::move(edit)),
        check_only_(check_only),
        no_controller_(no_controller),
        done_(std::move(done)) {}

  void start() {
    session_.get(path_, Watch::no, [self = shared_from_this()](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
      if (outcome == ZkOutcome::no_node) return self->change(znodes::ConfigMap(), std::nullopt);
      if (outcome == ZkOutcome::connection_loss) return self->start();
      if (outcome != ZkOutcome::ok) return self->done_(zookeeper_error("read", self->path_, outcome));
      self->change(data ? znodes::parse_config(self->path_, *data) : Result<znodes::ConfigMap>(znodes::ConfigMap()), stat.version);
    });
  }

 private:
  void change(Result<znodes::ConfigMap> now, std::optional<int32_t> version) {
    const Result<znodes::ConfigMap> wanted = edit_(now);
    if (!wanted) return done_(wanted.error());
    if (check_only_) return done_(Status());
    const bool goes = wanted->empty() && is_removed_when_empty(entity_.type);
    // The znode may have been written without a notification, so the brokers are notified although nothing changes.
    if ((now && *now == *wanted && (version || goes))) return tell();
    if (goes) return remove(*version);
    write(*wanted, Unchanged{version, [self = shared_from_this()] { self->start(); }});
  }

  void remove(int32_t version) {
    std::make_shared<EntityRemoval>(session_, entity_, version, [self = shared_from_this(), version](Result<bool> removed) {
      if (removed.code() == ErrorCode::INVALID_UPDATE_VERSION) return self->start();
      if (!removed) return self->done_(removed.error());
      if (*removed) return self->done_(Status());
      self->write({}, Unchanged{version, [self] { self->start(); }});  // it has children: it stays, empty
    })->start();
  }

  void write(const znodes::ConfigMap& config, Unchanged if_unchanged) {
    const auto then = [self = shared_from_this()](Status status) { self->done_(std::move(status)); };
    std::make_shared<ConfigWrite>(session_, entity_, znodes::encode_config(config), no_controller_, std::move(if_unchanged), then)->start();
  }

  void tell() { notify(session_, entity_, std::move(done_)); }

  ZookeeperSession& session_;
  const znodes::ConfigEntity entity_;
  const std::string path_;
  ConfigEdit edit_;
  const bool check_only_;
  const NoController no_controller_;
  Done done_;
};

}  // namespace

void change_config(ZookeeperSession& session, const znodes::ConfigEntity& entity, ConfigEdit edit, bool check_only, Done done,
                   NoController no_controller) {
  std::make_shared<ConfigChange>(session, entity, std::move(edit), check_only, no_controller, std::move(done))->start();
}

}  // namespace quokka
