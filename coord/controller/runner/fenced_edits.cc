// Znodes that others write too, such as a topic's when partitions are added: read, changed, and written at the version read, until nobody was faster.
#include <algorithm>

#include "coord/controller/runner/fenced_writes.h"
#include "coord/session/compare_and_set.h"
#include "coord/znodes/admin.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

void put(znodes::ReplicaLists& lists, PartitionIndex index, const Replicas& replicas) {
  if (replicas.empty())
    lists.erase(index);
  else
    lists[index] = replicas;
}

}  // namespace

// `change` returns nothing when there is nothing to be written. Repeating it does no harm: a lost answer is no special case.
void FencedWrites::edit(const std::string& path, Function<std::optional<ZkOp>(const std::string&, int32_t)> change) {
  auto attempt = [self = shared_from_this(), change = std::move(change)](const StoredZnode& now) mutable -> Result<ZnodeWrite> {
    if (self->ended_ || !now.exists) return ZnodeWrite();
    std::optional<ZkOp> op = change(now.data.value_or(""), now.stat.version);
    if (!op) return ZnodeWrite();
    return ZnodeWrite{.ops = {self->epoch_check(), *std::move(op)}, .if_check_fails = Error{ErrorCode::STALE_CONTROLLER_EPOCH, {}}};
  };
  const auto on_end = [self = shared_from_this()](const Status& status) {
    if (status) return self->finish_one();
    if (status.code() == ErrorCode::STALE_CONTROLLER_EPOCH) return self->end(WritesEnd::deposed);
    if (status.code() == ErrorCode::NOT_CONTROLLER) return self->end(WritesEnd::expired);
    log_error("A write of the controller to ZooKeeper failed: {}", status.error().message);
    self->end(WritesEnd::failed);
  };
  compare_and_set(session_, path, std::move(attempt), on_end, {.if_session_expires = Error{ErrorCode::NOT_CONTROLLER, {}}});
}

void FencedWrites::write_topics(const std::vector<AssignmentWrite>& writes, const std::map<std::string, TopicRepair>& repairs) {
  for (const AssignmentWrite& write : writes) topic_edits_[write.tp.topic].partitions[write.tp.partition] = write.assignment;
  for (const auto& [topic, repair] : repairs) topic_edits_[topic] = {repair.id, repair.moving};
  for (const auto& [topic, change] : topic_edits_) edit_topic(topic);
}

void FencedWrites::edit_topic(const std::string& topic) {
  ++under_way_;
  edit(znodes::topic_path(topic), [this, topic](const std::string& data, int32_t version) -> std::optional<ZkOp> {
    auto parsed = znodes::parse_topic(topic, data);
    if (!parsed) {
      log_error("Cannot change the znode of topic {}: {}", topic, parsed.error().message);
      return std::nullopt;
    }
    const znodes::Topic before = *parsed;
    const TopicEdit& wanted = topic_edits_[topic];
    if (wanted.id) parsed->id = *wanted.id;
    for (const auto& [index, assignment] : wanted.partitions) {
      parsed->partitions[index] = assignment.replicas;
      put(parsed->adding, index, assignment.adding);
      put(parsed->removing, index, assignment.removing);
    }
    if (*parsed == before) return std::nullopt;
    return ZkOp::set(znodes::topic_path(topic), znodes::encode(*parsed), version);
  });
}

void FencedWrites::edit_reassignments() {
  ++under_way_;
  edit(std::string(znodes::kReassignPartitions), [this](const std::string& data, int32_t version) -> std::optional<ZkOp> {
    const std::string path(znodes::kReassignPartitions);
    auto parsed = znodes::parse_reassignments(data);
    if (!parsed) {
      log_error("Leaving {} as it is, because it cannot be parsed: {}", path, parsed.error().message);
      return std::nullopt;
    }
    const size_t removed = std::erase_if(*parsed, [&](const znodes::Reassignment& each) {
      return std::any_of(reassignment_removals_.begin(), reassignment_removals_.end(), [&](const ReassignmentRemoval& removal) {
        return removal.tp == each.partition && (!removal.replicas || *removal.replicas == each.replicas);
      });
    });
    if (removed == 0) return std::nullopt;
    return parsed->empty() ? ZkOp::remove(path, version) : ZkOp::set(path, znodes::encode_reassignments(*parsed), version);
  });
}

}  // namespace quokka
