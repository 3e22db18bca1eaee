// Moves replicas between two brokers to bring one of them closer to its band.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "coord/balance/planner/bands.h"
#include "coord/balance/planner/holdings.h"

namespace quokka::planning {

// The imbalance of a broker is the sum of the squares of its relative distances from its bands.
// Every step, which is a move or a swap, lowers the imbalance in replicas and bytes, or else keeps
// it and lowers the one in traffic. Steps therefore never go in circles.
//
// The best step is the one whose load points most directly at the bands. An empty broker thus
// receives replicas, bytes and traffic in proportion, and a broker that lacks only replicas
// receives the smallest ones.
class Exchange {
 public:
  // The arguments must outlive the exchange.
  Exchange(Layout& layout, const Bands& bands, Holdings& holdings);

  // Returns false, and changes nothing, if the broker would not get noticeably closer to its band.
  bool run(int32_t broker, Dimension focus, int32_t partner);
  // The number of replicas and steps that all runs have looked at.
  int64_t work() const { return work_; }

 private:
  // Relative to Bands::units. In a step, it is positive from the broker to its partner.
  using Shift = std::array<double, kDimensions.size()>;

  struct Offer {
    Shift shift{};
    double copied_bytes = 0;  // relative; 0 if the plan copies the replica anyway
    uint32_t partition = 0;
    uint32_t topic = 0;
    uint8_t side = 0;  // the index of the source in brokers_
  };
  struct Undo {
    uint32_t partition = 0;
    int32_t destination = 0;
    Slot slot;
  };

  void collect_offers(uint8_t side);
  void measure();
  double score(const Shift& shift, double copied_bytes, double topic_factor) const;
  bool move_one();
  bool swap_two();
  std::vector<size_t> swap_sample(uint8_t side) const;
  bool is_possible(const Offer& offer) const;
  void apply(size_t offer);

  Layout& layout_;
  const Bands& bands_;
  Holdings& holdings_;
  const size_t window_;  // the number of offers among which a move is chosen
  int64_t work_ = 0;

  // The state of one run.
  std::array<int32_t, 2> brokers_{};
  Dimension focus_ = kReplicas;
  std::array<std::array<Band, kDimensions.size()>, 2> relative_bands_{};
  std::array<Shift, 2> loads_{};
  Shift imbalance_{};
  std::vector<Offer> offers_;
  size_t cursor_ = 0;
  std::vector<Undo> applied_;
};

}  // namespace quokka::planning
