#include "broker/failover/replaced_leaders.h"

#include <utility>

#include "broker/control/control_requests.h"
#include "broker/control/coordinator_events.h"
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

// This runs in the queue of control requests.
void end_leaderships(Services& services, const std::map<TopicPartition, PartitionView>& states) {
  ViewHolder& holder = services.get<ViewHolder>();
  const ClusterViewPtr view = holder.get();
  ClusterUpdate update{view->controller(), view->controller_epoch(), view->brokers(), {}};
  size_t ended = 0;
  for (const auto& [tp, state] : states) {
    const PartitionPtr replica = services.get<ReplicaTable>().find(tp.topic, tp.partition);
    if (!replica || !replica->state().is_leader ||
        !replica->step_down(state.leader, state.leader_epoch))
      continue;
    ++ended;
    tell_coordinators_of_stop(services.get<GroupCoordinator>(),
                              services.get<TransactionCoordinator>(), tp.topic, tp.partition,
                              state.leader_epoch);
    tell_coordinators_of_stop(services.get<ShareCoordinator>(), tp.topic, tp.partition,
                              state.leader_epoch);
    const PartitionView* known = view->partition(tp);
    if (known == nullptr || known->leader_epoch >= state.leader_epoch) continue;
    if (update.topics.empty() || update.topics.back().name != tp.topic)
      update.topics.push_back({tp.topic, view->topic(tp.topic)->id, {}});
    update.topics.back().partitions.emplace_back(state).replicas = known->replicas;
  }
  if (!update.topics.empty()) holder.apply(update);
  if (ended > 0)
    log_warn_every(Duration::seconds(1),
                   "Stopped leading {} partitions: their states in ZooKeeper name other leaders, "
                   "and the controller has not reached this broker",
                   ended);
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
    if (state && state->leader == context_.self()) return;
    // The partition is read again if this broker still leads it later.
    watched_.erase(path);
    if (!state) return;
    // The controller writes states in batches, and so they arrive.
    if (found_.empty()) scope_.call_after(Duration::millis(10), [this] { step_down(); });
    found_.insert_or_assign(tp, stored_view(tp.partition, *state, stat.version));
  };
  session_.get(path, Watch::yes, scope_.bind(std::move(on_state)));
}

void ReplacedLeaders::step_down() {
  Services& services = context_.services();
  services.get<ControlRequests>().run(
      [&services, states = std::exchange(found_, {})] { end_leaderships(services, states); });
}

}  // namespace quokka
