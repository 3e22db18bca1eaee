#include "coord/registration/version_evidence.h"

#include <memory>
#include <utility>

#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// `done` gets nullopt for a znode that does not exist.
void read_if_present(ZookeeperSession& session, const std::string& path,
                     Function<void(Result<std::optional<std::string>>)> done) {
  auto on_read = [&session, path, done = std::move(done)](ZkOutcome outcome, const ZnodeData& data,
                                                          const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::connection_loss)
      return read_if_present(session, path, std::move(done));
    if (outcome == ZkOutcome::no_node) return done(std::optional<std::string>());
    if (outcome != ZkOutcome::ok) return done(zookeeper_error("read", path, outcome));
    done(std::optional(data.value_or("")));
  };
  session.get(path, Watch::no, std::move(on_read));
}

void read_next_kafka_broker(ZookeeperSession& session, std::vector<BrokerId> ids,
                            KafkaBrokers found, Function<void(Result<KafkaBrokers>)> done) {
  if (ids.empty()) return done(std::move(found));
  const BrokerId id = ids.back();
  ids.pop_back();
  auto on_read = [&session, id, ids = std::move(ids), found = std::move(found),
                  done = std::move(done)](Result<std::optional<std::string>> text) mutable {
    if (!text) return done(text.error());
    // The controller ignores a registration that cannot be parsed, so it is no broker.
    Result<znodes::Broker> broker = znodes::parse_broker(id, text->value_or(""));
    if (broker && !broker->is_quokka && !broker->has_consumer_protocol)
      found.emplace(id, *std::move(broker));
    read_next_kafka_broker(session, std::move(ids), std::move(found), std::move(done));
  };
  read_if_present(session, znodes::broker_path(id), std::move(on_read));
}

// Reads the traces first, then the stored version, then the brokers. A new cluster has a controller
// before it has /feature, which looks like Kafka 2.6. But by then a Quokka broker has stored the
// version or a Kafka broker has registered, and this order cannot miss that.
class EvidenceReader : public std::enable_shared_from_this<EvidenceReader> {
 public:
  EvidenceReader(ZookeeperSession& session, Function<void(Result<VersionEvidence>)> done)
      : session_(session), done_(std::move(done)) {}

  void read_controller_epoch() {
    read(znodes::kControllerEpoch, [this](const Text& epoch) {
      // Kafka's zookeeper-security-migration.sh creates empty znodes.
      if (epoch.value_or("").empty()) return read_stored();
      read_feature();
    });
  }

 private:
  using Text = std::optional<std::string>;

  void read(std::string_view path, Function<void(const Text&)> next) {
    auto on_read = [self = shared_from_this(), next = std::move(next)](Result<Text> text) mutable {
      if (!text) return self->done_(text.error());
      next(*text);
    };
    read_if_present(session_, std::string(path), std::move(on_read));
  }

  void list(std::string_view path, Function<void(const std::vector<std::string>&)> next) {
    auto on_listed = [self = shared_from_this(), path, next = std::move(next)](
                         ZkOutcome outcome, const std::vector<std::string>& names,
                         const ZnodeStat&) mutable {
      if (outcome == ZkOutcome::connection_loss) return self->list(path, std::move(next));
      if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
        return self->done_(zookeeper_error("list", path, outcome));
      next(names);
    };
    session_.get_children(std::string(path), Watch::no, std::move(on_listed));
  }

  void read_feature() {
    read(znodes::kFeature, [this](const Text& text) {
      const Result<znodes::Feature> feature = znodes::parse_feature(text.value_or(""));
      const bool is_enabled = feature && feature->status == 1;
      if (is_enabled && feature->version == 1) return read_a_topic();
      evidence_.traces = is_enabled ? ControllerTraces::since_3_3 : ControllerTraces::before_2_7;
      read_stored();
    });
  }

  // A controller that knows topic ids gives one to every topic.
  void read_a_topic() {
    evidence_.traces = ControllerTraces::since_2_8;
    list(znodes::kTopics, [this](const std::vector<std::string>& topics) {
      if (topics.empty()) return read_stored();
      read(znodes::topic_path(topics.front()), [this, name = topics.front()](const Text& text) {
        const auto topic = znodes::parse_topic(name, text.value_or(""));
        if (topic && topic->id.is_zero()) evidence_.traces = ControllerTraces::since_2_7;
        read_stored();
      });
    });
  }

  void read_stored() {
    read(znodes::kClusterVersion, [this](const Text& text) {
      if (text) {
        Result<znodes::ClusterVersion> stored = znodes::parse_cluster_version(*text);
        if (!stored)
          return done_(invalid_config(stored.error().message +
                                      ". Delete the znode, and set inter.broker.protocol.version"));
        evidence_.stored = *std::move(stored);
      }
      read_brokers();
    });
  }

  void read_brokers() {
    list(znodes::kBrokerIds, [this](const std::vector<std::string>& names) {
      std::vector<BrokerId> ids;
      for (const std::string& name : names)
        if (const std::optional<int32_t> id = number_in<int32_t>(name)) ids.emplace_back(*id);
      auto finish = [self = shared_from_this()](Result<KafkaBrokers> found) {
        if (!found) return self->done_(found.error());
        self->evidence_.kafka_brokers = *std::move(found);
        self->done_(std::move(self->evidence_));
      };
      read_kafka_brokers(session_, std::move(ids), std::move(finish));
    });
  }

  ZookeeperSession& session_;
  Function<void(Result<VersionEvidence>)> done_;
  VersionEvidence evidence_;
};

}  // namespace

void read_version_evidence(ZookeeperSession& session,
                           Function<void(Result<VersionEvidence>)> done) {
  std::make_shared<EvidenceReader>(session, std::move(done))->read_controller_epoch();
}

void read_kafka_brokers(ZookeeperSession& session, std::vector<BrokerId> ids,
                        Function<void(Result<KafkaBrokers>)> done) {
  read_next_kafka_broker(session, std::move(ids), {}, std::move(done));
}

void store_cluster_version(ZookeeperSession& session, const znodes::ClusterVersion& version,
                           Function<void(Status)> done) {
  const std::string path(znodes::kClusterVersion);
  auto finish = [&session, path, version, done = std::move(done)](ZkOutcome outcome) mutable {
    if (outcome == ZkOutcome::connection_loss)
      return store_cluster_version(session, version, std::move(done));
    done(outcome == ZkOutcome::ok ? Status() : Status(zookeeper_error("write", path, outcome)));
  };
  auto on_created = [&session, path, version, finish = std::move(finish)](
                        ZkOutcome created, const std::string&) mutable {
    if (created != ZkOutcome::node_exists) return finish(created);
    session.set(
        path, znodes::encode(version), kAnyVersion,
        [finish = std::move(finish)](ZkOutcome set, const ZnodeStat&) mutable { finish(set); });
  };
  session.create(path, znodes::encode(version), CreateMode::persistent, std::move(on_created));
}

}  // namespace quokka
