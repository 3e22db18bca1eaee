// The load that each broker should have, and how far it may differ from that.
#pragma once

#include <algorithm>
#include <array>
#include <vector>

#include "coord/balance/planner/layout.h"

namespace quokka::planning {

// A broker needs moves when its load is outside the outer range. The moves then bring it into the
// inner range, so that a little growth does not call for the next plan.
struct Band {
  double target = 0;
  double low = 0, high = 0;
  double outer_low = 0, outer_high = 0;

  // The distance from the inner range: positive above it, negative below it and 0 within it.
  double excess(double load) const {
    return load > high ? load - high : load < low ? load - low : 0;
  }
  bool tolerates(double load) const { return load >= outer_low && load <= outer_high; }
};

// The band of a number of replicas or leaders. It includes the integers next to the target.
Band count_band(double target);
// The band of bytes or traffic. Its width is a fraction of unit_of(dimension, target).
Band amount_band(Dimension dimension, double target);
// The load to which differences are compared: the mean, unless that is too small to matter.
double unit_of(Dimension dimension, double mean);

struct Bands {
  std::vector<std::array<Band, kDimensions.size()>> of_broker;  // set for the candidates
  std::array<double, kDimensions.size()> units{};
};

// The target is the mean of the candidates, except in racks that the rack rule forces to hold more
// or less than that. The layout must have candidates.
Bands bands_of(const Layout& layout);

}  // namespace quokka::planning
