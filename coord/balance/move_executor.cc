#include "coord/balance/move_executor.h"

#include <algorithm>
#include <utility>

#include "coord/balance/planning_job.h"
#include "coord/causes/suspect_causes.h"
#include "coord/controller/reassignment.h"

namespace quokka {

namespace move_executor {
namespace {

// A plain cancellation would keep the target's order, and so change the preferred leader.
std::optional<Replicas> original_order(const StoredMove& move, const Assignment& assignment) {
  if (!std::ranges::is_permutation(move.from, origin_of(assignment))) return std::nullopt;
  return move.from;
}

}  // namespace
}  // namespace move_executor

MoveExecutor::MoveExecutor(const std::vector<StoredMove>& inherited, MonoTime now) {
  for (const StoredMove& move : inherited)
    if (!move.to.empty()) running_.add({move, MoveProgress(move.bytes, now), 0, true});
}

bool MoveExecutor::follow(const Picture& picture, const BrokerHistory& brokers,
                          const BalancerSettings& settings, MonoTime now, MoveActions& actions) {
  bool is_outdated = false;
  for (const EndedMove& ended : running_.take_ended(picture)) {
    if (ended.how == EndedMove::How::completed) {
      count_copied(ended.bytes - ended.copied, now);
      on_completed(ended, picture, now + settings.failure_timeout, actions);
      continue;
    }
    is_outdated = true;
    if (ended.how == EndedMove::How::taken) held_[ended.move.partition] = now + kBalancerWaitMax;
  }
  const Duration wait_max = std::min(kBalancerWaitMax, settings.failure_timeout);
  for (const auto& [key, move] : running_.all()) {
    const StoredMove& stored = move.stored;
    const Replicas targets =
        stored.is_between_dirs()
            ? stored.to
            : intersection(picture.partition(key.first)->assignment.adding, stored.to);
    const auto is_gone = [&](BrokerId id) { return brokers.offline_for(id, now) >= wait_max; };
    if (!move.is_cancelled && !held_.contains(key.first) &&
        (move.loses_store || std::ranges::any_of(targets, is_gone)))
      cancel(stored, picture, actions);
  }
  if (now >= next_expiry_check_) {
    next_expiry_check_ = now + Duration::seconds(1);
    const auto has_expired = [&](const auto& each) { return each.second <= now; };
    is_outdated = std::erase_if(held_, has_expired) > 0 || is_outdated;
    std::erase_if(recently_left_, has_expired);
  }
  return is_outdated;
}

void MoveExecutor::on_completed(const EndedMove& ended, const Picture& picture, MonoTime expiry,
                                MoveActions& actions) {
  const StoredMove& move = ended.move;
  ++moves_done_;
  bytes_done_ += ended.bytes;
  if (move.is_between_dirs()) return;
  for (BrokerId id : difference(move.from, move.to)) recently_left_[{move.partition, id}] = expiry;
  const std::optional<LeaderAndIsr>& state = picture.partition(move.partition)->state;
  const BrokerId preferred = move.to.front();
  // A preferred leader that is suspected or on probation is left to a later leader imbalance check.
  if (picture.is_suspected(preferred, move.partition) ||
      picture.suspicions.on_probation.contains(preferred))
    return;
  if (state && state->leader != preferred) actions.elections.push_back(move.partition);
}

bool MoveExecutor::start_moves(const Picture& picture, MoveQueue::Limits limits, MonoTime now,
                               MoveActions& actions) {
  if (queue_.empty()) return false;
  if (!copying_since_) copying_since_ = now;
  MoveQueue::Startable startable = queue_.take_startable(picture, running_, limits);
  for (PlannedMove& move : startable.moves) start(std::move(move), picture, now, actions);
  for (const PlannedDirMove& move : startable.dir_moves) {
    const Replicas broker{move.broker};
    running_.add({{move.partition, move.reason, broker, broker, move.from, move.to, move.bytes},
                  MoveProgress(move.bytes, now)});
    actions.placements.push_back({move.partition, {move.broker, move.to}});
  }
  return startable.has_dropped;
}

void MoveExecutor::start(PlannedMove move, const Picture& picture, MonoTime now,
                         MoveActions& actions) {
  if (move.from == move.to) {
    ++moves_done_;
    return actions.elections.push_back(std::move(move.partition));
  }
  const Assignment& assignment = picture.partition(move.partition)->assignment;
  StoredMove stored{move.partition, move.reason, move.from, move.to, "", "", move.bytes};
  for (BrokerId id : difference(move.to, origin_of(assignment)))
    if (kafka_brokers_.contains(id)) stored.kafka_brokers.push_back(id);
  running_.add({std::move(stored), MoveProgress(move.bytes, now), move.bytes_in});
  for (ReplicaDirectory& directory : move.directories)
    actions.placements.push_back({move.partition, std::move(directory)});
  actions.reassignments.push_back({std::move(move.partition), std::move(move.to), assignment});
}

void MoveExecutor::adopt(BalancePlan plan, std::set<BrokerId> kafka_brokers) {
  queue_.replace(std::move(plan.moves), std::move(plan.dir_moves));
  kafka_brokers_ = std::move(kafka_brokers);
}

void MoveExecutor::cancel(const StoredMove& move, const Picture& picture, MoveActions& actions) {
  const PartitionPicture* partition = picture.partition(move.partition);
  if (move.is_between_dirs())
    actions.placements.push_back({move.partition, {move.to.front(), move.from_dir}});
  else if (partition != nullptr && target_of(partition->assignment) == move.to)
    actions.reassignments.push_back({move.partition,
                                     move_executor::original_order(move, partition->assignment),
                                     partition->assignment});
  running_.set_cancelled(RunningMoves::key_of(move), true);
}

void MoveExecutor::cancel_all(const Picture& picture, MoveActions& actions) {
  queue_.clear();
  for (const auto& [key, move] : running_.all()) cancel(move.stored, picture, actions);
}

void MoveExecutor::on_rejected(const ReassignRequest& request, ErrorCode error,
                               const Picture& picture, MonoTime now) {
  const RunningMove* move = running_.reassignment(request.tp);
  if (move == nullptr) return;
  // Like an inherited move, it has either not started or still has its previous target.
  RunningMove unchanged = *move;
  unchanged.is_inherited = true;
  unchanged.is_cancelled = false;
  running_.add(std::move(unchanged));
  const auto is_online = [&](BrokerId id) { return picture.is_eligible(id); };
  const bool has_cluster_changed =
      error == ErrorCode::REASSIGNMENT_IN_PROGRESS ||
      (request.target && request.expected &&
       !std::ranges::all_of(difference(*request.target, origin_of(*request.expected)), is_online));
  if (!has_cluster_changed) held_[request.tp] = now + kBalancerWaitMax;
}

void MoveExecutor::on_survey(const std::vector<StoredMove>& asked, const Survey& survey,
                             const Picture& picture, MonoTime now) {
  count_copied(running_.on_survey(asked, survey, picture, now), now);
}

void MoveExecutor::count_copied(int64_t bytes, MonoTime now) {
  if (!copying_since_) copying_since_ = now;
  while (!copied_.empty() && now - copied_.front().first > kRateWindow) copied_.pop_front();
  copied_.emplace_back(now, bytes);
}

void MoveExecutor::forget_holds() {
  held_.clear();
  recently_left_.clear();
}

void MoveExecutor::reset_totals() {
  moves_done_ = bytes_done_ = 0;
  copied_.clear();
  copying_since_.reset();
}

void MoveExecutor::annotate(ClusterLoad& load) const {
  for (const auto& [key, move] : running_.all()) {
    PartitionLoad* partition = find_partition(load, key.first);
    if (!move.stored.is_between_dirs() && !move.is_cancelled && partition != nullptr &&
        partition->hold == PartitionHold::manual_move)
      partition->hold = PartitionHold::own_move;
  }
  for (const auto& [tp, expiry] : held_) {
    PartitionLoad* partition = find_partition(load, tp);
    if (partition == nullptr) continue;
    const bool only_retains =
        partition->hold == PartitionHold::own_move && running_.reassignment(tp) == nullptr;
    if (partition->hold == PartitionHold::none || only_retains)
      partition->hold = PartitionHold::cancelled;
  }
  for (const auto& [replica, expiry] : recently_left_)
    if (PartitionLoad* partition = find_partition(load, replica.first))
      partition->recently_left.push_back(replica.second);
}

std::vector<StoredMove> MoveExecutor::stored() const {
  std::vector<StoredMove> moves;
  for (const auto& [key, move] : running_.all()) moves.push_back(move.stored);
  return moves;
}

std::string MoveExecutor::stall_of(const RunningMove& move, const Picture& picture,
                                   MoveQueue::Limits limits, MonoTime now) const {
  const TopicPartition& tp = move.stored.partition;
  for (BrokerId id : move.stored.to)
    if (!picture.is_present(id, tp))
      return "The replica on broker " + std::to_string(id.value) +
             " is offline. Start that broker, or decommission it.";
  const PartitionPicture* partition = picture.partition(tp);
  Replicas needed = move.stored.to;
  if (partition != nullptr && partition->state && !move.stored.is_between_dirs())
    needed.push_back(partition->state->leader);
  for (BrokerId id : needed)
    if (picture.is_suspected(id, tp))
      return suspicion_text(id, *picture.suspect(id)) +
             " The move continues when it has recovered.";
  if (partition != nullptr && partition->state && partition->state->leader.value < 0)
    return "The partition has no leader to copy from. `quokka explain --topic` reports the cause.";
  // At a low rate, a fetch of 1 MiB for each of a broker's moves takes long to be paid off.
  const Duration fetch_interval =
      Duration::seconds(int64_t{4} * limits.moves_per_broker * 1024 * 1024 / limits.throttle);
  return move.progress.stall(std::max(Duration::seconds(60), fetch_interval), now);
}

BalanceProgress MoveExecutor::progress(const Picture& picture, MoveQueue::Limits limits,
                                       MonoTime now) const {
  BalanceProgress progress;
  progress.moves_done = moves_done_;
  progress.bytes_left = queue_.bytes();
  progress.bytes_done = bytes_done_;
  for (const auto& [key, move] : running_.all()) {
    if (move.is_cancelled) continue;
    ++progress.moves_running;
    progress.bytes_left += move.progress.bytes() - move.progress.copied();
    progress.bytes_done += move.progress.copied();
    if (!stall_of(move, picture, limits, now).empty()) ++progress.moves_stalled;
  }
  progress.moves_left = progress.moves_running + static_cast<int64_t>(queue_.size());
  int64_t copied = 0;
  for (const auto& [at, bytes] : copied_) copied += now - at <= kRateWindow ? bytes : 0;
  const Duration span =
      std::clamp(now - copying_since_.value_or(now), Duration::seconds(1), kRateWindow);
  if (!running_.empty()) progress.bytes_per_second = copied * 1000 / span.to_millis();
  return progress;
}

}  // namespace quokka
