#include "broker/failover/replaced_leaders.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/control/control_requests.h"
#include "broker/control/coordinator_events.h"
#include "broker/peers/peer_router.h"
#include "broker/replica/replica_control.h"
#include "coord/causes/problem.h"
#include "coord/znodes/failure_report.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

std::vector<TopicPartition> replicated_leaderships(const ReplicaTable& replicas) {
  std::vector<TopicPartition> led;
  for (const PartitionPtr& partition : replicas.all())
    if (const Partition::State state = partition->state(); state.is_leader && state.replicas > 1)
      led.push_back(partition->name());
  std::ranges::sort(led);
  return led;
}

PartitionView stored_view(PartitionIndex index, const znodes::PartitionState& state,
                          int32_t version) {
  PartitionView view;
  view.index = index;
  view.leader = state.leader;
  view.leader_epoch = state.leader_epoch;
  view.controller_epoch = state.controller_epoch;
  view.partition_epoch = PartitionEpoch(version);
  view.isr = state.isr;
  view.recovering = state.leader_recovery_state == znodes::LeaderRecoveryState::recovering;
  view.eligibility = state.eligibility;
  return view;
}

// The znodes of one topic, and of those of its partitions whose state names another leader.
struct StoredTopic {
  std::string name;
  std::map<PartitionIndex, PartitionView> states;
  std::optional<znodes::Topic> znode{};  // nullopt if it could not be read
  int64_t created = -1;
};

// Returns the follower role that `state` gives the replica. Returns nullopt if the topic may have
// been recreated, or if a reassignment may have removed the replica.
std::optional<ReplicaTable::RoleChange> follower_role(const Partition& replica,
                                                      const StoredTopic& topic,
                                                      const PartitionView& state,
                                                      Incarnation self) {
  if (!topic.znode || topic.znode->id.is_zero() || topic.znode->id != replica.topic_id())
    return std::nullopt;
  const auto replicas = topic.znode->partitions.find(state.index);
  const bool may_be_removed =
      topic.znode->removing.contains(state.index) && !std::ranges::contains(state.isr, self.id);
  if (replicas == topic.znode->partitions.end() || may_be_removed ||
      !std::ranges::contains(replicas->second, self.id))
    return std::nullopt;
  const PartitionRole role{state.controller_epoch, state.leader, state.leader_epoch,
                           state.partition_epoch,  state.isr,    replicas->second};
  return ReplicaTable::RoleChange{replica.name(), replica.topic_id(), self.epoch, role,
                                  topic.created};
}

void unload_coordinators(Services& services, const TopicPartition& name, LeaderEpoch epoch) {
  tell_coordinators_of_stop(services.get<GroupCoordinator>(),
                            services.get<TransactionCoordinator>(), name.topic, name.partition,
                            epoch);
  tell_coordinators_of_stop(services.get<ShareCoordinator>(), name.topic, name.partition, epoch);
}

// This runs in the queue of control requests. A peer that follows an older controller may know
// leader epochs that a restore of ZooKeeper has undone.
void adopt_leaders(Services& services, const PartitionLeaders& leaders) {
  auto& holder = services.get<ViewHolder>();
  const ClusterViewPtr view = holder.get();
  ClusterUpdate update{view->controller(), view->controller_epoch(), {}, {}, true};
  size_t ended = 0;
  for (const HeartbeatLeader& each : leaders) {
    const TopicView* topic = view->topic(each.topic_id);
    const PartitionView* known = topic != nullptr ? topic->partition(each.partition) : nullptr;
    if (known == nullptr || each.leader.value < 0 || each.leader_epoch <= known->leader_epoch ||
        each.controller_epoch < view->controller_epoch())
      continue;
    const PartitionPtr replica = services.get<ReplicaTable>().find(topic->name, each.partition);
    if (replica && replica->topic_id() == each.topic_id && replica->state().is_leader &&
        replica->control().step_down(each.leader, each.leader_epoch)) {
      unload_coordinators(services, replica->name(), each.leader_epoch);
      ++ended;
    }
    PartitionView newer = *known;
    newer.leader = each.leader;
    newer.leader_epoch = each.leader_epoch;
    // The rest of the state is unknown. A controller on this broker ignores a state without an ISR.
    newer.isr.clear();
    newer.eligibility = {};
    newer.eligibility.outage_epoch = known->eligibility.outage_epoch;
    if (update.topics.empty() || update.topics.back().id != topic->id)
      update.topics.push_back({topic->name, topic->id, {}});
    update.topics.back().partitions.push_back(std::move(newer));
  }
  if (!update.topics.empty()) holder.apply(update);
  if (ended > 0)
    log_warn(
        "Stopped leading {} partitions: this broker has lost ZooKeeper, and another broker "
        "knows their new leaders",
        ended);
}

// This runs in the queue of control requests.
void end_leaderships(Services& services, const StoredTopic& topic, Incarnation self) {
  auto& replicas = services.get<ReplicaTable>();
  auto& holder = services.get<ViewHolder>();
  const ClusterViewPtr view = holder.get();
  TopicView changed{topic.name, {}, {}};
  size_t ended = 0;
  for (const auto& [index, state] : topic.states) {
    const PartitionPtr replica = replicas.find(topic.name, index);
    if (!replica) continue;
    const bool has_led = replica->state().is_leader;
    const auto role = follower_role(*replica, topic, state, self);
    if (!(has_led || role) || !replica->control().step_down(state.leader, state.leader_epoch))
      continue;
    if (has_led) ++ended;
    unload_coordinators(services, replica->name(), state.leader_epoch);
    if (role) replicas.become({*role});
    const PartitionView* known = view->partition(topic.name, index);
    if (known == nullptr || known->leader_epoch >= state.leader_epoch) continue;
    PartitionView newer = state;
    newer.replicas = known->replicas;
    changed.partitions.push_back(std::move(newer));
  }
  if (!changed.partitions.empty())
    holder.apply({view->controller(), view->controller_epoch(), view->brokers(), {changed}});
  if (ended > 0)
    log_warn_every(
        Duration::seconds(1),
        "Stopped leading {} partitions of topic {}: their states in ZooKeeper name other "
        "leaders, and the controller has not reached this broker",
        ended, topic.name);
}

}  // namespace

ReplacedLeaders::ReplacedLeaders(NodeContext& context)
    : context_(context),
      session_(context.services().get<ZookeeperSession>()),
      scope_(context.loop()) {
  session_.add_listener(*this);
}

ReplacedLeaders::~ReplacedLeaders() { session_.remove_listener(*this); }

void ReplacedLeaders::set_suspected(bool is_suspected) {
  if (!is_suspected) return forget_all();
  if (std::exchange(is_listing_, true)) return;
  const ReplicaTable& replicas = context_.services().get<ReplicaTable>();
  scope_.on_pool(
      context_.pool(), [&replicas] { return replicated_leaderships(replicas); },
      [this](const std::vector<TopicPartition>& led) {
        is_listing_ = false;
        for (const TopicPartition& tp : led) {
          const std::string path = znodes::partition_state_path(tp.topic, tp.partition);
          if (watched_.emplace(path, tp).second) read(path, tp);
        }
      });
}

void ReplacedLeaders::on_leaders(PartitionLeaders leaders) {
  if (context_.is_stopping()) return;
  informed_until_ =
      context_.loop().now() + Duration::millis(context_.config().zookeeper_session_timeout_ms);
  Services& services = context_.services();
  services.get<ControlRequests>().run_without_zookeeper(
      [&services, leaders = std::move(leaders)] { adopt_leaders(services, leaders); });
}

void ReplacedLeaders::on_lost_peers(const Reachability::LostPeers& peers) {
  const BrokerIsolation next = isolation_rule_.update(
      peers, context_.view().get()->brokers(),
      Duration::millis(context_.config().zookeeper_session_timeout_ms), context_.loop().now());
  // A peer that this broker cannot reach may still send it the new leaders.
  context_.services().get<ReplicaTable>().set_withholds_metadata(
      next.is_recent && next.is_minority && context_.loop().now() >= informed_until_);
  if (next == std::exchange(isolation_, next)) return;
  if (!next.lost_peers.empty())
    log_warn("{}", explain_isolation(context_.self(), next).cause);
  else if (peers.all.empty())
    log_info("This broker is no longer isolated");
  else
    log_warn(
        "Assuming that ZooKeeper is down for all brokers, and accepting acks=1 again. Those "
        "records will be set aside if it is reachable for {}",
        brokers_text(peers.all));
  // A client whose transaction is being verified with a lost peer would wait for a timeout.
  const auto fail_requests = [&router = context_.services().get<PeerRouter>(), next] {
    for (const BrokerId id : next.lost_peers) router.reconnect(id);
  };
  context_.services().get<ControlRequests>().run_without_zookeeper(
      [&replicas = context_.services().get<ReplicaTable>(), &loop = context_.loop(), next,
       fail_requests] {
        for (const PartitionPtr& partition : replicas.all())
          partition->control().on_isolation(next);
        loop.post(fail_requests);
      });
}

void ReplacedLeaders::forget_all() {
  scope_.restart();
  is_listing_ = false;
  watched_.clear();
  found_.clear();
}

void ReplacedLeaders::on_session(SessionEvent event) {
  if (event == SessionEvent::expired) forget_all();
}

void ReplacedLeaders::on_watch(WatchEvent, const std::string& path) {
  if (const auto found = watched_.find(path); found != watched_.end()) read(path, found->second);
}

void ReplacedLeaders::read(const std::string& path, const TopicPartition& tp) {
  auto on_state = [this, path, tp](ZkOutcome outcome, const ZnodeData& data,
                                   const ZnodeStat& stat) {
    const Result<znodes::PartitionState> state =
        znodes::parse_partition_state(tp, outcome == ZkOutcome::ok ? data.value_or("") : "");
    // The partition is read again if this broker still leads it later.
    if (!state) watched_.erase(path);
    if (!state || state->leader == context_.self()) return;
    // The controller writes states in batches, so a short delay lets one read of a topic's znode
    // serve many partitions.
    if (found_.empty()) scope_.call_after(Duration::millis(10), [this] { read_topics(); });
    found_[tp.topic].insert_or_assign(tp.partition,
                                      stored_view(tp.partition, *state, stat.version));
  };
  session_.get(path, Watch::yes, scope_.bind(std::move(on_state)));
}

void ReplacedLeaders::read_topics() {
  for (auto& [name, states] : std::exchange(found_, {})) {
    auto on_topic = [this, topic = StoredTopic{name, std::move(states)}](
                        ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) mutable {
      if (outcome == ZkOutcome::ok)
        if (Result<znodes::Topic> parsed = znodes::parse_topic(topic.name, data.value_or("")))
          topic.znode = *std::move(parsed);
      topic.created = stat.czxid;
      const Incarnation self{context_.self(), BrokerEpoch(context_.broker_epoch().load())};
      Services& services = context_.services();
      services.get<ControlRequests>().run([&services, stored = std::move(topic), self] {
        end_leaderships(services, stored, self);
      });
    };
    session_.get(znodes::topic_path(name), Watch::no, scope_.bind(std::move(on_topic)));
  }
}

}  // namespace quokka
