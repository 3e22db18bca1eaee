#include "coord/controller/runner/cluster_reader.h"

#include "coord/controller/runner/state_znode.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/admin.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr int32_t kLeaderEpochMax = INT32_MAX - 1'000'000;  // it must be able to rise

// A broker named twice by hand would count as two replicas.
Replicas without_repeats(const Replicas& replicas) {
  Replicas once;
  for (BrokerId id : replicas)
    if (!contains(once, id)) once.push_back(id);
  return once;
}

std::optional<TopicAssignment> assignment_of(const std::string& name, const ZnodeData& data, const ZnodeStat& stat) {
  auto parsed = znodes::parse_topic(name, data ? *data : std::string());
  if (parsed && parsed->partitions.empty())
    parsed = Error{ErrorCode::UNKNOWN_SERVER_ERROR, "znode " + znodes::topic_path(name) + " names no partitions"};
  if (!parsed) {
    log_error("Ignoring the znode of topic {}, because it cannot be parsed. Repair the znode; no restart is needed: {}", name,
              parsed.error().message);
    return std::nullopt;
  }
  TopicAssignment topic{name, parsed->id, {}, stat.czxid, stat.children > 0};
  topic.first_leader_epoch = parsed->first_leader_epoch;
  for (auto& [index, replicas] : parsed->partitions) topic.partitions[index].replicas = without_repeats(replicas);
  for (auto& [index, replicas] : parsed->adding)
    if (auto found = topic.partitions.find(index); found != topic.partitions.end()) found->second.adding = std::move(replicas);
  for (auto& [index, replicas] : parsed->removing)
    if (auto found = topic.partitions.find(index); found != topic.partitions.end()) found->second.removing = std::move(replicas);
  return topic;
}

}  // namespace

std::string state_znode(const LeaderAndIsr& state) {
  znodes::PartitionState znode;
  znode.leader = state.leader;
  znode.leader_epoch = state.leader_epoch;
  znode.controller_epoch = state.controller_epoch;
  znode.isr = state.isr;
  znode.eligibility = state.eligibility;
  znode.leader_recovery_state = state.recovering ? znodes::LeaderRecoveryState::recovering : znodes::LeaderRecoveryState::recovered;
  return znodes::encode(znode);
}

std::optional<LeaderAndIsr> parse_state_znode(const TopicPartition& tp, const ZnodeData& data, const ZnodeStat& stat) {
  auto parsed = znodes::parse_partition_state(tp, data ? *data : std::string());
  if (parsed && (parsed->leader_epoch.value < 0 || parsed->leader_epoch.value > kLeaderEpochMax))
    parsed = Error{ErrorCode::UNKNOWN_SERVER_ERROR, "leader epoch " + std::to_string(parsed->leader_epoch.value) + " is out of range"};
  if (parsed && parsed->isr.empty() && !parsed->eligibility.is_restored)
    parsed = Error{ErrorCode::UNKNOWN_SERVER_ERROR, "the in-sync set is empty"};
  if (!parsed) {
    log_error("Leaving partition {} as it is, because its state in {} cannot be parsed. Repair the znode; no restart is needed: {}", tp,
              znodes::partition_state_path(tp.topic, tp.partition), parsed.error().message);
    return std::nullopt;
  }
  LeaderAndIsr state;
  state.leader = parsed->leader;
  state.leader_epoch = parsed->leader_epoch;
  state.controller_epoch = parsed->controller_epoch;
  state.isr = without_repeats(parsed->isr);
  state.eligibility = parsed->eligibility;
  // Written by hand: who is not in sync must not lead.
  if (state.leader.value >= 0 && !contains(state.isr, state.leader)) {
    log_error("Electing a new leader for partition {}: {} names broker {} as leader, which is not among the in-sync replicas {}", tp,
              znodes::partition_state_path(tp.topic, tp.partition), state.leader, str(state.isr));
    state.leader = kNoLeader;
  }
  state.recovering = parsed->leader_recovery_state == znodes::LeaderRecoveryState::recovering;
  state.partition_epoch = PartitionEpoch(stat.version);
  return state;
}

bool ClusterReader::check(ZkOutcome outcome, const std::string& path) {
  if (stopped_) return false;
  if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node) return true;
  stopped_ = true;
  failed_(outcome, path);
  return false;
}

// ---- Many reads, a window of them under way

struct ClusterReader::Batch {
  std::vector<std::string> paths;
  Watch watch = Watch::no;
  Function<void(size_t, ZkOutcome, ZnodeData, const ZnodeStat&)> each;
  Task all;
  Wanted wanted = Wanted::data;
  size_t started = 0;
  size_t finished = 0;
};

void ClusterReader::get_all(std::vector<std::string> paths, Watch watch, Function<void(size_t, ZkOutcome, ZnodeData, const ZnodeStat&)> each, Task all,
                            Wanted wanted) {
  auto batch = std::make_shared<Batch>();
  batch->wanted = wanted;
  batch->paths = std::move(paths);
  batch->watch = watch;
  batch->each = std::move(each);
  batch->all = std::move(all);
  if (batch->paths.empty()) return batch->all();
  for (size_t i = 0; i < kReadsInFlightMax && i < batch->paths.size(); ++i) get_next(batch);
}

void ClusterReader::get_next(const std::shared_ptr<Batch>& batch) {
  const size_t index = batch->started++;
  auto on_read = [self = shared_from_this(), batch, index](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
    const bool is_reported = outcome == ZkOutcome::no_auth && batch->wanted == Wanted::stat;
    if (!self->check(is_reported ? ZkOutcome::ok : outcome, batch->paths[index])) return;
    batch->each(index, outcome, std::move(data), stat);
    if (++batch->finished == batch->paths.size())
      batch->all();
    else if (batch->started < batch->paths.size())
      self->get_next(batch);
  };
  if (batch->wanted == Wanted::data) return session_.get(batch->paths[index], batch->watch, std::move(on_read));
  session_.exists(batch->paths[index], batch->watch, [on_read](ZkOutcome outcome, const ZnodeStat& stat) { on_read(outcome, std::nullopt, stat); });
}

void ClusterReader::children(std::string path, Function<void(std::vector<std::string>)> done) {
  std::string at = path;
  session_.get_children(std::move(path), guard_on("H36 a") ? Watch::yes : Watch::no,
                        [self = shared_from_this(), at = std::move(at), done = std::move(done)](ZkOutcome outcome, std::vector<std::string> names,
                                                                                                const ZnodeStat&) mutable {
                          if (!self->check(outcome, at)) return;
                          if (outcome == ZkOutcome::ok) return done(std::move(names));
                          log_warn("Creating znode {}, which is missing", at);
                          ensure_path(self->session_, at, [self, at, done = std::move(done)](const Status& status) mutable {
                            if (self->check(status ? ZkOutcome::ok : ZkOutcome::failed, at)) self->children(std::move(at), std::move(done));
                          });
                        });
}

// ---- What there is

void ClusterReader::brokers(Function<void(Brokers)> done) {
  children(std::string(znodes::kBrokerIds), [self = shared_from_this(), done = std::move(done)](std::vector<std::string> names) mutable {
    struct Reading {
      std::vector<BrokerId> ids;
      Brokers brokers;
    };
    auto reading = std::make_shared<Reading>();
    std::vector<std::string> paths;
    for (const std::string& name : names) {
      const bool is_number = !name.empty() && name.size() <= 10 && name.find_first_not_of("0123456789") == std::string::npos;
      if (!is_number || std::stoll(name) > INT32_MAX) {
        log_error("Ignoring znode /brokers/ids/{}: its name is not a broker id", name);
        continue;
      }
      reading->ids.emplace_back(static_cast<int32_t>(std::stoll(name)));
      paths.push_back(znodes::broker_path(reading->ids.back()));
    }
    self->get_all(
        std::move(paths), guard_on("H36 b") ? Watch::yes : Watch::no,
        [reading](size_t index, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
          if (outcome != ZkOutcome::ok) return;
          const BrokerId id = reading->ids[index];
          auto parsed = znodes::parse_broker(id, data ? *data : std::string());
          if (!parsed) {
            log_error("Cannot parse the registration of broker {}. Restart the broker, which writes it again: {}", id, parsed.error().message);
            reading->brokers.unreadable.emplace(id, stat.czxid);
            return;
          }
          reading->brokers.found.push_back({BrokerView{id, std::move(parsed->endpoints), std::move(parsed->rack)}, BrokerEpoch(stat.czxid),
                                            parsed->has_eligibility, parsed->has_metadata_digests, parsed->has_generations});
          reading->brokers.found.back().view.has_heartbeats = parsed->has_heartbeats;
        },
        [reading, done = std::move(done)]() mutable { done(std::move(reading->brokers)); });
  });
}

void ClusterReader::deletion_requests(std::set<std::string> known, Function<void(DeletionRequests)> done) {
  auto on_listed = [self = shared_from_this(), known = std::move(known), done = std::move(done)](std::vector<std::string> names) mutable {
    std::erase_if(names, [&](const std::string& name) { return known.contains(name); });
    std::vector<std::string> paths;
    for (const std::string& name : names) paths.push_back(znodes::delete_topic_path(name));
    const auto found = std::make_shared<DeletionRequests>();
    self->get_all(
        std::move(paths), Watch::no,
        [found, names = std::move(names)](size_t index, ZkOutcome outcome, ZnodeData, const ZnodeStat& stat) {
          if (outcome == ZkOutcome::ok) found->emplace(names[index], stat.czxid);
          if (outcome != ZkOutcome::no_auth) return;
          log_error("The ACL of {} does not let the brokers read it, so the request counts as older than its topic. Delete the topic with "
                    "kafka-topics.sh instead", znodes::delete_topic_path(names[index]));
          found->emplace(names[index], 0);
        },
        [found, done = std::move(done)]() mutable { done(std::move(*found)); }, Wanted::stat);
  };
  children(std::string(znodes::kDeleteTopics), std::move(on_listed));
}

void ClusterReader::topics(std::vector<std::string> names, Function<void(std::vector<TopicAssignment>)> done) {
  struct Reading {
    std::vector<std::string> names;
    std::vector<TopicAssignment> found;
  };
  auto reading = std::make_shared<Reading>();
  std::vector<std::string> paths;
  for (const std::string& name : names) paths.push_back(znodes::topic_path(name));
  reading->names = std::move(names);
  get_all(
      std::move(paths), guard_on("H36 c") ? Watch::yes : Watch::no,
      [reading](size_t index, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
        if (outcome != ZkOutcome::ok) return;
        if (auto topic = assignment_of(reading->names[index], data, stat)) reading->found.push_back(std::move(*topic));
      },
      [reading, done = std::move(done)]() mutable { done(std::move(reading->found)); });
}

void ClusterReader::topic(std::string name, Function<void(std::optional<TopicAssignment>, bool)> done) {
  const std::string path = znodes::topic_path(name);
  session_.get(path, guard_on("H36 c") ? Watch::yes : Watch::no,
               [self = shared_from_this(), path, name = std::move(name), done = std::move(done)](ZkOutcome outcome, ZnodeData data,
                                                                                                 const ZnodeStat& stat) mutable {
                 if (!self->check(outcome, path)) return;
                 if (outcome == ZkOutcome::no_node) return done(std::nullopt, true);
                 done(assignment_of(name, data, stat), false);
               });
}

void ClusterReader::data(std::string path, Function<void(ZnodeData)> done) {
  const auto found = std::make_shared<ZnodeData>();
  get_all(
      {std::move(path)}, Watch::no, [found](size_t, ZkOutcome, ZnodeData read, const ZnodeStat&) { *found = std::move(read); },
      [found, done = std::move(done)]() mutable { done(std::move(*found)); });
}

void ClusterReader::states(std::vector<TopicPartition> partitions, Watch watch, Function<void(States)> done) {
  struct Reading {
    std::vector<TopicPartition> partitions;
    States found;
  };
  auto reading = std::make_shared<Reading>();
  std::vector<std::string> paths;
  paths.reserve(partitions.size());
  for (const TopicPartition& tp : partitions) paths.push_back(znodes::partition_state_path(tp.topic, tp.partition));
  reading->partitions = std::move(partitions);
  get_all(
      std::move(paths), watch,
      [reading](size_t index, ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
        if (outcome != ZkOutcome::ok) return;
        const TopicPartition& tp = reading->partitions[index];
        auto state = parse_state_znode(tp, data, stat);
        if (!state) {
          reading->found.unreadable.insert(tp);
          return;
        }
        // Without a leader nobody led on, and the logs are compared anyway.
        if (state->leader.value >= 0) {
          for (const BrokerId id : state->isr) {
            const auto [since, is_first] = reading->found.in_sync_since.try_emplace(id, stat.mzxid);
            if (!is_first) since->second = std::min(since->second, BrokerEpoch(stat.mzxid));
          }
        }
        reading->found.states.emplace(tp, std::move(*state));
      },
      [reading, done = std::move(done)]() mutable { done(std::move(reading->found)); });
}

void ClusterReader::confirm(std::map<TopicPartition, LeaderAndIsr> told,
                            Function<void(std::map<TopicPartition, LeaderAndIsr>, std::vector<TopicPartition>)> done) {
  struct Reading {
    std::map<TopicPartition, LeaderAndIsr> states;
    std::vector<TopicPartition> others;
    size_t under_way = 1;  // until all have begun
    Function<void(std::map<TopicPartition, LeaderAndIsr>, std::vector<TopicPartition>)> done;

    void finish_one() {
      if (--under_way == 0) done(std::move(states), std::move(others));
    }
  };
  auto reading = std::make_shared<Reading>();
  reading->done = std::move(done);
  reading->states = std::move(told);
  std::vector<ZkOp> ops;
  std::vector<TopicPartition> checked;
  const auto check_all = [&] {
    ++reading->under_way;
    session_.multi(std::exchange(ops, {}), [self = shared_from_this(), reading, checked = std::exchange(checked, {})](const MultiResult& result) {
      if (result.outcome == ZkOutcome::session_expired)
        self->check(result.outcome, znodes::partition_state_path(checked[0].topic, checked[0].partition));
      if (self->stopped_) return;
      if (result.outcome != ZkOutcome::ok) {
        for (const TopicPartition& tp : checked) reading->states.erase(tp);
        reading->others.insert(reading->others.end(), checked.begin(), checked.end());
      }
      reading->finish_one();
    });
  };
  for (const auto& [tp, state] : reading->states) {
    ops.push_back(ZkOp::check(znodes::partition_state_path(tp.topic, tp.partition), state.partition_epoch.value));
    checked.push_back(tp);
    if (ops.size() == kChecksMax) check_all();
  }
  if (!ops.empty()) check_all();
  reading->finish_one();
}

void ClusterReader::unclean_allowed(std::set<std::string> topics, bool otherwise, Function<void(std::set<std::string>)> done) {
  struct Reading {
    std::vector<std::string> names;
    std::set<std::string> allowed;
  };
  auto reading = std::make_shared<Reading>();
  std::vector<std::string> paths;
  for (const std::string& name : topics) {
    reading->names.push_back(name);
    paths.push_back(znodes::config_path(znodes::ConfigType::topics, name));
  }
  get_all(
      std::move(paths), Watch::no,
      [reading, otherwise](size_t index, ZkOutcome outcome, ZnodeData data, const ZnodeStat&) {
        bool allowed = otherwise;
        if (outcome == ZkOutcome::ok && data && !data->empty()) {
          auto parsed = znodes::parse_config(znodes::config_path(znodes::ConfigType::topics, reading->names[index]), *data);
          if (!parsed) {
            log_error("Unclean leader elections are off for topic {}, because its settings cannot be parsed: {}", reading->names[index],
                      parsed.error().message);
            allowed = false;
          } else if (auto found = parsed->find("unclean.leader.election.enable"); found != parsed->end()) {
            allowed = boolean_in(found->second) == true;
          }
        }
        if (allowed) reading->allowed.insert(reading->names[index]);
      },
      [reading, done = std::move(done)]() mutable { done(std::move(reading->allowed)); });
}

void ClusterReader::log_dir_events(std::vector<std::string> names, Function<void(std::set<BrokerId>)> done) {
  auto paths = std::make_shared<std::vector<std::string>>();
  for (const std::string& name : names) paths->push_back(znodes::child_path(znodes::kLogDirEventNotification, name));
  auto found = std::make_shared<std::set<BrokerId>>();
  get_all(
      *paths, Watch::no,
      [found, paths](size_t index, ZkOutcome outcome, ZnodeData data, const ZnodeStat&) {
        if (outcome != ZkOutcome::ok) return;
        auto parsed = znodes::parse_log_dir_event((*paths)[index], data ? *data : std::string());
        if (parsed)
          found->insert(*parsed);
        else
          log_error("Ignoring a notification of a failed log directory: {}", parsed.error().message);
      },
      [found, done = std::move(done)]() mutable { done(std::move(*found)); });
}

void ClusterReader::preferred_election(Function<void(bool, std::vector<TopicPartition>)> done) {
  const std::string path(znodes::kPreferredReplicaElection);
  // A read leaves no watch on a znode that is missing, so `exists` does; it comes first.
  session_.exists(path, guard_on("H36 d") ? Watch::yes : Watch::no,
                  [self = shared_from_this(), path](ZkOutcome outcome, const ZnodeStat&) { self->check(outcome, path); });
  session_.get(path, Watch::no,
               [self = shared_from_this(), path, done = std::move(done)](ZkOutcome outcome, ZnodeData data, const ZnodeStat&) mutable {
                 if (!self->check(outcome, path)) return;
                 if (outcome == ZkOutcome::no_node) return done(false, {});
                 auto parsed = znodes::parse_partitions(path, data ? *data : std::string());
                 if (!parsed)
                   log_error("Ignoring and removing a request for preferred leader elections, because it cannot be parsed: {}",
                             parsed.error().message);
                 done(true, parsed ? std::move(*parsed) : std::vector<TopicPartition>());
               });
}

void ClusterReader::reassignments(Function<void(std::map<TopicPartition, Replicas>)> done) {
  const std::string path(znodes::kReassignPartitions);
  session_.exists(path, guard_on("H36 e") ? Watch::yes : Watch::no,
                  [self = shared_from_this(), path](ZkOutcome outcome, const ZnodeStat&) { self->check(outcome, path); });
  session_.get(path, Watch::no,
               [self = shared_from_this(), path, done = std::move(done)](ZkOutcome outcome, ZnodeData data, const ZnodeStat&) mutable {
                 if (!self->check(outcome, path)) return;
                 std::map<TopicPartition, Replicas> found;
                 if (outcome == ZkOutcome::no_node) return done(std::move(found));
                 auto parsed = znodes::parse_reassignments(data ? *data : std::string());
                 if (!parsed) {
                   log_error("Ignoring a request to reassign partitions, because it cannot be parsed: {}", parsed.error().message);
                   return done(std::move(found));
                 }
                 for (znodes::Reassignment& each : *parsed) found[each.partition] = std::move(each.replicas);
                 done(std::move(found));
               });
}

}  // namespace quokka
