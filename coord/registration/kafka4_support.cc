#include "coord/registration/kafka4_support.h"

#include <algorithm>
#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/cluster_version.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

std::string obstacle_in_registration(const std::string& id, const std::string& json) {
  const Result<znodes::Broker> broker = znodes::parse_broker(BrokerId(-1), json);
  if (!broker) return "the registration of broker " + id + " cannot be parsed";
  if (broker->has_kafka4_features) return "";
  if (!broker->is_quokka && !broker->has_consumer_protocol)
    return "broker " + id + " runs Apache Kafka";
  return fmt::format(
      "broker {} has a protocol version below 3.9 (from its server.properties, or else from znode "
      "{}) or runs an older release of Quokka",
      id, znodes::kClusterVersion);
}

}  // namespace

struct Kafka4Support::Round {
  std::map<std::string, std::string> registered;
  std::map<std::string, std::string> json;
  std::set<std::string> recorded;
  size_t reads_pending = 0;
};

Kafka4Support::Kafka4Support(ZookeeperSession& session, const ViewHolder& view, Report report)
    : session_(session), view_(view), report_(std::move(report)) {
  session_.add_listener(*this);
}

Kafka4Support::~Kafka4Support() { session_.remove_listener(*this); }

void Kafka4Support::on_session(SessionEvent event) {
  if (event == SessionEvent::established) read_all();
}

void Kafka4Support::on_watch(WatchEvent, const std::string& path) {
  if (path == znodes::kBrokerIds) read_all();
}

void Kafka4Support::tick() {
  if (needs_retry_) read_all();
  if (has_results_ && view_.get()->revision() != view_revision_) conclude();
}

// A round that has failed is dropped, and the last results stay.
bool Kafka4Support::is_usable(ZkOutcome outcome) {
  if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node) return true;
  needs_retry_ = outcome != ZkOutcome::session_expired;
  round_scope_.restart();
  return false;
}

void Kafka4Support::read_all() {
  needs_retry_ = false;
  round_scope_.restart();
  const auto round = std::make_shared<Round>();
  auto on_recorded = [this, round](ZkOutcome outcome, std::vector<std::string> ids,
                                   const ZnodeStat&) {
    if (!is_usable(outcome)) return;
    round->recorded.insert(ids.begin(), ids.end());
    if (--round->reads_pending == 0) finish(*round);
  };
  auto on_registered = [this, on_recorded, round](ZkOutcome outcome, std::vector<std::string> ids,
                                                  const ZnodeStat&) {
    if (!is_usable(outcome)) return;
    round->reads_pending = ids.size() + 1;
    for (const std::string& id : ids) read_registration(round, id);
    session_.get_children(std::string(kKafka4Brokers), Watch::no, round_scope_.bind(on_recorded));
  };
  session_.get_children(std::string(znodes::kBrokerIds), Watch::yes,
                        round_scope_.bind(on_registered));
}

void Kafka4Support::read_registration(const std::shared_ptr<Round>& round, const std::string& id) {
  auto on_read = [this, id, round](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
    if (!is_usable(outcome)) return;
    if (outcome == ZkOutcome::ok) {
      round->json[id] = data.value_or("");
      round->registered[id] = obstacle_in_registration(id, round->json[id]);
    }
    if (--round->reads_pending == 0) finish(*round);
  };
  session_.get(znodes::child_path(znodes::kBrokerIds, id), Watch::no, round_scope_.bind(on_read));
}

void Kafka4Support::finish(const Round& round) {
  if (observer_) observer_(round.json);
  supporting_ = round.recorded;
  // In a mixed cluster, the records of all running brokers are removed. Otherwise the last broker
  // of a rollback would keep its record, because no Quokka broker sees it return as Kafka.
  const bool is_mixed =
      std::ranges::any_of(round.registered, [](const auto& each) { return !each.second.empty(); });
  // A broker that has just left is judged by its registration, whose record may not be written yet.
  registered_.insert(round.registered.begin(), round.registered.end());
  for (const auto& [id, earlier] : registered_) {
    const auto current = round.registered.find(id);
    const bool has_features =
        !is_mixed && (current != round.registered.end() ? current->second : earlier).empty();
    if (has_features != round.recorded.contains(id)) record(id, has_features);
    if (has_features)
      supporting_.insert(id);
    else
      supporting_.erase(id);
  }
  registered_ = round.registered;
  has_results_ = true;
  conclude();
}

// The results do not matter: every broker does the same, and the next round does it again.
void Kafka4Support::record(const std::string& id, bool has_features) {
  const std::string path = znodes::child_path(kKafka4Brokers, id);
  if (!has_features) return session_.remove(path, kAnyVersion, [](ZkOutcome) {});
  for (const std::string& each : {std::string(kKafka4Brokers), path})
    session_.create(each, std::nullopt, CreateMode::persistent,
                    [](ZkOutcome, const std::string&) {});
}

std::string Kafka4Support::find_obstacle(const ClusterView& view) const {
  for (const auto& [id, obstacle] : registered_)
    if (!obstacle.empty()) return obstacle;
  std::set<BrokerId> holders;
  view.for_each_topic([&](const TopicView& topic) {
    for (const PartitionView& partition : topic.partitions)
      holders.insert(partition.replicas.begin(), partition.replicas.end());
  });
  for (const BrokerId holder : holders)
    if (!supporting_.contains(std::to_string(holder.value)))
      return fmt::format(
          "broker {} is down, holds replicas, and did not offer the features of Kafka 4 when it "
          "last ran (start it with this release of Quokka, or reassign its replicas)",
          holder.value);
  return "";
}

void Kafka4Support::conclude() {
  const ClusterViewPtr view = view_.get();
  view_revision_ = view->revision();
  std::string obstacle = find_obstacle(*view);
  if (obstacle_ == obstacle) return;
  obstacle_ = obstacle;
  if (obstacle.empty())
    log_info("Offering share groups and the other features of Kafka 4: every broker has them");
  else
    log_info("Not offering share groups and the other features of Kafka 4: {}", obstacle);
  report_(std::move(obstacle));
}

}  // namespace quokka
