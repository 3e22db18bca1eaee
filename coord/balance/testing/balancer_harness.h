// For tests: a BalancerCore on a real ControllerCore. The test plays the brokers, and so decides
// when a new replica catches up.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/balance/balance_json.h"
#include "coord/balance/balancer_core.h"
#include "coord/balance/reporting.h"
#include "coord/controller/reassignment.h"
#include "coord/controller/testing/core_harness.h"
#include "protocol/base/invariants.h"

namespace quokka {

class BalancerHarness {
 public:
  static constexpr int64_t kMib = 1024 * 1024;

  explicit BalancerHarness(int32_t brokers, BalancerSettings its_settings = {})
      : settings(std::move(its_settings)) {
    for (int32_t id = 1; id <= brokers; ++id) cluster.registered[BrokerId(id)] = next_epoch();
    cluster.elect(controller_epoch_);
    balancer.emplace(settings, BalanceIntentions(), std::vector<StoredMove>(), now);
  }

  static Replicas ids(const std::vector<int32_t>& values) {
    Replicas made;
    for (int32_t value : values) made.emplace_back(value);
    return made;
  }
  const Picture& picture() const { return cluster.core->picture(); }

  // The partitions go round the brokers 1 to `brokers`.
  void create_topic(const std::string& name, int32_t partitions, int32_t factor, int32_t brokers) {
    const uint64_t id = cluster.topics.size() + 1;
    TopicAssignment topic{name, TopicId{id, id}, {}, static_cast<int64_t>(id)};
    for (int32_t index = 0; index < partitions; ++index)
      for (int32_t i = 0; i < factor; ++i)
        topic.partitions[PartitionIndex(index)].replicas.emplace_back((index + i) % brokers + 1);
    cluster.topics[name] = topic;
    cluster.read_topics();
  }
  void start_broker(int32_t id) {
    cluster.registered[BrokerId(id)] = next_epoch();
    cluster.handle(BrokersChanged{cluster.live_brokers()});
  }
  void kill_broker(int32_t id) {
    cluster.registered.erase(BrokerId(id));
    cluster.handle(BrokersChanged{cluster.live_brokers()});
  }
  // Replaces all suspicions.
  void suspect(const std::vector<int32_t>& suspects,
               const std::vector<int32_t>& on_probation = {}) {
    Suspicions suspicions;
    for (BrokerId id : ids(suspects))
      suspicions.suspects[id] = {cluster.registered.at(id), "does not respond"};
    for (BrokerId id : ids(on_probation)) suspicions.on_probation.insert(id);
    cluster.handle(SuspicionsChanged{suspicions});
  }
  // Only what the znodes hold survives.
  void fail_over() {
    const std::string intentions = json_of(balancer->intentions());
    const std::string moves = json_of(StoredMoves{1, balancer->executor().stored(), {}});
    cluster.elect(controller_epoch_ = controller_epoch_.next());
    balancer.emplace(settings, *parse_balance_intentions(intentions),
                     parse_stored_moves(moves)->moves, now);
  }

  Status command(BalanceCommand command) {
    Result<BalancerCore::Effects> effects = balancer->on_command(command, picture(), now);
    if (!effects) return effects.error();
    perform(*std::move(effects));
    settle();
    return {};
  }
  // Lets the balancer do all that needs no time.
  void settle() {
    for (int turn = 0; turn < 1000; ++turn)
      if (!perform(balancer->advance(picture(), now))) return;
    ADD_FAILURE() << "the balancer does not stop";
  }
  void wait(int64_t seconds) {
    for (int64_t i = 0; i < seconds; ++i) {
      now = now + Duration::seconds(1);
      settle();
    }
  }

  // The live replicas of the partition join its ISR, unless they are suspected.
  void catch_up(const TopicPartition& tp) {
    const PartitionPicture& partition = *picture().partition(tp);
    const LeaderAndIsr state = *partition.state;
    if (state.leader.value < 0) return;
    Replicas isr = intersection(partition.assignment.replicas, picture().online(tp, partition));
    std::erase_if(isr, [&](BrokerId id) {
      return picture().is_suspected(id, tp) && !contains(state.isr, id);
    });
    if (std::ranges::is_permutation(isr, state.isr)) return;
    const AlterIsr proposal{tp.topic, {}, tp.partition, state.leader_epoch, state.partition_epoch,
                            isr,      {}, false};
    cluster.handle(AlterPartitionRequested{
        {state.leader, cluster.registered.at(state.leader), 3, {cluster.with_epochs(proposal)}}});
  }
  // Each second, all live replicas catch up.
  void run(int64_t seconds) {
    for (int64_t i = 0; i < seconds; ++i) {
      std::vector<TopicPartition> all;
      for (const auto& [tp, state] : cluster.states) all.push_back(tp);
      for (const TopicPartition& tp : all) catch_up(tp);
      wait(1);
    }
  }

  std::map<TopicPartition, Assignment> reassignments() const {
    return cluster.core->reassignments(std::nullopt);
  }
  size_t replicas_on(int32_t id) const { return picture().partitions_on({BrokerId(id)}).size(); }
  BalanceReport report() const { return report_of(*balancer, picture(), {}, now); }
  BrokerReport broker_report(int32_t id) const {
    const std::vector<BrokerReport> brokers = report().brokers;
    const auto found = std::ranges::find(brokers, BrokerId(id), &BrokerReport::id);
    return found == brokers.end() ? BrokerReport() : *found;
  }
  bool has_note(const std::string& text) const {
    return std::ranges::any_of(report().notes,
                               [&](const std::string& note) { return note.contains(text); });
  }

  // A replica outside the ISR has `copied_bytes`.
  Survey survey() const {
    Survey survey;
    for (const auto& [id, broker] : picture().brokers()) {
      if (silent.contains(id)) {
        survey.silent.insert(id);
        continue;
      }
      BrokerSurvey& found = survey.brokers[id] = {!kafka_brokers.contains(id), {{"/data"}}};
      found.store_access = without_store.contains(id) ? StoreAccess::unusable : StoreAccess::usable;
      for (const TopicPartition& tp : picture().partitions_on({id})) {
        const bool is_whole = contains(picture().partition(tp)->state->isr, id);
        found.replicas.push_back({tp, 0, false, is_whole ? partition_bytes : copied_bytes});
        found.replicas.back().is_tiered = is_tiered;
      }
    }
    return survey;
  }
  void poll() { balancer->on_survey(balancer->executor().stored(), survey(), picture(), now); }

  CoreHarness cluster;
  BalancerSettings settings;
  std::optional<BalancerCore> balancer;
  MonoTime now = MonoTime() + Duration::seconds(1000);
  int64_t partition_bytes = 100 * kMib, copied_bytes = 0;
  std::set<BrokerId> silent, kafka_brokers, without_store;
  bool is_tiered = false;  // applies to all topics
  size_t plans = 0, copies = 0;
  std::vector<int64_t> throttles{0};  // the values that the intentions have had

 private:
  BrokerEpoch next_epoch() { return BrokerEpoch(++broker_epoch_); }

  bool perform(BalancerCore::Effects effects) {
    if (throttles.back() != balancer->intentions().throttle)
      throttles.push_back(balancer->intentions().throttle);
    if (effects.job) {
      ++plans;
      balancer->on_planned(run_planning_job(*std::move(effects.job), survey(), {}, 1), now);
      return true;
    }
    const MoveActions& actions = effects.actions;
    if (actions.empty()) return false;
    cluster.handle(ElectionsRequested{ElectionType::preferred, actions.elections});
    cluster.handle(ReassignmentsRequested{actions.reassignments});
    for (const ReassignRequest& request : actions.reassignments) {
      if (const ErrorCode error = cluster.answered->at(request.tp).error; error != ErrorCode::NONE)
        balancer->on_rejected(request, error, picture(), now);
      else if (request.target)
        copies += difference(*request.target, request.expected->replicas).size();
    }
    return true;
  }

  const InvariantChecks invariants_;
  ControllerEpoch controller_epoch_{1};
  int64_t broker_epoch_ = 100;
};

}  // namespace quokka
