#include "coord/balance/planner/bands.h"

#include <cmath>
#include <map>

namespace quokka::planning {
namespace band_widths {
namespace {

constexpr double kTolerance = 0.10;
constexpr double kAim = 0.07;
// Rates fluctuate, so precision in traffic is not worth many copied bytes.
constexpr double kTrafficAim = 0.08;
// With these, a broker may always differ from its target by 512 KiB and by 50 KiB/s.
constexpr double kBytesUnitMin = 5 << 20;
constexpr double kTrafficUnitMin = 500 << 10;

// The load that a rack holds now, and the range that an even spread of each partition allows.
struct RackLoad {
  double brokers = 0;
  double now = 0, least = 0, most = 0;

  double at_level(double per_broker) const {
    return std::clamp(per_broker * brokers, std::min(least, now), std::max(most, now));
  }
};

// For each replication factor, the sum over its partitions of the load of one replica.
using AmountsByFactor = std::map<size_t, Amounts>;

std::vector<double> targets_by_rack(const Layout& layout, const AmountsByFactor& by_factor,
                                    Dimension dimension, double total) {
  std::vector<RackLoad> racks(layout.rack_sizes().size());
  for (const int32_t index : layout.candidates()) {
    const BrokerState& broker = layout.brokers()[index];
    racks[broker.rack].brokers += 1;
    racks[broker.rack].now += static_cast<double>(broker.amounts[dimension]);
  }
  for (RackLoad& rack : racks)
    for (const auto& [factor, amounts] : by_factor) {
      const double per_rack = static_cast<double>(factor) / static_cast<double>(racks.size());
      const auto amount = static_cast<double>(amounts[dimension]);
      rack.least += std::min(std::floor(per_rack), rack.brokers) * amount;
      rack.most += std::min(std::ceil(per_rack), rack.brokers) * amount;
    }
  // Bisects for the load per broker at which the racks together hold the total.
  double low = 0, high = total;
  for (int step = 0; step < 64; ++step) {
    const double level = (low + high) / 2;
    double held = 0;
    for (const RackLoad& rack : racks) held += rack.at_level(level);
    (held < total ? low : high) = level;
  }
  std::vector<double> targets;
  for (const RackLoad& rack : racks) targets.push_back(rack.at_level(high) / rack.brokers);
  return targets;
}

AmountsByFactor amounts_by_factor(const Layout& layout) {
  AmountsByFactor sums;
  for (uint32_t p = 0; p < layout.partition_count(); ++p) {
    if (layout.target(p).empty()) continue;
    const Amounts amounts = layout.amounts(p);
    Amounts& sum = sums[layout.target(p).size()];
    for (const Dimension dimension : kDimensions) sum[dimension] += amounts[dimension];
  }
  return sums;
}

}  // namespace
}  // namespace band_widths

double unit_of(Dimension dimension, double mean) {
  if (dimension == kBytes) return std::max(mean, band_widths::kBytesUnitMin);
  return std::max(mean, dimension == kTraffic ? band_widths::kTrafficUnitMin : 1.0);
}

Band count_band(double target) {
  // The target may be an integer with a rounding error.
  constexpr double kError = 1e-6;
  const auto low = [&](double width) {
    return std::min(std::floor(target + kError), std::ceil(target * (1 - width) - kError));
  };
  const auto high = [&](double width) {
    return std::max(std::ceil(target - kError), std::floor(target * (1 + width) + kError));
  };
  using band_widths::kAim, band_widths::kTolerance;
  return {target, low(kAim), high(kAim), low(kTolerance), high(kTolerance)};
}

Band amount_band(Dimension dimension, double target) {
  const double unit = unit_of(dimension, target);
  const double inner =
      unit * (dimension == kTraffic ? band_widths::kTrafficAim : band_widths::kAim);
  const double outer = unit * band_widths::kTolerance;
  return {target, target - inner, target + inner, target - outer, target + outer};
}

Bands bands_of(const Layout& layout) {
  const auto candidates = static_cast<double>(layout.candidates().size());
  const bool has_racks = !layout.rack_sizes().empty();
  const band_widths::AmountsByFactor by_factor =
      has_racks ? band_widths::amounts_by_factor(layout) : band_widths::AmountsByFactor();
  const Band leaders = count_band(layout.partition_count() / candidates);
  Bands bands;
  bands.of_broker.resize(layout.brokers().size());
  for (const Dimension dimension : kDimensions) {
    double total = 0;
    for (const int32_t broker : layout.candidates())
      total += static_cast<double>(layout.brokers()[broker].amounts[dimension]);
    const double mean = total / candidates;
    bands.units[dimension] = unit_of(dimension, dimension == kSoleReplicas ? leaders.target : mean);
    std::vector<double> targets;
    if (has_racks) targets = band_widths::targets_by_rack(layout, by_factor, dimension, total);
    for (const int32_t broker : layout.candidates()) {
      const double target = has_racks ? targets[layout.brokers()[broker].rack] : mean;
      Band& band = bands.of_broker[broker][dimension];
      if (dimension == kSoleReplicas)
        band = {mean, 0, leaders.high, 0, leaders.outer_high};
      else
        band = dimension == kReplicas ? count_band(target) : amount_band(dimension, target);
    }
  }
  return bands;
}

}  // namespace quokka::planning
