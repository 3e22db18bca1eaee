// The space in the brokers' log directories while a plan is built.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "coord/balance/planner.h"

namespace quokka::planning {

constexpr int32_t kNoDir = -1;

// How full a directory would be after it has received a replica, from best to worst.
enum class Room : uint8_t {
  ample,  // so far below disk_max_percent that some growth does not call for relief
  under_limit,
  under_hard_limit,
  none,
};

struct DirState {
  const LogDirLoad* reported = nullptr;
  int32_t broker = 0;
  // The bytes that moves will write and delete, whether they are in progress or planned.
  int64_t arriving_bytes = 0;
  int64_t leaving_bytes = 0;
  // The directory's contents after all moves.
  int64_t replica_bytes = 0;
  int64_t replicas = 0;

  bool is_online() const { return !reported->is_offline; }
  bool has_known_space() const { return reported->total_bytes > 0 && reported->free_bytes >= 0; }
  int64_t used_bytes_now() const { return reported->total_bytes - reported->free_bytes; }
  // Moves run in any order, so a destination cannot count on the space that other moves free.
  int64_t used_bytes_peak() const { return used_bytes_now() + arriving_bytes; }
  int64_t used_bytes_after() const { return used_bytes_peak() - leaving_bytes; }
};

// Numbers the log directories of all brokers, accounts for their space and chooses among them.
// Brokers are indexes into ClusterLoad::brokers. Unknown space is unlimited.
class Disks {
 public:
  Disks(const ClusterLoad& load, const PlanGoals& goals);

  int32_t count() const { return static_cast<int32_t>(dirs_.size()); }
  const DirState& operator[](int32_t dir) const { return dirs_[dir]; }
  // The online directories of a broker.
  const std::vector<int32_t>& of_broker(int32_t broker) const { return brokers_[broker].online; }
  // Translates ReplicaLoad::dir. Returns kNoDir if the directory is not known.
  int32_t find(int32_t broker, int16_t index) const;
  // Whether the plan decides which of the broker's directories holds a replica.
  bool has_choice(int32_t broker) const { return brokers_[broker].has_choice; }

  int32_t percent(Room room) const { return percent_[static_cast<size_t>(room)]; }
  // The most bytes that the directory may use to have this room. Its space must be known.
  int64_t limit_bytes(int32_t dir, Room room) const;
  Room room_in(int32_t dir, int64_t bytes) const;
  Room room_on(int32_t broker, int64_t bytes) const {
    const std::array<int64_t, 3>& fits = brokers_[broker].fitting_bytes;
    if (bytes <= fits[1]) return bytes <= fits[0] ? Room::ample : Room::under_limit;
    return bytes <= fits[2] ? Room::under_hard_limit : Room::none;
  }
  // The directory in which the broker would store a new replica, or kNoDir.
  int32_t choose(int32_t broker, int64_t bytes) const;
  // Whether a move that is not urgent may copy `bytes` from one directory to the other.
  bool allows_optional_move(int32_t from, int32_t to, int64_t bytes) const;

  // These accept kNoDir. `count` is 1 to add a replica and -1 to remove it.
  void count_replica(int32_t dir, int64_t bytes, int count);
  void count_transfer(int32_t dir, int64_t arriving_bytes, int64_t leaving_bytes);

 private:
  struct BrokerDirs {
    int32_t first = 0, end = 0;
    std::vector<int32_t> online;
    bool has_choice = false;
    std::array<int64_t, 3> fitting_bytes{};  // the size of the largest replica for each Room
  };

  int64_t fitting_bytes(int32_t dir, Room room) const;
  int32_t with_fewest_replicas(int32_t broker) const;
  void refresh(int32_t broker);

  std::array<int32_t, 3> percent_;  // for each Room
  std::vector<DirState> dirs_;
  std::vector<BrokerDirs> brokers_;
};

}  // namespace quokka::planning
