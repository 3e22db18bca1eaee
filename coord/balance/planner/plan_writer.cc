// Turns the finished layout into moves, in the order in which they should run.
#include <algorithm>
#include <tuple>

#include "coord/balance/planner/steps.h"

namespace quokka::planning {
namespace plan_writer {
namespace {

struct QueuedMove {
  MoveReason reason = MoveReason::leader;
  int32_t in_sync = 0;  // counted only for repairs
  int32_t source = 0, destination = 0;
  int32_t turn = 0;  // the number of earlier moves with the same four values above
  uint32_t partition = 0;
};

bool needs_election(const Layout& layout, uint32_t p) {
  if (!layout.goals().even_out || !layout.partition(p).is_movable) return false;
  const int32_t preferred = layout.target(p).front().broker;
  return layout.brokers()[preferred].is_candidate &&
         layout.load().brokers[preferred].id != layout.load().partitions[p].leader;
}

QueuedMove queued_move(const Layout& layout, uint32_t p) {
  const std::span<const Slot> before = layout.origin(p), after = layout.target(p);
  QueuedMove move{.reason = layout.partition(p).reason,
                  .source = broker_index(layout.load(), layout.load().partitions[p].leader),
                  .destination = after.front().broker,
                  .partition = p};
  const auto added = std::find_if(after.begin(), after.end(), [](Slot s) { return s.is_new; });
  if (added != after.end())
    move.destination = added->broker;
  else if (move.reason == MoveReason::balance)
    move.reason = MoveReason::leader;
  if (move.reason == MoveReason::repair)
    for (const Slot& slot : before) move.in_sync += slot.is_in_sync ? 1 : 0;
  return move;
}

// Among moves of equal urgency, the pairs of source and destination take turns. Within a turn,
// consecutive pairs lie on a diagonal of the matrix of pairs, so they share no source or
// destination.
void put_in_order(std::vector<QueuedMove>& moves, int32_t brokers) {
  const auto pair_of = [](const QueuedMove& move) {
    return std::tuple(move.reason, move.in_sync, move.source, move.destination);
  };
  std::stable_sort(moves.begin(), moves.end(), [&](const QueuedMove& a, const QueuedMove& b) {
    return pair_of(a) < pair_of(b);
  });
  for (size_t i = 1; i < moves.size(); ++i)
    if (pair_of(moves[i]) == pair_of(moves[i - 1])) moves[i].turn = moves[i - 1].turn + 1;
  const auto rank = [&](const QueuedMove& move) {
    const int32_t sum = move.source + move.destination;
    return std::tuple(move.reason, move.in_sync, move.turn, sum < brokers ? sum : sum - brokers);
  };
  std::stable_sort(moves.begin(), moves.end(),
                   [&](const QueuedMove& a, const QueuedMove& b) { return rank(a) < rank(b); });
}

TopicPartition name_of(const Layout& layout, uint32_t p) {
  const PartitionLoad& partition = layout.load().partitions[p];
  return {layout.load().topics[partition.topic].name, partition.index};
}

PlannedMove planned_move(const Layout& layout, const QueuedMove& queued) {
  const uint32_t p = queued.partition;
  PlannedMove move;
  move.partition = name_of(layout, p);
  move.reason = queued.reason;
  move.bytes_in = layout.partition(p).bytes_in;
  move.from.reserve(layout.origin(p).size());
  for (const ReplicaLoad& replica : layout.load().partitions[p].replicas)
    if (!replica.is_removing) move.from.push_back(replica.broker);
  move.to.reserve(layout.target(p).size());
  for (const Slot& slot : layout.target(p)) {
    const BrokerId broker = layout.load().brokers[slot.broker].id;
    move.to.push_back(broker);
    if (!slot.is_new) continue;
    move.bytes += layout.partition(p).bytes;
    if (layout.disks().has_choice(slot.broker))
      move.directories.push_back({broker, layout.disks()[slot.dir].reported->path});
  }
  return move;
}

void add_dir_moves(const Layout& layout, uint32_t p, std::vector<PlannedDirMove>& moves) {
  for (const Slot& slot : layout.target(p))
    if (slot.changes_dir)
      moves.push_back({name_of(layout, p), layout.load().brokers[slot.broker].id,
                       layout.disks()[layout.slot_on(p, slot.broker).dir].reported->path,
                       layout.disks()[slot.dir].reported->path,
                       slot.is_pinned ? MoveReason::disk_full : MoveReason::balance,
                       layout.partition(p).bytes});
}

void add_shares(const Layout& layout, uint32_t p, bool has_move, std::vector<BrokerShare>& shares) {
  const PartitionState& state = layout.partition(p);
  const std::span<const Slot> slots = layout.target(p);
  for (const Slot& slot : slots) {
    ++shares[slot.broker].replicas;
    shares[slot.broker].bytes += state.bytes;
    shares[slot.broker].traffic += state.bytes_in;
  }
  int32_t leader = broker_index(layout.load(), layout.load().partitions[p].leader);
  if (leader < 0 || slots.empty()) return;
  if (has_move || state.hold == PartitionHold::own_move || !has_broker(slots, leader))
    leader = slots.front().broker;
  ++shares[leader].leaders;
  shares[leader].traffic += state.bytes_out;
}

}  // namespace
}  // namespace plan_writer

BalancePlan write_plan(const Layout& layout) {
  BalancePlan plan;
  plan.shares_after.resize(layout.brokers().size());
  std::vector<plan_writer::QueuedMove> queue;
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    const bool has_move = layout.is_changed(p) || plan_writer::needs_election(layout, p);
    if (has_move) queue.push_back(plan_writer::queued_move(layout, p));
    plan_writer::add_dir_moves(layout, p, plan.dir_moves);
    plan_writer::add_shares(layout, p, has_move, plan.shares_after);
  }
  plan_writer::put_in_order(queue, static_cast<int32_t>(layout.brokers().size()));
  plan.moves.reserve(queue.size());
  for (const plan_writer::QueuedMove& move : queue)
    plan.moves.push_back(plan_writer::planned_move(layout, move));
  std::stable_partition(plan.dir_moves.begin(), plan.dir_moves.end(),
                        [](const auto& move) { return move.reason == MoveReason::disk_full; });
  return plan;
}

}  // namespace quokka::planning
