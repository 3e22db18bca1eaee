#include "coord/balance/planner/disks.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>

namespace quokka::planning {
namespace disk_space {
namespace {

constexpr int32_t kHardLimitPercent = 95;
// Relief empties a directory this far below the limit, and evening out fills it no further.
// Otherwise the two would take turns while the partitions grow.
constexpr int32_t kGrowthMarginPercent = 2;
constexpr double kEqualUsage = 0.01;
constexpr int64_t kUnlimited = std::numeric_limits<int64_t>::max();

double usage(const DirState& dir, int64_t used_bytes) {
  return static_cast<double>(used_bytes) / static_cast<double>(dir.reported->total_bytes);
}

}  // namespace
}  // namespace disk_space

Disks::Disks(const ClusterLoad& load, const PlanGoals& goals)
    : percent_{
          goals.disk_max_percent - (goals.relieve_disks ? disk_space::kGrowthMarginPercent : 0),
          goals.disk_max_percent, std::max(disk_space::kHardLimitPercent, goals.disk_max_percent)} {
  for (const BrokerLoad& broker : load.brokers) {
    const auto index = static_cast<int32_t>(brokers_.size());
    BrokerDirs& own = brokers_.emplace_back();
    own.first = count();
    for (const LogDirLoad& dir : broker.dirs) {
      if (!dir.is_offline) own.online.push_back(count());
      dirs_.push_back({.reported = &dir, .broker = index});
    }
    own.end = count();
    own.has_choice = broker.can_move_between_dirs && own.online.size() > 1;
    refresh(index);
  }
}

int32_t Disks::find(int32_t broker, int16_t index) const {
  const BrokerDirs& own = brokers_[broker];
  if (index >= 0 && index < own.end - own.first) return own.first + index;
  return own.end - own.first == 1 ? own.first : kNoDir;
}

int64_t Disks::limit_bytes(int32_t dir, Room room) const {
  const int64_t total = dirs_[dir].reported->total_bytes;
  const int64_t share = std::clamp(percent(room), 0, 100);
  return total / 100 * share + total % 100 * share / 100;
}

int64_t Disks::fitting_bytes(int32_t dir, Room room) const {
  if (dir == kNoDir || !dirs_[dir].has_known_space()) return disk_space::kUnlimited;
  return limit_bytes(dir, room) - dirs_[dir].used_bytes_peak();
}

Room Disks::room_in(int32_t dir, int64_t bytes) const {
  for (const Room room : {Room::ample, Room::under_limit, Room::under_hard_limit})
    if (bytes <= fitting_bytes(dir, room)) return room;
  return Room::none;
}

// This is the directory that a broker chooses by itself.
int32_t Disks::with_fewest_replicas(int32_t broker) const {
  int32_t best = kNoDir;
  for (const int32_t dir : of_broker(broker))
    if (best == kNoDir || dirs_[dir].replicas < dirs_[best].replicas) best = dir;
  return best;
}

int32_t Disks::choose(int32_t broker, int64_t bytes) const {
  if (!has_choice(broker)) return with_fewest_replicas(broker);
  int32_t best = kNoDir;
  std::tuple<Room, double, int64_t> best_rank;
  for (const int32_t dir : of_broker(broker)) {
    const DirState& state = dirs_[dir];
    // Empty replicas are spread by their number, because they may grow.
    const auto filled =
        static_cast<double>(bytes == 0 ? state.replicas + 1 : state.replica_bytes + bytes);
    const auto capacity = static_cast<double>(std::max<int64_t>(state.reported->total_bytes, 1));
    const std::tuple rank(room_in(dir, bytes), filled / capacity, state.replicas);
    if (best == kNoDir || rank < best_rank) {
      best = dir;
      best_rank = rank;
    }
  }
  return best;
}

bool Disks::allows_optional_move(int32_t from, int32_t to, int64_t bytes) const {
  using disk_space::kEqualUsage, disk_space::usage;
  const Room room = room_in(to, bytes);
  if (room == Room::ample) return true;
  if (room == Room::none || from == kNoDir || !dirs_[from].has_known_space()) return false;
  const DirState &source = dirs_[from], &target = dirs_[to];
  const double excess_now =
      usage(target, target.used_bytes_now()) - usage(source, source.used_bytes_now());
  if (excess_now > kEqualUsage) return false;
  // The brokers of a local cluster share one volume, whose usage no move changes for long.
  if (source.reported->total_bytes == target.reported->total_bytes && excess_now >= -kEqualUsage)
    return true;
  return usage(target, target.used_bytes_peak() + bytes) <=
         usage(source, source.used_bytes_after() - bytes) + kEqualUsage;
}

void Disks::count_replica(int32_t dir, int64_t bytes, int count) {
  if (dir == kNoDir) return;
  dirs_[dir].replica_bytes += count * bytes;
  dirs_[dir].replicas += count;
  const BrokerDirs& own = brokers_[dirs_[dir].broker];
  if (!own.has_choice && own.online.size() > 1) refresh(dirs_[dir].broker);
}

void Disks::count_transfer(int32_t dir, int64_t arriving_bytes, int64_t leaving_bytes) {
  if (dir == kNoDir) return;
  dirs_[dir].arriving_bytes += arriving_bytes;
  dirs_[dir].leaving_bytes += leaving_bytes;
  if (arriving_bytes != 0) refresh(dirs_[dir].broker);
}

void Disks::refresh(int32_t broker) {
  BrokerDirs& own = brokers_[broker];
  const int32_t usual = with_fewest_replicas(broker);
  for (const Room room : {Room::ample, Room::under_limit, Room::under_hard_limit}) {
    int64_t most = fitting_bytes(usual, room);
    if (own.has_choice)
      for (const int32_t dir : own.online) most = std::max(most, fitting_bytes(dir, room));
    own.fitting_bytes[static_cast<size_t>(room)] = most;
  }
}

}  // namespace quokka::planning
