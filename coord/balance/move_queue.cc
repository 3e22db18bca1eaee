#include "coord/balance/move_queue.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "coord/controller/reassignment.h"

namespace quokka {
namespace move_queue {
namespace {

// Counts the copies in progress on each broker.
class Slots {
 public:
  Slots(const Picture& picture, const RunningMoves& running, MoveQueue::Limits limits)
      : limits_(limits), total_(running.all().size()) {
    for (const auto& [key, move] : running.all()) {
      const PartitionPicture* partition = picture.partition(key.first);
      if (move.stored.is_between_dirs()) {
        ++brokers_[key.second].dir_moves;
      } else if (partition != nullptr && partition->state && partition->state->leader.value >= 0) {
        // A move that waits for an offline or suspected broker copies nothing, and must not block
        // others.
        Replicas copying = difference(partition->assignment.adding, partition->state->isr);
        const TopicPartition& tp = key.first;
        std::erase_if(copying, [&](BrokerId id) { return picture.is_suspected(id, tp); });
        count(partition->state->leader,
              intersection(copying, picture.present(key.first, *partition)), move.bytes_in);
      }
    }
  }

  bool is_full() const { return total_ >= MoveQueue::kRunningMax; }

  // New replicas share the throttle, and each must copy faster than its partition grows.
  bool can_receive(const Replicas& destinations, int64_t bytes_in) {
    return std::ranges::all_of(destinations, [&](BrokerId id) {
      const Use& use = brokers_[id];
      return use.incoming == 0 ||
             (use.incoming < limits_.moves_per_broker && has_headroom(use.bytes_in + bytes_in));
    });
  }

  bool take(BrokerId source, const Replicas& destinations, int64_t bytes_in) {
    const Use& use = brokers_[source];
    const int64_t sent = use.bytes_out + bytes_in * std::ssize(destinations);
    if (!destinations.empty() && use.outgoing > 0 &&
        (use.outgoing + std::ssize(destinations) > limits_.moves_per_broker || !has_headroom(sent)))
      return false;
    count(source, destinations, bytes_in);
    ++total_;
    return true;
  }

  bool take_dir_move(BrokerId broker) {
    if (brokers_[broker].dir_moves >= MoveQueue::kDirMovesPerBrokerMax) return false;
    ++brokers_[broker].dir_moves;
    ++total_;
    return true;
  }

 private:
  struct Use {
    int64_t incoming = 0, outgoing = 0, dir_moves = 0;
    int64_t bytes_in = 0, bytes_out = 0;  // the write rates of the partitions that are copied
  };

  bool has_headroom(int64_t write_rate) const { return write_rate <= limits_.throttle / 2; }

  void count(BrokerId source, const Replicas& destinations, int64_t bytes_in) {
    for (BrokerId id : destinations) {
      ++brokers_[source].outgoing;
      brokers_[source].bytes_out += bytes_in;
      ++brokers_[id].incoming;
      brokers_[id].bytes_in += bytes_in;
    }
  }

  const MoveQueue::Limits limits_;
  size_t total_;
  std::map<BrokerId, Use> brokers_;
};

bool is_current(const PlannedMove& move, const Picture& picture, const RunningMoves& running) {
  const TopicPartition& tp = move.partition;
  const PartitionPicture* partition = picture.partition(tp);
  if (partition == nullptr || !partition->state || picture.is_deleting(tp.topic)) return false;
  const Assignment& assignment = partition->assignment;
  if (is_reassigned(assignment) && !is_cancelled(assignment) && running.reassignment(tp) == nullptr)
    return false;
  if (target_of(assignment) != move.from || partition->state->leader.value < 0) return false;
  if (!std::ranges::all_of(move.to, [&](BrokerId id) { return picture.is_online(id, tp); }))
    return false;
  const Replicas& isr = partition->state->isr;
  // Only a mandatory move may add load to a partition that is under-replicated.
  return is_mandatory(move.reason) || difference(move.from, isr).empty();
}

}  // namespace
}  // namespace move_queue

void MoveQueue::replace(std::vector<PlannedMove> moves, std::vector<PlannedDirMove> dir_moves) {
  moves_.assign(std::make_move_iterator(moves.begin()), std::make_move_iterator(moves.end()));
  dir_moves_.assign(std::make_move_iterator(dir_moves.begin()),
                    std::make_move_iterator(dir_moves.end()));
  bytes_ = 0;
  for (const PlannedMove& move : moves_) bytes_ += move.bytes;
  for (const PlannedDirMove& move : dir_moves_) bytes_ += move.bytes;
}

MoveQueue::Startable MoveQueue::take_startable(const Picture& picture, const RunningMoves& running,
                                               Limits limits) {
  Startable startable;
  move_queue::Slots slots(picture, running, limits);
  auto move = moves_.begin();
  for (size_t i = 0; i < kConsideredMax && move != moves_.end(); ++i) {
    // A new target for a running move needs no further entry in the znode.
    if (slots.is_full() && running.reassignment(move->partition) == nullptr) break;
    const Replicas destinations = difference(move->to, move->from);
    const bool has_slots = slots.can_receive(destinations, move->bytes_in);
    const bool is_outdated = has_slots && !move_queue::is_current(*move, picture, running);
    const bool starts =
        has_slots && !is_outdated &&
        slots.take(picture.partition(move->partition)->state->leader, destinations, move->bytes_in);
    if (!starts && !is_outdated) {
      ++move;
      continue;
    }
    bytes_ -= move->bytes;
    startable.has_dropped = startable.has_dropped || is_outdated;
    if (starts) startable.moves.push_back(std::move(*move));
    move = moves_.erase(move);
  }
  auto dir_move = dir_moves_.begin();
  for (size_t i = 0; i < kConsideredMax && dir_move != dir_moves_.end() && !slots.is_full(); ++i) {
    const PartitionPicture* partition = picture.partition(dir_move->partition);
    const bool is_outdated = partition == nullptr ||
                             !picture.is_online(dir_move->broker, dir_move->partition) ||
                             !contains(target_of(partition->assignment), dir_move->broker);
    if (!is_outdated && !slots.take_dir_move(dir_move->broker)) {
      ++dir_move;
      continue;
    }
    bytes_ -= dir_move->bytes;
    startable.has_dropped = startable.has_dropped || is_outdated;
    if (!is_outdated) startable.dir_moves.push_back(std::move(*dir_move));
    dir_move = dir_moves_.erase(dir_move);
  }
  return startable;
}

}  // namespace quokka
