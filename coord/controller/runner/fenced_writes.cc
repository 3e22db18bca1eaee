#include "coord/controller/runner/fenced_writes.h"

#include "coord/controller/runner/state_znode.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

bool is_create(const StateWrite& write) { return write.state.partition_epoch.value < 0; }

ZkOp set_op(const StateWrite& write) {
  return ZkOp::set(znodes::partition_state_path(write.tp.topic, write.tp.partition), state_znode(write.state), write.state.partition_epoch.value);
}

// The three znodes of a new partition; the first is shared by the partitions of a topic.
ZkOp create_op(const StateWrite& write, size_t step) {
  switch (step) {
    case 0: return ZkOp::create(znodes::topic_partitions_path(write.tp.topic), std::nullopt);
    case 1: return ZkOp::create(znodes::partition_path(write.tp.topic, write.tp.partition), std::nullopt);
    default: return ZkOp::create(znodes::partition_state_path(write.tp.topic, write.tp.partition), state_znode(write.state));
  }
}

}  // namespace

struct FencedWrites::Chunk {
  std::vector<size_t> indexes;
  std::vector<ZkOp> ops;
};

void FencedWrites::perform(ZookeeperSession& session, int32_t epoch_version, const Effects& effects, Done done) {
  if (!effects.removal_records.empty() && !effects.state_writes.empty()) {
    Effects first, rest = effects;
    first.removal_records = std::exchange(rest.removal_records, {});
    auto then = [&session, epoch_version, rest = std::move(rest), done = std::move(done)](WritesEnd how, const WritesFinished&) mutable {
      how == WritesEnd::done ? perform(session, epoch_version, rest, std::move(done)) : done(how, {});
    };
    return perform(session, epoch_version, first, std::move(then));
  }
  std::shared_ptr<FencedWrites> self(new FencedWrites(session, epoch_version, std::move(done)));
  ++self->under_way_;  // until all have begun
  self->write_states(effects.state_writes);
  self->write_topics(effects.assignment_writes, effects.topic_repairs);
  for (const RemovalRecordWrite& write : effects.removal_records) self->write_removal_record(write);
  self->reassignment_removals_ = effects.reassignment_removals;
  if (!self->reassignment_removals_.empty()) self->edit_reassignments();
  for (const TopicRemoval& removal : effects.topic_removals)
    self->remove_topic(removal.topic, removal.id);
  std::vector<std::string> paths;
  for (const std::string& topic : effects.deletion_request_removals) paths.push_back(znodes::delete_topic_path(topic));
  if (effects.remove_preferred_election) paths.emplace_back(znodes::kPreferredReplicaElection);
  if (!paths.empty()) {
    ++self->under_way_;
    self->remove_in_order(std::make_shared<std::vector<std::string>>(std::move(paths)), 0);
  }
  self->finish_one();
}

void FencedWrites::set_data(ZookeeperSession& session, int32_t epoch_version, const std::string& path, const std::string& data, Done done) {
  const std::shared_ptr<FencedWrites> self(new FencedWrites(session, epoch_version, std::move(done)));
  ++self->under_way_;
  self->set_or_create(path, data);
}

void FencedWrites::remove(ZookeeperSession& session, int32_t epoch_version, std::vector<std::string> paths, Done done) {
  std::shared_ptr<FencedWrites> self(new FencedWrites(session, epoch_version, std::move(done)));
  ++self->under_way_;
  self->remove_in_order(std::make_shared<std::vector<std::string>>(std::move(paths)), 0);
}

void FencedWrites::finish_one() {
  if (--under_way_ == 0) end(WritesEnd::done);
}

void FencedWrites::end(WritesEnd how) {
  if (ended_) return;
  ended_ = true;
  done_(how, std::move(result_));
}

ZkOp FencedWrites::epoch_check() const { return ZkOp::check(std::string(znodes::kControllerEpoch), guard_on("H29 a") ? epoch_version_ : -1); }

void FencedWrites::fenced(std::vector<ZkOp> ops, Function<void(ZkOutcome)> done) {
  ops.insert(ops.begin(), epoch_check());
  session_.multi(std::move(ops), [self = shared_from_this(), done = std::move(done)](MultiResult result) mutable {
    if (self->may_continue_after(result)) done(result.outcome);
  });
}

bool FencedWrites::may_continue_after(const MultiResult& result) {
  if (ended_) return false;
  if (result.failed_op() == size_t{0}) {
    end(WritesEnd::deposed);
    return false;
  }
  switch (result.outcome) {
    case ZkOutcome::ok:
    case ZkOutcome::no_node:
    case ZkOutcome::node_exists:
    case ZkOutcome::bad_version:
    case ZkOutcome::not_empty:
    case ZkOutcome::connection_loss: return true;
    case ZkOutcome::session_expired:
      if (guard_on("H34 c")) end(WritesEnd::expired);
      break;
    case ZkOutcome::no_children_for_ephemerals:
    case ZkOutcome::no_auth:
    case ZkOutcome::invalid_argument:
    case ZkOutcome::not_performed:
    case ZkOutcome::failed:
      log_error("A write of the controller to ZooKeeper failed: {}", result.outcome);
      end(WritesEnd::failed);
      break;
  }
  return false;
}

// ---- States of partitions

void FencedWrites::write_states(std::vector<StateWrite> writes) {
  writes_ = std::move(writes);
  result_.outcomes.resize(writes_.size());
  std::shared_ptr<Chunk> chunk;
  std::vector<std::shared_ptr<Chunk>> chunks;
  for (size_t i = 0; i < writes_.size(); ++i) {
    if (chunk == nullptr || chunk->ops.size() + 3 > kOperationsMax) chunks.push_back(chunk = std::make_shared<Chunk>());
    chunk->indexes.push_back(i);
    if (is_create(writes_[i])) {
      // The parent of all partitions comes with the first. A guess: what fails is tried step by step.
      for (size_t step = writes_[i].tp.partition.value == 0 ? 0 : 1; step < 3; ++step) chunk->ops.push_back(create_op(writes_[i], step));
    } else {
      chunk->ops.push_back(set_op(writes_[i]));
    }
  }
  for (auto& each : chunks) write_chunk(std::move(each));
}

void FencedWrites::write_chunk(std::shared_ptr<Chunk> chunk) {
  under_way_ += chunk->indexes.size();
  std::vector<ZkOp> ops = std::move(chunk->ops);
  fenced(std::move(ops), [this, chunk](ZkOutcome outcome) {
    if (outcome == ZkOutcome::connection_loss) return read_after_loss(chunk->indexes);
    for (size_t index : chunk->indexes) {
      if (outcome == ZkOutcome::ok) {
        result_.outcomes[index].done = true;
        finish_one();
      } else {
        write_alone(index);  // one of them failed and took the others along
      }
    }
  });
}

void FencedWrites::write_alone(size_t index) {
  if (is_create(writes_[index])) return create_alone(index, 0);
  fenced({set_op(writes_[index])}, [this, index](ZkOutcome outcome) {
    if (outcome == ZkOutcome::connection_loss) return read_after_loss({index});
    if (outcome != ZkOutcome::ok) return read_again(index, false);
    result_.outcomes[index].done = true;
    finish_one();
  });
}

void FencedWrites::create_alone(size_t index, size_t step) {
  fenced({create_op(writes_[index], step)}, [this, index, step](ZkOutcome outcome) {
    if (outcome == ZkOutcome::no_node && step == 0) {
      result_.outcomes[index].topic_gone = true;
      return finish_one();
    }
    if (step < 2) {
      const bool exists = outcome == ZkOutcome::ok || outcome == ZkOutcome::node_exists;
      return create_alone(index, exists ? step + 1 : 0);
    }
    if (outcome == ZkOutcome::connection_loss) return read_after_loss({index});
    if (outcome != ZkOutcome::ok) return read_again(index, false);
    result_.outcomes[index].done = true;
    finish_one();
  });
}

// After a connection loss the session may use another ZooKeeper server, which answers reads before it has applied the lost write.
// ZooKeeper orders all transactions, so one with only the epoch check is a barrier, after which reads see the result of that write.
void FencedWrites::read_after_loss(std::vector<size_t> indexes) {
  fenced({}, [this, indexes = std::move(indexes)](ZkOutcome outcome) mutable {
    if (outcome == ZkOutcome::connection_loss) return read_after_loss(std::move(indexes));
    for (const size_t index : indexes) read_again(index, true);
  });
}

void FencedWrites::read_again(size_t index, bool may_be_done) {
  const TopicPartition& tp = writes_[index].tp;
  session_.get(znodes::partition_state_path(tp.topic, tp.partition), Watch::no,
               [self = shared_from_this(), index, may_be_done](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                 if (self->ended_) return;
                 if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
                 if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) return self->end(WritesEnd::failed);
                 const StateWrite& write = self->writes_[index];
                 StateOutcome& result = self->result_.outcomes[index];
                 if (outcome == ZkOutcome::ok) {
                   result.current = parse_state_znode(write.tp, data, stat);
                   if (guard_on("A20")) result.unreadable = !result.current;
                   LeaderAndIsr expected = write.state;
                   expected.partition_epoch = write.state.partition_epoch.next();
                   result.done = may_be_done && result.current == expected;
                   return self->finish_one();
                 }
                 self->look_for_topic(index);
               });
}

void FencedWrites::look_for_topic(size_t index) {
  const StateWrite& write = writes_[index];
  session_.exists(znodes::topic_path(write.tp.topic), Watch::no, [self = shared_from_this(), index](ZkOutcome outcome, const ZnodeStat& stat) {
    if (self->ended_) return;
    if (outcome == ZkOutcome::session_expired) return self->end(WritesEnd::expired);
    if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) return self->end(WritesEnd::failed);
    self->result_.outcomes[index].topic_gone = outcome == ZkOutcome::no_node || stat.czxid != self->writes_[index].topic_created;
    self->finish_one();
  });
}

// ---- Removals

void FencedWrites::remove_in_order(std::shared_ptr<std::vector<std::string>> paths, size_t from) {
  if (from >= paths->size()) return finish_one();
  const size_t end = std::min(paths->size(), from + kOperationsMax);
  std::vector<ZkOp> ops;
  for (size_t i = from; i < end; ++i) ops.push_back(ZkOp::remove((*paths)[i], kAnyVersion));
  fenced(std::move(ops), [this, paths, from, end](ZkOutcome outcome) {
    if (outcome == ZkOutcome::ok) return remove_in_order(paths, end);
    remove_alone(paths, from);
  });
}

void FencedWrites::remove_alone(std::shared_ptr<std::vector<std::string>> paths, size_t at) {
  if (at >= paths->size()) return finish_one();
  fenced({ZkOp::remove((*paths)[at], kAnyVersion)},
         [this, paths, at](ZkOutcome outcome) { remove_alone(paths, outcome == ZkOutcome::connection_loss ? at : at + 1); });
}

}  // namespace quokka
