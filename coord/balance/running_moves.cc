#include "coord/balance/running_moves.h"

#include <algorithm>
#include <optional>

#include "coord/controller/reassignment.h"

namespace quokka {
namespace running_moves {
namespace {

using How = EndedMove::How;

std::optional<How> end_of_dir_move(const RunningMove& move, const PartitionPicture& partition) {
  if (move.is_cancelled || !contains(partition.assignment.replicas, move.stored.to.front()))
    return How::withdrawn;
  if (!move.has_arrived) return std::nullopt;
  if (*move.has_arrived) return How::completed;
  return move.is_inherited ? How::withdrawn : How::taken;
}

std::optional<How> end_of_reassignment(RunningMove& move, const Assignment& assignment) {
  const bool is_inherited = std::exchange(move.is_inherited, false);
  if (!is_reassigned(assignment) || is_cancelled(assignment)) {
    if (target_of(assignment) == move.stored.to) return How::completed;
    return is_inherited || move.is_cancelled ? How::withdrawn : How::taken;
  }
  const Replicas target = target_of(assignment);
  // A new target for the balancer's own reassignment was stored, but has not taken effect.
  if (is_inherited && target == move.stored.from) move.stored.to = target;
  if (target != move.stored.to) return How::taken;
  if (const Replicas origin = origin_of(assignment);
      !std::ranges::is_permutation(origin, move.stored.from))
    move.stored.from = origin;
  return std::nullopt;
}

// Looks up the replicas of one survey.
class Sizes {
 public:
  explicit Sizes(const Survey& survey) {
    for (const auto& [id, broker] : survey.brokers)
      for (const SurveyedReplica& replica : broker.replicas)
        (replica.is_future ? futures_ : currents_)[{replica.partition, id}] = &replica;
  }
  const SurveyedReplica* current(const RunningMoves::Key& key) const { return in(currents_, key); }
  const SurveyedReplica* future(const RunningMoves::Key& key) const { return in(futures_, key); }

 private:
  using Index = std::map<RunningMoves::Key, const SurveyedReplica*>;
  static const SurveyedReplica* in(const Index& index, const RunningMoves::Key& key) {
    const auto found = index.find(key);
    return found == index.end() ? nullptr : found->second;
  }
  Index currents_, futures_;
};

void measure_dir_move(RunningMove& move, const Survey& survey, const Sizes& sizes, MonoTime now) {
  const RunningMoves::Key key = RunningMoves::key_of(move.stored);
  const auto broker = survey.brokers.find(key.second);
  if (broker == survey.brokers.end()) return;
  const SurveyedReplica* current = sizes.current(key);
  const SurveyedReplica* future = sizes.future(key);
  // While the copy replaces the original, a response may show neither or only the original. Hence
  // a failure counts only if nothing was copied for a while.
  if (current != nullptr &&
      broker->second.dirs.at(static_cast<size_t>(current->dir)).path == move.stored.to_dir)
    move.has_arrived = true;
  else if (current != nullptr && future != nullptr)
    move.progress.on_sizes(current->bytes, future->bytes, now);
  else if (future == nullptr && !move.progress.stall(Duration::seconds(5), now).empty())
    move.has_arrived = false;
}

void measure_reassignment(RunningMove& move, const PartitionPicture& partition, const Sizes& sizes,
                          MonoTime now) {
  const TopicPartition& tp = move.stored.partition;
  const SurveyedReplica* leader =
      partition.state ? sizes.current({tp, partition.state->leader}) : nullptr;
  if (leader == nullptr) return;
  int64_t bytes = 0, copied = 0;
  for (BrokerId id : difference(partition.assignment.adding, retained_of(partition.assignment))) {
    const SurveyedReplica* replica = sizes.current({tp, id});
    const bool is_in_sync = contains(partition.state->isr, id);
    if (replica == nullptr && !is_in_sync) return;
    bytes += leader->bytes;
    copied += is_in_sync ? leader->bytes : std::min(leader->bytes, replica->bytes);
  }
  if (!partition.assignment.adding.empty()) move.progress.on_sizes(bytes, copied, now);
}

bool loses_store(const StoredMove& move, const PartitionPicture& partition, const Survey& survey,
                 const Sizes& sizes) {
  if (move.is_between_dirs() || !partition.state) return false;
  const auto is_tiered = [&](BrokerId id) {
    const SurveyedReplica* replica = sizes.current({move.partition, id});
    return replica != nullptr && replica->is_tiered;
  };
  const auto lacks_store = [&](BrokerId id) {
    const auto found = survey.brokers.find(id);
    return found != survey.brokers.end() && found->second.store_access == StoreAccess::unusable;
  };
  return std::ranges::any_of(partition.assignment.replicas, is_tiered) &&
         std::ranges::any_of(difference(move.to, move.from), lacks_store) &&
         !std::ranges::all_of(difference(partition.state->isr, move.to), lacks_store);
}

}  // namespace
}  // namespace running_moves

RunningMoves::Key RunningMoves::key_of(const StoredMove& move) {
  return {move.partition, move.is_between_dirs() ? move.to.front() : BrokerId()};
}

const RunningMove* RunningMoves::reassignment(const TopicPartition& tp) const {
  const auto found = moves_.find({tp, BrokerId()});
  return found == moves_.end() ? nullptr : &found->second;
}

void RunningMoves::add(RunningMove move) {
  Key key = key_of(move.stored);
  moves_.insert_or_assign(std::move(key), std::move(move));
}

void RunningMoves::set_cancelled(const Key& key, bool is_cancelled) {
  if (const auto found = moves_.find(key); found != moves_.end())
    found->second.is_cancelled = is_cancelled;
}

std::vector<EndedMove> RunningMoves::take_ended(const Picture& picture) {
  std::vector<EndedMove> ended;
  for (auto at = moves_.begin(); at != moves_.end();) {
    RunningMove& move = at->second;
    const PartitionPicture* partition = picture.partition(move.stored.partition);
    std::optional<EndedMove::How> how = EndedMove::How::withdrawn;
    if (partition != nullptr && !picture.is_deleting(move.stored.partition.topic))
      how = move.stored.is_between_dirs()
                ? running_moves::end_of_dir_move(move, *partition)
                : running_moves::end_of_reassignment(move, partition->assignment);
    if (how)
      ended.push_back(
          {std::move(move.stored), *how, move.progress.bytes(), move.progress.copied()});
    at = how ? moves_.erase(at) : std::next(at);
  }
  return ended;
}

std::map<BrokerId, std::set<TopicPartition>> RunningMoves::survey_targets(
    const Picture& picture) const {
  std::map<BrokerId, std::set<TopicPartition>> targets;
  for (const auto& [key, move] : moves_) {
    const auto& [tp, dir_broker] = key;
    const PartitionPicture* partition = picture.partition(tp);
    if (move.stored.is_between_dirs()) {
      targets[dir_broker].insert(tp);
    } else if (partition != nullptr && partition->state) {
      targets[partition->state->leader].insert(tp);
      for (BrokerId id : partition->assignment.adding) targets[id].insert(tp);
    }
  }
  std::erase_if(targets, [&](const auto& each) {
    const Suspect* suspect = picture.suspect(each.first);
    return picture.broker(each.first) == nullptr || (suspect != nullptr && suspect->is_unreachable);
  });
  return targets;
}

int64_t RunningMoves::on_survey(const std::vector<StoredMove>& asked, const Survey& survey,
                                const Picture& picture, MonoTime now) {
  const running_moves::Sizes sizes(survey);
  int64_t copied = 0;
  for (const StoredMove& each : asked) {
    const auto found = moves_.find(key_of(each));
    const PartitionPicture* partition = picture.partition(each.partition);
    if (found == moves_.end() || partition == nullptr) continue;
    RunningMove& move = found->second;
    if (move.stored.to != each.to || move.stored.to_dir != each.to_dir) continue;
    move.loses_store = running_moves::loses_store(move.stored, *partition, survey, sizes);
    const int64_t before = move.progress.copied();
    if (each.is_between_dirs())
      running_moves::measure_dir_move(move, survey, sizes, now);
    else
      running_moves::measure_reassignment(move, *partition, sizes, now);
    copied += std::max<int64_t>(0, move.progress.copied() - before);
  }
  return copied;
}

}  // namespace quokka
