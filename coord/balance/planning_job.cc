#include "coord/balance/planning_job.h"

#include <algorithm>
#include <utility>

#include "coord/balance/broker_history.h"
#include "coord/balance/topic_patterns.h"
#include "coord/causes/problem.h"
#include "coord/controller/reassignment.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace planning_job {
namespace {

PartitionLoad load_of_partition(const Picture& picture, const TopicPartition& tp,
                                const PartitionPicture& partition) {
  const Assignment& assignment = partition.assignment;
  PartitionLoad load;
  load.index = tp.partition;
  if (partition.state) load.leader = partition.state->leader;
  if (is_reassigned(assignment)) load.hold = PartitionHold::manual_move;
  // A retained replica must not keep the balancer from restoring the other replicas.
  if (is_cancelled(assignment)) load.hold = PartitionHold::own_move;
  if (picture.is_deleting(tp.topic)) load.hold = PartitionHold::deleting;
  load.replicas.reserve(assignment.replicas.size());
  for (BrokerId id : assignment.replicas) {
    ReplicaLoad& replica = load.replicas.emplace_back();
    replica.broker = id;
    replica.is_offline = !picture.is_online(id, tp);
    // A suspected replica is not offline, because that would have it rebuilt.
    replica.is_in_sync = !replica.is_offline && !picture.is_suspected(id, tp) && partition.state &&
                         contains(partition.state->isr, id);
    replica.is_adding = contains(assignment.adding, id);
    replica.is_removing = contains(assignment.removing, id);
  }
  return load;
}

// A replica that a broker reports but is not assigned to it is ignored.
void add_replica(ClusterLoad& load, BrokerId broker, const SurveyedReplica& surveyed) {
  PartitionLoad* partition = find_partition(load, surveyed.partition);
  if (partition == nullptr) return;
  const auto replica = std::ranges::find(partition->replicas, broker, &ReplicaLoad::broker);
  if (replica == partition->replicas.end()) return;
  if (surveyed.is_future) {
    replica->future_dir = surveyed.dir;
    return;
  }
  if (surveyed.is_tiered) load.topics[partition->topic].is_tiered = true;
  replica->dir = surveyed.dir;
  replica->bytes = surveyed.bytes;
  partition->bytes_in = std::max(partition->bytes_in, surveyed.bytes_in);
  partition->bytes_out = std::max(partition->bytes_out, surveyed.bytes_out);
}

// A new replica copies the leader's log. A replica that nobody has reported is assumed to be whole.
void complete_sizes(PartitionLoad& partition) {
  for (const ReplicaLoad& replica : partition.replicas)
    partition.bytes = std::max(partition.bytes, replica.bytes);
  for (const ReplicaLoad& replica : partition.replicas)
    if (replica.broker == partition.leader && replica.dir >= 0) partition.bytes = replica.bytes;
  for (ReplicaLoad& replica : partition.replicas)
    if (replica.dir < 0 && !replica.is_adding) replica.bytes = partition.bytes;
}

void add_survey(ClusterLoad& load, const Survey& survey, PlanningOutcome& outcome) {
  outcome.silent = survey.silent;
  for (BrokerLoad& broker : load.brokers) {
    const auto found = survey.brokers.find(broker.id);
    // A broker that does not report its free space, or has joined since, gets no new replicas.
    if (found == survey.brokers.end()) {
      broker.is_live = broker.can_use_store = false;
      continue;
    }
    broker.can_use_store = found->second.store_access == StoreAccess::usable;
    if (broker.can_use_store) outcome.with_store.insert(broker.id);
    broker.dirs = found->second.dirs;
    broker.can_move_between_dirs = found->second.has_balancer;
    if (!found->second.has_balancer) outcome.kafka_brokers.insert(broker.id);
    for (const SurveyedReplica& replica : found->second.replicas)
      add_replica(load, broker.id, replica);
  }
  for (PartitionLoad& partition : load.partitions) complete_sizes(partition);
}

std::set<BrokerId> brokers_without_store(const ClusterLoad& load) {
  std::set<BrokerId> found;
  const auto needs_store = [](const TopicLoad& each) {
    return each.is_tiered && !each.is_excluded;
  };
  if (std::ranges::none_of(load.topics, needs_store)) return found;
  for (const BrokerLoad& broker : load.brokers)
    if (broker.is_live && !broker.is_decommissioned && !broker.can_use_store)
      found.insert(broker.id);
  return found;
}

int32_t disk_percent_of(const BrokerLoad& broker) {
  int32_t fullest = -1;
  for (const LogDirLoad& dir : broker.dirs) {
    if (dir.total_bytes <= 0 || dir.free_bytes < 0) continue;
    const double free = static_cast<double>(dir.free_bytes) / static_cast<double>(dir.total_bytes);
    fullest = std::max(fullest, static_cast<int32_t>(100 - 100 * std::min(free, 1.0)));
  }
  return fullest;
}

Status exclude_topics(ClusterLoad& load, const std::vector<std::string>& patterns) {
  const Result<std::vector<size_t>> excluded = select_topics(load.topics, patterns);
  if (!excluded) {
    for (TopicLoad& topic : load.topics) topic.is_excluded = true;
    return excluded.error();
  }
  for (size_t index : *excluded) load.topics[index].is_excluded = true;
  return {};
}

// An internal topic changes only if it is named, because a pattern such as `.*` is meant for the
// topics of applications. It need not exist.
std::set<size_t> topics_of(const ReplicationFactorChange& change, const PlanningJob& job,
                           Status& status) {
  std::set<size_t> selected;
  for (const std::string& pattern : change.topic_patterns) {
    Result<std::vector<size_t>> topics = select_topics(job.load.topics, {pattern});
    if (!topics) {
      status = topics.error();
      continue;
    }
    std::erase_if(*topics, [&](size_t topic) {
      const std::string& name = job.load.topics[topic].name;
      return job.topics_created.at(topic) > change.newest_topic ||
             (is_internal_topic(name) && name != pattern);
    });
    if (topics->empty() && !is_internal_topic(pattern))
      status = invalid_request("No topic is named '" + pattern.substr(0, 300) +
                               "' or matches it as a regular expression.");
    selected.insert(topics->begin(), topics->end());
  }
  if (selected.empty() && status) status = invalid_request("No internal topic exists yet.");
  return selected;
}

std::vector<PlanningOutcome::Change> set_replication_factors(PlanningJob& job) {
  ClusterLoad& load = job.load;
  std::vector<PlanningOutcome::Change> changes(job.replication_factors.size());
  std::vector<std::set<size_t>> selected;
  std::map<size_t, size_t> change_of_topic;
  for (size_t i = 0; i < changes.size(); ++i) {
    selected.push_back(topics_of(job.replication_factors[i], job, changes[i].selection));
    for (size_t topic : selected.back()) {
      load.topics[topic].wanted_replication_factor = job.replication_factors[i].replication_factor;
      change_of_topic[topic] = i;
    }
  }
  for (const PartitionLoad& partition : load.partitions) {
    const int32_t factor = load.topics[partition.topic].wanted_replication_factor;
    if (factor == 0 || partition.hold == PartitionHold::deleting) continue;
    // A move in progress may still be cancelled.
    if (std::ssize(partition.replicas) != factor ||
        std::ranges::any_of(partition.replicas, &ReplicaLoad::is_adding))
      changes[change_of_topic.at(partition.topic)].is_finished = false;
  }
  // A change must outlive the earlier ones that it overrides, or they would apply again.
  std::set<size_t> pending;
  const auto is_pending = [&](size_t topic) { return pending.contains(topic); };
  for (size_t i = 0; i < changes.size(); ++i) {
    if (std::ranges::any_of(selected[i], is_pending)) changes[i].is_finished = false;
    if (!changes[i].is_finished) pending.insert(selected[i].begin(), selected[i].end());
  }
  return changes;
}

// A broker in maintenance may be switched off at any time. It gets replicas only if a mandatory
// move has no other safe destination, and never all replicas of a partition.
BalancePlan plan_around_maintenance(PlanningJob& job) {
  std::vector<BrokerLoad*> avoided;
  for (BrokerLoad& broker : job.load.brokers)
    if (job.in_maintenance.contains(broker.id) && std::exchange(broker.is_live, false))
      avoided.push_back(&broker);
  BalancePlan plan = plan_moves(job.load, *job.goals);
  const bool lacks_brokers = std::ranges::any_of(plan.blocked, [](const BlockedMove& blocked) {
    return is_mandatory(blocked.reason) &&
           (blocked.obstacle == Obstacle::too_few_brokers ||
            blocked.obstacle == Obstacle::too_few_racks || blocked.obstacle == Obstacle::no_space);
  });
  if (!avoided.empty() && lacks_brokers) {
    for (BrokerLoad* broker : avoided) broker->is_live = true;
    plan = plan_moves(job.load, *job.goals);
  }
  const auto is_in_maintenance = [&](BrokerId id) { return job.in_maintenance.contains(id); };
  std::erase_if(plan.moves, [&](const PlannedMove& move) {
    // The controller would reject this election.
    if (move.from == move.to) return is_in_maintenance(move.to.front());
    if (!std::ranges::all_of(move.to, is_in_maintenance)) return false;
    plan.blocked.push_back({move.partition, move.reason, Obstacle::too_few_brokers,
                            "All its replicas would be on brokers in maintenance. Undo the "
                            "maintenance of one."});
    return true;
  });
  return plan;
}

// The planner gives a suspect no new replicas. A move must also wait if it would copy from a
// suspect, or keep one: it could not complete, or would leave the partition with the suspect.
void avoid_suspects(PlanningJob& job, BalancePlan& plan) {
  const std::map<BrokerId, Suspect>& suspects = job.suspicions.suspects;
  if (suspects.empty()) return;
  std::erase_if(plan.dir_moves,
                [&](const PlannedDirMove& move) { return suspects.contains(move.broker); });
  std::erase_if(plan.moves, [&](const PlannedMove& move) {
    const BrokerId leader = find_partition(job.load, move.partition)->leader;
    const auto needed = std::ranges::find_if(suspects, [&](const auto& each) {
      return (each.first == leader || contains(move.to, each.first)) &&
             each.second.covers(move.partition);
    });
    if (needed == suspects.end()) return false;
    if (is_mandatory(move.reason))
      plan.blocked.push_back({move.partition, move.reason, Obstacle::replica_offline,
                              "The move needs its replica on " + brokers_text({needed->first}) +
                                  ", which is suspected. It starts when the suspicion has ended."});
    return true;
  });
}

// Keeps moves from electing a broker on probation. Such a broker may become the preferred leader,
// because MoveExecutor does not elect it. But a reassignment that removes the leader elects the
// first replica by itself, so another replica is put first then.
void avoid_probation(PlanningJob& job, const std::set<BrokerId>& with_store, BalancePlan& plan) {
  const auto may_lead = [&](BrokerId id) { return !job.suspicions.on_probation.contains(id); };
  std::erase_if(plan.moves, [&](const PlannedMove& move) {
    return move.from == move.to && !may_lead(move.to.front());
  });
  for (PlannedMove& move : plan.moves) {
    if (may_lead(move.to.front())) continue;
    const PartitionLoad& partition = *find_partition(job.load, move.partition);
    const auto is_better = [&](BrokerId id) {
      return may_lead(id) &&
             (!job.load.topics[partition.topic].is_tiered || with_store.contains(id));
    };
    if (!contains(move.to, partition.leader))
      std::rotate(move.to.begin(), std::ranges::find_if(move.to, is_better), move.to.end());
  }
}

}  // namespace
}  // namespace planning_job

ClusterLoad load_of(const Picture& picture) {
  ClusterLoad load;
  for (const auto& [id, count] : count_replicas(picture)) {
    BrokerLoad& broker = load.brokers.emplace_back();
    broker.id = id;
    broker.is_live = picture.is_eligible(id) && picture.suspect(id) == nullptr;
    if (const LiveBroker* live = picture.broker(id)) broker.rack = live->view.rack;
  }
  for (const auto& [name, topic] : picture.topics()) {
    TopicPartition tp{name, {}};
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.assignment.replicas.empty()) continue;
      tp.partition = index;
      load.partitions.push_back(planning_job::load_of_partition(picture, tp, partition));
      load.partitions.back().topic = static_cast<uint32_t>(load.topics.size());
    }
    load.topics.emplace_back().name = name;
  }
  return load;
}

PartitionLoad* find_partition(ClusterLoad& load, const TopicPartition& tp) {
  const auto topic = std::ranges::lower_bound(load.topics, tp.topic, {}, &TopicLoad::name);
  if (topic == load.topics.end() || topic->name != tp.topic) return nullptr;
  const std::pair wanted(static_cast<uint32_t>(topic - load.topics.begin()), tp.partition.value);
  const auto key = [](const PartitionLoad& each) {
    return std::pair(each.topic, each.index.value);
  };
  const auto found = std::ranges::lower_bound(load.partitions, wanted, {}, key);
  return found != load.partitions.end() && key(*found) == wanted ? &*found : nullptr;
}

PlanningOutcome run_planning_job(PlanningJob job, const Survey& survey,
                                 const std::map<std::string, int32_t>& min_insync_replicas,
                                 int32_t min_insync_replicas_default) {
  PlanningOutcome outcome;
  ClusterLoad& load = job.load;
  planning_job::add_survey(load, survey, outcome);
  const std::vector<BrokerShare> shares = current_shares(load);
  for (size_t i = 0; i < shares.size(); ++i)
    outcome.measured[load.brokers[i].id] = {shares[i],
                                            planning_job::disk_percent_of(load.brokers[i])};
  if (!job.goals) return outcome;

  for (TopicLoad& topic : load.topics) {
    const auto found = min_insync_replicas.find(topic.name);
    topic.min_insync_replicas =
        found == min_insync_replicas.end() ? min_insync_replicas_default : found->second;
  }
  outcome.exclusion = planning_job::exclude_topics(load, job.excluded_topics);
  outcome.has_suspects = !job.suspicions.suspects.empty();
  outcome.changes = planning_job::set_replication_factors(job);
  if (std::ranges::any_of(job.awaited, [&](BrokerId id) { return survey.silent.contains(id); }))
    job.goals->even_out = false;
  outcome.evens_out = job.goals->even_out;
  outcome.plan = planning_job::plan_around_maintenance(job);
  planning_job::avoid_suspects(job, outcome.plan);
  planning_job::avoid_probation(job, outcome.with_store, outcome.plan);
  outcome.without_store = planning_job::brokers_without_store(load);
  for (size_t i = 0; i < outcome.plan.shares_after.size(); ++i)
    outcome.shares_after[load.brokers[i].id] = outcome.plan.shares_after[i];
  return outcome;
}

}  // namespace quokka
