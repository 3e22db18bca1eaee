#include "broker/peers/state_rewrite.h"

#include <algorithm>
#include <string>
#include <utility>

#include "coord/znodes/admin.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"

namespace quokka {
namespace state_rewrite {
namespace {

Status status_of(ZkOutcome outcome) {
  if (outcome == ZkOutcome::ok) return {};
  return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
               "ZooKeeper responded with " + std::string(name(outcome))};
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
  using state_rewrite::status_of;
  const std::string path = znodes::partition_state_path(partition.topic, partition.partition);
  auto on_read = [&session, partition, leader, state, path, done = std::move(done)](
                     ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) mutable {
    if (outcome != ZkOutcome::ok) return done(status_of(outcome));
    const auto stored = znodes::parse_partition_state(partition, data.value_or(""));
    if (!stored) return done(stored.error());
    const int32_t version = state.partition_epoch.value;
    if (stat.version < version || !state_rewrite::is_same(*stored, leader, state))
      return done(Error{ErrorCode::INVALID_UPDATE_VERSION,
                        "ZooKeeper has another state than the controller has reported"});
    if (stat.version > version) return done(Status());
    session.multi({ZkOp::set(path, std::move(data), version),
                   ZkOp::create(znodes::isr_change_prefix(), znodes::encode_partitions({partition}),
                                CreateMode::persistent_sequential)},
                  [done = std::move(done)](const MultiResult& result) mutable {
                    done(status_of(result.outcome));
                  });
  };
  session.get(path, Watch::no, std::move(on_read));
}

}  // namespace quokka
