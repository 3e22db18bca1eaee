#include "coord/topics/even_placement.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <queue>
#include <tuple>
#include <utility>

#include "protocol/base/check.h"

namespace quokka {
namespace even_placement {
namespace {

// The finalizer of SplitMix64.
uint64_t scrambled(uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

// First decides how many replicas and leaders each broker gets, and then deals them out to the
// partitions. Choosing the emptiest brokers for one partition after another would not be even,
// because racks and leaders restrict the last choices.
class Placement {
 public:
  Placement(const std::vector<PlacementCandidate>& candidates, int32_t partitions,
            int32_t replication_factor, uint64_t seed)
      : candidates_(candidates),
        replication_factor_(replication_factor),
        partitions_left_(partitions),
        brokers_(candidates.size()) {
    std::map<std::string_view, size_t> rack_indexes;
    for (size_t i = 0; i < brokers_.size(); ++i) {
      const std::string_view rack = candidates[i].rack.value_or("");
      brokers_[i].rack = rack_indexes.try_emplace(rack, rack_indexes.size()).first->second;
      brokers_[i].lot = scrambled(seed + scrambled(i + 1));
      racks_.resize(rack_indexes.size());
      racks_[brokers_[i].rack].brokers.push_back(i);
    }
    bound_racks();
  }

  void count_existing(const std::vector<BrokerId>& replicas) {
    std::optional<size_t> leader;
    for (size_t position = 0; position < replicas.size(); ++position) {
      const auto found =
          std::ranges::lower_bound(candidates_, replicas[position], {}, &PlacementCandidate::id);
      if (found == candidates_.end() || found->id != replicas[position]) continue;
      const auto index = static_cast<size_t>(found - candidates_.begin());
      ++brokers_[index].replicas;
      if (position == 0) {
        leader = index;
        ++brokers_[index].leaders;
      } else if (leader) {
        ++pairs_of(*leader)[index].follows;
        if (position == 1) ++pairs_of(*leader)[index].succeeds;
      }
    }
  }

  // Returns the leader of each new partition.
  std::vector<size_t> allot() {
    std::vector<size_t> all(brokers_.size()), leaders;
    std::iota(all.begin(), all.end(), size_t{0});
    const auto leader_rank = [this](size_t i) {
      return Rank{brokers_[i].leaders,     brokers_[i].replicas, candidates_[i].leaders,
                  candidates_[i].replicas, brokers_[i].lot,      i};
    };
    hand_out(all, partitions_left_, leader_rank, [&](size_t i) {
      leaders.push_back(i);
      ++brokers_[i].leaders;
      add_replica(i);
      return true;
    });

    const auto follower_rank = [this](size_t i) {
      return Rank{brokers_[i].replicas, candidates_[i].replicas, 0, 0, brokers_[i].lot, i};
    };
    int64_t followers = partitions_left_ * (replication_factor_ - 1);
    const auto add_follower = [&](size_t i) {
      const Rack& rack = racks_[brokers_[i].rack];
      if (brokers_[i].replicas_left == partitions_left_ ||
          rack.replicas_left == rack.replicas_max * partitions_left_)
        return false;
      ++brokers_[i].followers_left;
      --followers;
      add_replica(i);
      return true;
    };
    for (const Rack& rack : racks_)
      hand_out(rack.brokers, rack.replicas_min * partitions_left_ - rack.replicas_left,
               follower_rank, add_follower);
    hand_out(all, followers, follower_rank, add_follower);
    return leaders;
  }

  std::vector<BrokerId> next_partition(size_t leader) {
    std::vector<size_t> chosen;
    int64_t missing_in_racks = 0;
    for (Rack& rack : racks_) {
      rack.chosen = 0;
      missing_in_racks += rack.replicas_min;
    }
    while (std::cmp_less(chosen.size(), replication_factor_)) {
      const bool must_fill_racks = missing_in_racks == replication_factor_ - std::ssize(chosen);
      const size_t next = chosen.empty() ? leader : best_follower(leader, must_fill_racks);
      Broker& broker = brokers_[next];
      Rack& rack = racks_[broker.rack];
      if (rack.chosen++ < rack.replicas_min) --missing_in_racks;
      --rack.replicas_left;
      --broker.replicas_left;
      broker.is_chosen = true;
      if (next != leader) {
        --broker.followers_left;
        ++pairs_of(leader)[next].follows;
      }
      chosen.push_back(next);
    }
    --partitions_left_;
    if (chosen.size() > 1) {
      std::vector<Pair>& pairs = pairs_of(leader);
      const auto successions = [&](size_t i) { return pairs[i].succeeds; };
      std::swap(chosen[1],
                *std::ranges::min_element(chosen.begin() + 1, chosen.end(), {}, successions));
      ++pairs[chosen[1]].succeeds;
    }
    std::vector<BrokerId> replicas;
    replicas.reserve(chosen.size());
    for (const size_t i : chosen) {
      brokers_[i].is_chosen = false;
      replicas.push_back(candidates_[i].id);
    }
    return replicas;
  }

 private:
  // How often a broker follows one leader, and how often it is that leader's first follower, which
  // takes over when the leader fails.
  struct Pair {
    int32_t follows = 0, succeeds = 0;
  };
  struct Broker {
    size_t rack = 0;
    uint64_t lot = 0;                   // decides between equal brokers
    int64_t replicas = 0, leaders = 0;  // of the topic, including the allotted ones
    // Allotted, and not yet given to a partition. The replicas include the leaders.
    int64_t replicas_left = 0, followers_left = 0;
    bool is_chosen = false;   // for the current partition
    std::vector<Pair> pairs;  // by follower; empty until it leads a partition
  };
  // A cluster without racks has a single one.
  struct Rack {
    std::vector<size_t> brokers;
    int64_t replicas_min = 0, replicas_max = 0;  // of each partition
    int64_t replicas_left = 0;
    int64_t chosen = 0;  // for the current partition
  };
  // The lowest is served first. The last element is the broker's index.
  using Rank = std::tuple<int64_t, int64_t, int64_t, int64_t, uint64_t, size_t>;

  // Spreads each partition over the racks as evenly as their sizes allow.
  void bound_racks() {
    for (int64_t room = 0; room < replication_factor_;) {
      for (Rack& rack : racks_) {
        rack.replicas_min = rack.replicas_max;
        if (rack.replicas_max == std::ssize(rack.brokers)) continue;
        ++rack.replicas_max;
        ++room;
      }
    }
  }

  // Offers each of `count` items to the broker with the lowest rank. A broker for which `give`
  // returns false gets no further offer.
  static void hand_out(const std::vector<size_t>& brokers, int64_t count,
                       const std::function<Rank(size_t)>& rank,
                       const std::function<bool(size_t)>& give) {
    if (count <= 0) return;
    std::priority_queue<Rank, std::vector<Rank>, std::greater<>> queue;
    for (const size_t i : brokers) queue.push(rank(i));
    while (count > 0) {
      QUOKKA_CHECK(!queue.empty(), "the racks have room for all replicas");
      const size_t i = std::get<5>(queue.top());
      queue.pop();
      if (!give(i)) continue;
      --count;
      queue.push(rank(i));
    }
  }

  void add_replica(size_t i) {
    ++brokers_[i].replicas;
    ++brokers_[i].replicas_left;
    ++racks_[brokers_[i].rack].replicas_left;
  }

  std::vector<Pair>& pairs_of(size_t leader) {
    brokers_[leader].pairs.resize(brokers_.size());
    return brokers_[leader].pairs;
  }

  // The rack rule always holds. Within it, a broker or rack comes first if the later partitions
  // cannot take the rest of its allotment.
  size_t best_follower(size_t leader, bool must_fill_racks) {
    const std::vector<Pair>& pairs = pairs_of(leader);
    const int64_t later = partitions_left_ - 1;
    std::optional<std::tuple<int, int32_t, int64_t, uint64_t, size_t>> best;
    for (size_t i = 0; i < brokers_.size(); ++i) {
      const Broker& broker = brokers_[i];
      const Rack& rack = racks_[broker.rack];
      if (broker.is_chosen) continue;
      if (rack.chosen >= (must_fill_racks ? rack.replicas_min : rack.replicas_max)) continue;
      int precedence = 3;
      if (broker.followers_left <= 0 || rack.replicas_left <= rack.replicas_min * later)
        precedence = 4;
      else if (broker.replicas_left > later)
        precedence = 0;
      else if (rack.replicas_left > rack.replicas_max * later)
        precedence = 1;
      else if (rack.chosen < rack.replicas_min)
        precedence = 2;
      const std::tuple rank(precedence, pairs[i].follows, -broker.followers_left, broker.lot, i);
      if (!best || rank < *best) best = rank;
    }
    QUOKKA_CHECK(best.has_value(), "the racks have room for all replicas");
    return std::get<4>(*best);
  }

  const std::vector<PlacementCandidate>& candidates_;
  const int64_t replication_factor_;
  int64_t partitions_left_;
  std::vector<Broker> brokers_;  // in the order of the candidates
  std::vector<Rack> racks_;
};

}  // namespace
}  // namespace even_placement

Result<znodes::ReplicaLists> place_evenly(const std::vector<PlacementCandidate>& brokers,
                                          const znodes::ReplicaLists& existing, int32_t partitions,
                                          int32_t replication_factor, uint64_t seed) {
  if (partitions <= 0)
    return Error{ErrorCode::INVALID_PARTITIONS, "Number of partitions must be larger than 0."};
  if (replication_factor <= 0)
    return Error{ErrorCode::INVALID_REPLICATION_FACTOR,
                 "Replication factor must be larger than 0."};
  if (std::cmp_greater(replication_factor, brokers.size()))
    return Error{ErrorCode::INVALID_REPLICATION_FACTOR,
                 fmt::format("Replication factor: {} larger than available brokers: {}.",
                             replication_factor, brokers.size())};
  for (const PlacementCandidate& each : brokers)
    if (each.rack.has_value() != brokers.front().rack.has_value())
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                   "Not all brokers have rack information for replica rack aware assignment."};

  even_placement::Placement placement(brokers, partitions, replication_factor, seed);
  for (const auto& [index, replicas] : existing) placement.count_existing(replicas);
  znodes::ReplicaLists added;
  auto index = static_cast<int32_t>(existing.size());
  for (const size_t leader : placement.allot())
    added.emplace_hint(added.end(), PartitionIndex(index++), placement.next_partition(leader));
  return added;
}

}  // namespace quokka
