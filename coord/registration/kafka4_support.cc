#include "coord/registration/kafka4_support.h"

#include <algorithm>
#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/cluster_version.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

std::string obstacle_in_registration(const std::string& id, const Result<znodes::Broker>& broker) {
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

Kafka4Support::Kafka4Support(ZookeeperSession& session, const ViewHolder& view, Report report)
    : session_(session), view_(view), report_(std::move(report)) {}

void Kafka4Support::on_registrations(const Registrations& registrations) {
  latest_.clear();
  for (const auto& [id, broker] : registrations)
    latest_.emplace_hint(latest_.end(), id, obstacle_in_registration(id, broker));
  read_records();
}

void Kafka4Support::tick() {
  if (needs_retry_) read_records();
  if (has_results_ && view_.get()->revision() != view_revision_) conclude();
}

// If the read fails, the last results stay.
void Kafka4Support::read_records() {
  needs_retry_ = false;
  round_scope_.restart();
  auto on_read = [this](ZkOutcome outcome, std::vector<std::string> ids, const ZnodeStat&) {
    if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node)
      return finish({ids.begin(), ids.end()});
    needs_retry_ = outcome != ZkOutcome::session_expired;
  };
  session_.get_children(std::string(kKafka4Brokers), Watch::no, round_scope_.bind(on_read));
}

void Kafka4Support::finish(const std::set<std::string>& recorded) {
  supporting_ = recorded;
  // In a mixed cluster, the records of all running brokers are removed. Otherwise the last broker
  // of a rollback would keep its record, because no Quokka broker sees it return as Kafka.
  const bool is_mixed =
      std::ranges::any_of(latest_, [](const auto& each) { return !each.second.empty(); });
  // A broker that has just left is judged by its registration, whose record may not be written yet.
  registered_.insert(latest_.begin(), latest_.end());
  for (const auto& [id, earlier] : registered_) {
    const auto current = latest_.find(id);
    const bool has_features =
        !is_mixed && (current != latest_.end() ? current->second : earlier).empty();
    if (has_features != recorded.contains(id)) record(id, has_features);
    if (has_features)
      supporting_.insert(id);
    else
      supporting_.erase(id);
  }
  registered_ = latest_;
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
  for (const auto& [holder, replicas] : view.replica_counts())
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
