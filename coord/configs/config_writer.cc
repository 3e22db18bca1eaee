#include "coord/configs/config_writer.h"

#include <memory>
#include <utility>
#include <vector>

#include "coord/configs/group_entities.h"
#include "coord/session/compare_and_set.h"
#include "coord/session/ensure_path.h"
#include "coord/topics/topic_update.h"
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

// Removes the znode at `path` if it has neither children nor configuration. What cannot be parsed is left alone.
void remove_if_unused(ZookeeperSession& session, std::string path, Done done) {
  const auto edit = [](const StoredZnode& now) -> Result<ZnodeWrite> {
    if (!now.exists || now.stat.children > 0) return ZnodeWrite();
    const Result<znodes::ConfigMap> config = now.data ? znodes::parse_config(now.path, *now.data) : znodes::ConfigMap();
    return config && config->empty() ? ZnodeWrite{.ops = {now.remove()}} : ZnodeWrite();
  };
  compare_and_set(session, std::move(path), edit, std::move(done));
}

bool is_removed_when_empty(znodes::ConfigType type) {
  return type != znodes::ConfigType::topics && type != znodes::ConfigType::brokers;
}

// One change under way; kept alive by the callbacks it waits for.
class ConfigChange : public std::enable_shared_from_this<ConfigChange> {
 public:
  ConfigChange(ZookeeperSession& session, znodes::ConfigEntity entity, ConfigEdit edit, bool check_only, const ConfigChangeOptions& options, Done done)
      : session_(session),
        entity_(std::move(entity)),
        path_(znodes::config_path(entity_.path())),
        edit_(std::move(edit)),
        check_only_(check_only),
        options_(options),
        done_(std::move(done)) {}

  void start() {
    const auto self = shared_from_this();
    auto edit = [self](const StoredZnode& stored) { return self->change(stored); };
    auto done = [self](Status status) { status && self->is_removal_ && self->entity_.client ? self->remove_parents() : self->done_(std::move(status)); };
    ZnodeUpdateOptions update{.prepare = [self](Task then) { self->read_controller(std::move(then)); }};
    if (!options_.topic_id || check_only_) return compare_and_set(session_, path_, edit, done, std::move(update));
    update_for_topic(session_, entity_.entity, *options_.topic_id, path_, edit, done, std::move(update));
  }

 private:
  // Each attempt reads it, because the version of a recreated /controller starts at 0 again.
  void read_controller(Task then) {
    if (check_only_) return then();
    session_.get(std::string(znodes::kController), Watch::no,
                 [self = shared_from_this(), then = std::move(then)](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) mutable {
                   self->controller_checks_ = self->checks_of_controller(outcome, data, stat);
                   then();
                 });
  }

  Result<std::vector<ZkOp>> checks_of_controller(ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) const {
    if (outcome == ZkOutcome::no_node && options_.no_controller == NoController::allowed) return std::vector<ZkOp>();
    if (outcome == ZkOutcome::no_node) return no_controller(path_, "while there is no controller");
    if (outcome != ZkOutcome::ok) return zookeeper_error("read", znodes::kController, outcome);
    const Result<znodes::Controller> controller = znodes::parse_controller(data.value_or(""));
    if (!controller.ok()) return controller.error();
    if (controller->kraft_epoch > 0) return no_controller(path_, "directly when there is a KRaft controller");
    return std::vector{ZkOp::check(std::string(znodes::kController), stat.version)};
  }

  Result<ZnodeWrite> change(const StoredZnode& stored) {
    const Result<znodes::ConfigMap> now = stored.exists && stored.data ? znodes::parse_config(path_, *stored.data) : znodes::ConfigMap();
    const Result<znodes::ConfigMap> wanted = edit_(now);
    if (!wanted) return wanted.error();
    if (check_only_) return ZnodeWrite();
    const bool goes = wanted->empty() && is_removed_when_empty(entity_.type);
    ZnodeWrite write{.notification = notification_of(entity_)};
    // The znode may have been written without a notification, so the brokers are notified although nothing changes.
    if (now && *now == *wanted && (stored.exists || goes)) return write;
    is_removal_ = goes && stored.stat.children == 0;  // with children it stays, empty
    if (is_removal_) {
      write.ops = {stored.remove()};
      write.was_performed = [](const StoredZnode& later) { return !later.exists; };
      return write;
    }
    if (!controller_checks_) return controller_checks_.error();
    write.ops = *controller_checks_;
    write.ops.push_back(stored.put(znodes::encode_config(*wanted)));
    write.if_check_fails = no_controller(path_, "because the controller has just changed");
    return write;
  }

  void remove_parents() {
    const std::string user = znodes::config_path(entity_.type, entity_.entity);
    remove_if_unused(session_, user + "/clients", [self = shared_from_this(), user](Status status) {
      status ? remove_if_unused(self->session_, user, std::move(self->done_)) : self->done_(std::move(status));
    });
  }

  ZookeeperSession& session_;
  const znodes::ConfigEntity entity_;
  const std::string path_;
  ConfigEdit edit_;
  const bool check_only_;
  const ConfigChangeOptions options_;
  Result<std::vector<ZkOp>> controller_checks_ = std::vector<ZkOp>();  // an error only matters if the znode is to be set
  bool is_removal_ = false;
  Done done_;
};

}  // namespace

void change_config(ZookeeperSession& session, const znodes::ConfigEntity& entity, ConfigEdit edit, bool check_only, Done done,
                   const ConfigChangeOptions& options) {
  std::make_shared<ConfigChange>(session, entity, std::move(edit), check_only, options, std::move(done))->start();
}

}  // namespace quokka
