#include "coord/registration/version_evidence.h"

#include <utility>

#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

Async<Result<ControllerTraces>> read_controller_traces(AsyncSession zk) {
  Result<ZnodeData> text = co_await zk.read(std::string(znodes::kControllerEpoch));
  if (!text) co_return text.error();
  // Kafka's zookeeper-security-migration.sh creates empty znodes.
  if (text->value_or("").empty()) co_return ControllerTraces::none;

  text = co_await zk.read(std::string(znodes::kFeature));
  if (!text) co_return text.error();
  const Result<znodes::Feature> feature = znodes::parse_feature(text->value_or(""));
  if (!feature || feature->status != 1) co_return ControllerTraces::before_2_7;
  if (feature->version != 1) co_return ControllerTraces::since_3_3;

  // A controller that knows topic ids gives one to every topic.
  const auto topics = co_await zk.list(std::string(znodes::kTopics));
  if (!topics) co_return topics.error();
  if (topics->empty()) co_return ControllerTraces::since_2_8;
  text = co_await zk.read(znodes::topic_path(topics->front()));
  if (!text) co_return text.error();
  const auto topic = znodes::parse_topic(topics->front(), text->value_or(""));
  if (topic && topic->id.is_zero()) co_return ControllerTraces::since_2_7;
  co_return ControllerTraces::since_2_8;
}

}  // namespace

// Reads the traces first, then the stored version, then the brokers. A new cluster has a controller
// before it has /feature, which looks like Kafka 2.6. But by then a Quokka broker has stored the
// version or a Kafka broker has registered, and this order cannot miss that.
Async<Result<VersionEvidence>> read_version_evidence(AsyncSession zk) {
  const Result<ControllerTraces> traces = co_await read_controller_traces(zk);
  if (!traces) co_return traces.error();
  VersionEvidence evidence;
  evidence.traces = *traces;

  const Result<ZnodeData> text = co_await zk.read(std::string(znodes::kClusterVersion));
  if (!text) co_return text.error();
  if (*text) {
    Result<znodes::ClusterVersion> stored = znodes::parse_cluster_version(**text);
    if (!stored)
      co_return invalid_config(stored.error().message +
                               ". Delete the znode, and set inter.broker.protocol.version");
    evidence.stored = *std::move(stored);
  }

  const auto names = co_await zk.list(std::string(znodes::kBrokerIds));
  if (!names) co_return names.error();
  std::vector<BrokerId> ids;
  for (const std::string& name : *names)
    if (const std::optional<int32_t> id = number_in<int32_t>(name)) ids.emplace_back(*id);
  Result<KafkaBrokers> brokers = co_await read_kafka_brokers(zk, std::move(ids));
  if (!brokers) co_return brokers.error();
  evidence.kafka_brokers = *std::move(brokers);
  co_return evidence;
}

Async<Result<KafkaBrokers>> read_kafka_brokers(AsyncSession zk, std::vector<BrokerId> ids) {
  KafkaBrokers found;
  for (const BrokerId id : ids) {
    const Result<ZnodeData> text = co_await zk.read(znodes::broker_path(id));
    if (!text) co_return text.error();
    // The controller ignores a registration that cannot be parsed, so it is no broker.
    Result<znodes::Broker> broker = znodes::parse_broker(id, text->value_or(""));
    if (broker && !broker->is_quokka && !broker->has_consumer_protocol)
      found.emplace(id, *std::move(broker));
  }
  co_return found;
}

Async<Status> store_cluster_version(AsyncSession zk, znodes::ClusterVersion version) {
  const std::string path(znodes::kClusterVersion);
  while (true) {
    ZkOutcome outcome = co_await zk.create(path, znodes::encode(version));
    if (outcome == ZkOutcome::node_exists) {
      const auto written = co_await zk.set(path, znodes::encode(version));
      outcome = written.first;
    }
    if (outcome == ZkOutcome::ok) co_return Status();
    if (outcome != ZkOutcome::connection_loss) co_return zookeeper_error("write", path, outcome);
  }
}

}  // namespace quokka
