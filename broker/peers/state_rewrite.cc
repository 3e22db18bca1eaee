#include "broker/peers/state_rewrite.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "coord/znodes/admin.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/log.h"

namespace quokka {
namespace state_rewrite {
namespace {

Error error_of(const std::string& path, ZkOutcome outcome) {
  return {ErrorCode::UNKNOWN_SERVER_ERROR,
          "ZooKeeper responded with " + std::string(name(outcome)) + " for " + path};
}

// Writes the state together with its ISR change notification. If the notification cannot be
// created, the state is written alone, because acks=all requests wait for this write.
void write(ZookeeperSession& session, const TopicPartition& partition, ZkOp set, bool notifies,
           Function<void(Status)> done) {
  std::vector<ZkOp> ops{set};
  if (notifies)
    ops.push_back(ZkOp::create(znodes::isr_change_prefix(), znodes::encode_partitions({partition}),
                               CreateMode::persistent_sequential));
  auto on_written = [&session, partition, set = std::move(set),
                     done = std::move(done)](const MultiResult& result) mutable {
    if (result.failed_op() == size_t{1}) {
      log_warn_every(Duration::seconds(10), "Failed to notify the controller of a write to {}: {}",
                     set.path,
                     error_of(std::string(znodes::kIsrChangeNotification), result.outcome).message);
      return write(session, partition, std::move(set), false, std::move(done));
    }
    if (result.outcome != ZkOutcome::ok) return done(error_of(set.path, result.outcome));
    log_info(
        "Withdrew an ISR expansion of {}: the leader has invalidated partition epoch {} in "
        "ZooKeeper",
        partition, set.version);
    done(Status());
  };
  session.multi(std::move(ops), std::move(on_written));
}

bool is_same(const znodes::PartitionState& stored, BrokerId leader,
             const CommittedPartitionState& state) {
  return stored.leader == leader && stored.leader_epoch == state.leader_epoch &&
         std::ranges::is_permutation(stored.isr, state.isr);
}

}  // namespace
}  // namespace state_rewrite

void rewrite_partition_state(ZookeeperSession& session, const TopicPartition& partition,
                             BrokerId leader, const CommittedPartitionState& state,
                             Function<void(Status)> done) {
  const std::string path = znodes::partition_state_path(partition.topic, partition.partition);
  auto on_read = [&session, partition, leader, state, path, done = std::move(done)](
                     ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) mutable {
    if (outcome != ZkOutcome::ok) return done(state_rewrite::error_of(path, outcome));
    const auto stored = znodes::parse_partition_state(partition, data.value_or(""));
    if (!stored) return done(stored.error());
    const int32_t version = state.partition_epoch.value;
    if (stat.version < version || !state_rewrite::is_same(*stored, leader, state))
      return done(Error{ErrorCode::INVALID_UPDATE_VERSION,
                        "ZooKeeper has another state than the controller has reported"});
    if (stat.version == version)
      return state_rewrite::write(session, partition, ZkOp::set(path, std::move(data), version),
                                  true, std::move(done));
    log_warn_every(Duration::seconds(10),
                   "The controller reports partition epoch {} of {}, but ZooKeeper has {}. If this "
                   "repeats, no replica can join the ISR: delete the znode /controller, so that a "
                   "new controller reads the state",
                   version, partition, stat.version);
    done(Status());
  };
  session.get(path, Watch::no, std::move(on_read));
}

}  // namespace quokka
