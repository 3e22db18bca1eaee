#include "coord/recovery/generation.h"

#include "coord/causes/problem.h"
#include "coord/recovery/znode_transaction.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/recovery.h"
#include "coord/znodes/restore_mark.h"
#include "coord/znodes/topic.h"

#include <functional>

namespace quokka {
namespace {

void set_generation_flag(ZookeeperSession& session, int32_t number, bool znodes::Generation::* flag,
                         Function<void(Status)> done) {
  const auto edit = [number, flag](const StoredZnodes& now) -> Result<std::vector<ZkOp>> {
    Result<znodes::Generation> stored = znodes::parse_generation(now[0].data.value_or(""));
    if (!stored) return stored.error();
    if (stored->number != number)
      return invalid_request("The metadata is in generation " + std::to_string(stored->number) +
                             ", and not in " + std::to_string(number) +
                             ". Run the command again, and check its new plan.");
    std::vector<ZkOp> ops;
    if (std::exchange(*stored.*flag, true)) return ops;
    ops.push_back(now[0].put(znodes::encode(*stored)));
    // Only a new controller stops waiting for the brokers that the operator has given up, and
    // reads the topic deletions that were requested while a scanned one was awaited.
    const bool ends_wait =
        stored->is_confirmed && !(stored->awaited().empty() && stored->scanned.empty());
    if ((ends_wait || flag == &znodes::Generation::is_mixed) && now[1].exists)
      ops.push_back(now[1].remove());
    return ops;
  };
  edit_znodes(session, {std::string(znodes::kGeneration), std::string(znodes::kController)}, edit,
              std::move(done));
}

Result<std::vector<ZkOp>> add_missing_partitions(const std::string& name,
                                                 const znodes::Generation& generation,
                                                 const StoredZnodes& now) {
  const std::vector<BrokerId> lost = generation.awaited();
  std::vector<ZkOp> ops;
  Result<znodes::Topic> topic = znodes::parse_topic(name, now[0].data.value_or(""));
  if (!topic || topic->partitions.empty()) return ops;
  const PartitionIndex last = topic->partitions.rbegin()->first;
  for (PartitionIndex index(0); index < last && ops.size() < kRecoveryOpsMax; ++index.value)
    if (topic->partitions.try_emplace(index, lost).second)
      add_restored_state({znodes::partition_path(name, index), false, {}, {}},
                         {znodes::partition_state_path(name, index), false, {}, {}}, lost.front(),
                         znodes::variation_of_generation(generation.number), ops);
  if (!ops.empty()) ops.push_back(now[0].put(znodes::encode(*topic)));
  return ops;
}

void fill_gaps(ZookeeperSession& session, std::vector<std::string> topics,
               const znodes::Generation& generation, Function<void(Status)> done) {
  if (topics.empty()) return done({});
  const std::string name = std::move(topics.back());
  topics.pop_back();
  edit_znodes(session, {znodes::topic_path(name)},
              std::bind_front(add_missing_partitions, name, generation),
              [&session, topics = std::move(topics), generation,
               done = std::move(done)](const Status& status) mutable {
                status ? fill_gaps(session, std::move(topics), generation, std::move(done))
                       : done(status);
              });
}

// A broker that runs is not lost, and may have the best log of a partition that does not list it.
Status check_none_runs(const znodes::Generation& generation, const StoredZnodes& registrations) {
  std::vector<BrokerId> running;
  auto registration = registrations.begin();
  for (const BrokerId id : generation.awaited())
    if (registration++->exists && !generation.scanned.contains(id)) running.push_back(id);
  if (running.empty()) return {};
  return invalid_request("The restore was not confirmed, because the logs of " +
                         brokers_text(running) +
                         " have not been reported. Follow the advice of `quokka explain`. A "
                         "broker that you want to give up must be stopped first.");
}

void give_up_brokers(ZookeeperSession& session, const znodes::Generation& generation,
                     Function<void(Status)> done) {
  std::vector<std::string> paths;
  for (const BrokerId id : generation.awaited()) paths.push_back(znodes::broker_path(id));
  auto fill = [&session, generation,
               done = std::move(done)](const Result<StoredZnodes>& registrations) mutable {
    if (!registrations) return done(registrations.error());
    if (const Status status = check_none_runs(generation, *registrations); !status)
      return done(status);
    session.get_children(
        std::string(znodes::kTopics), Watch::no,
        [&session, generation, done = std::move(done)](
            ZkOutcome outcome, std::vector<std::string> topics, const ZnodeStat&) mutable {
          if (outcome != ZkOutcome::ok)
            return done(zookeeper_error("list", znodes::kTopics, outcome));
          fill_gaps(session, std::move(topics), generation, std::move(done));
        });
  };
  read_znodes(session, paths, std::move(fill));
}

}  // namespace

void add_restored_state(const StoredZnode& parent, const StoredZnode& znode, BrokerId replica,
                        uint64_t variation, std::vector<ZkOp>& ops) {
  znodes::PartitionState state;
  state.leader_epoch = znodes::epoch_of_restore_mark(state.leader_epoch, variation);
  state.isr = {replica};
  state.eligibility.is_restored = true;
  if (!parent.exists) ops.push_back(ZkOp::create(parent.path, std::nullopt));
  ops.push_back(znode.put(znodes::encode(state)));
}

void mark_generation_applied(ZookeeperSession& session, int32_t generation) {
  set_generation_flag(session, generation, &znodes::Generation::is_applied, [](const Status&) {});
}

void mark_generation_mixed(ZookeeperSession& session, int32_t generation,
                           Function<void(Status)> done) {
  set_generation_flag(session, generation, &znodes::Generation::is_mixed, std::move(done));
}

// A controller of this release writes the run whenever it writes the epoch. A recovery also writes
// the epoch: either together with the generation, or for a late replica when the generation is
// applied. No controller can reuse a lost leader epoch at that stage.
bool is_latest_controller_foreign(const StoredZnode& epoch, const StoredZnode& run,
                                  const StoredZnode& generation) {
  const auto stored = znodes::parse_generation(generation.data.value_or(""));
  if (stored && stored->is_applied && !stored->is_confirmed) return false;
  const auto latest = znodes::parse_controller_epoch(epoch.data.value_or(""));
  if (!latest || latest->value == 0 || latest->value == INT32_MAX) return false;
  if (std::max(generation.stat.mzxid, run.stat.mzxid) >= epoch.stat.mzxid) return false;
  return znodes::extend_controller_run(run.data.value_or(""), ControllerEpoch(latest->value + 1))
             .first > *latest;
}

void report_scanned_broker(ZookeeperSession& session, BrokerId broker) {
  const auto edit = [broker](const StoredZnodes& now) -> Result<std::vector<ZkOp>> {
    Result<znodes::Generation> stored = znodes::parse_generation(now[0].data.value_or(""));
    if (!stored) return stored.error();
    if (!stored->scanned.contains(broker) || !stored->reported.insert(broker).second)
      return std::vector<ZkOp>();
    return std::vector{now[0].put(znodes::encode(*stored))};
  };
  edit_znodes(session, {std::string(znodes::kGeneration)}, edit, [](const Status&) {});
}

void hold_deletions(ZookeeperSession& session, int32_t lost, Function<void(Status)> done) {
  const auto begin = [lost](const StoredZnode& now) -> Result<ZnodeWrite> {
    Result<znodes::Generation> stored = znodes::parse_generation(now.data.value_or(""));
    if (!stored) return stored.error();
    if (stored->number > lost || !stored->is_confirmed) return ZnodeWrite();
    znodes::Generation next{lost + 1, {}, {}, stored->is_applied, false};
    next.is_mixed = stored->is_mixed;
    return ZnodeWrite{.ops = {now.put(znodes::encode(next))}};
  };
  compare_and_set(session, std::string(znodes::kGeneration), begin, std::move(done));
}

void confirm_restore(ZookeeperSession& session, int32_t generation, Function<void(Status)> done) {
  auto confirm = [&session, generation, done = std::move(done)](const Status& status) mutable {
    if (!status) return done(status);
    set_generation_flag(session, generation, &znodes::Generation::is_confirmed, std::move(done));
  };
  auto give_up = [&session, generation,
                  confirm = std::move(confirm)](const Result<StoredZnodes>& now) mutable {
    if (!now) return confirm(now.error());
    const auto stored = znodes::parse_generation(now->front().data.value_or(""));
    if (!stored || stored->number != generation || stored->is_confirmed ||
        stored->awaited().empty())
      return confirm({});
    give_up_brokers(session, *stored, std::move(confirm));
  };
  read_znodes(session, {std::string(znodes::kGeneration)}, std::move(give_up));
}

void check_all_topics_known(ZookeeperSession& session, Function<void(Status)> done) {
  auto check = [done = std::move(done)](ZkOutcome outcome, const ZnodeData& data,
                                        const ZnodeStat&) mutable {
    if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
      return done(zookeeper_error("read", znodes::kGeneration, outcome));
    const Result<znodes::Generation> stored = znodes::parse_generation(data.value_or(""));
    if (!stored) return done(stored.error());
    if (stored->is_confirmed || stored->awaited().empty()) return done({});
    done(Error{ErrorCode::LEADER_NOT_AVAILABLE,
               "ZooKeeper was restored, and " + brokers_text(stored->awaited()) +
                   " may have a topic of this name. Start all brokers, or run `quokka "
                   "confirm-restore`."});
  };
  session.get(std::string(znodes::kGeneration), Watch::no, std::move(check));
}

}  // namespace quokka
