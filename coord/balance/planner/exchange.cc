#include "coord/balance/planner/exchange.h"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace quokka::planning {
namespace exchange_rules {
namespace {

// A partner gives or takes what separates it from its own target, but at least this much.
constexpr double kQuotaMin = 0.04;
// A run that achieves less, and does not reach the band, is not worth its moves.
constexpr double kProgressMin = 0.01;
constexpr double kRoundingError = 1e-13;
// Traffic counts less than replicas and bytes in the choice of a step.
constexpr double kTrafficWeight = 0.5;
// A step for traffic alone may copy this many percent of a broker's bytes for each percent of a
// broker's traffic that it shifts.
constexpr double kBytesPerTrafficMax = 2;
constexpr double kWastedBytesWeight = 4;
constexpr size_t kSwapSampleMax = 32;

// Large clusters compare fewer offers for each move, which bounds the time of a plan.
size_t window_for(const Layout& layout) {
  return std::clamp<size_t>(4'000'000 / (layout.partition_count() + 1), 24, 512);
}

double square(double value) { return value * value; }

}  // namespace
}  // namespace exchange_rules

Exchange::Exchange(Layout& layout, const Bands& bands, Holdings& holdings)
    : layout_(layout),
      bands_(bands),
      holdings_(holdings),
      window_(exchange_rules::window_for(layout)) {}

bool Exchange::run(int32_t broker, Dimension focus, int32_t partner) {
  brokers_ = {broker, partner};
  focus_ = focus;
  for (const uint8_t side : {uint8_t{0}, uint8_t{1}})
    for (const Dimension dimension : kDimensions) {
      const Band& band = bands_.of_broker[brokers_[side]][dimension];
      const double unit = bands_.units[dimension];
      relative_bands_[side][dimension] = {band.target / unit, band.low / unit, band.high / unit};
    }
  offers_.clear();
  applied_.clear();
  cursor_ = 0;
  work_ += holdings_.open(broker, partner);
  collect_offers(0);
  collect_offers(1);
  measure();

  const auto excess = [&] { return relative_bands_[0][focus].excess(loads_[0][focus]); };
  const double excess_before = excess();
  const auto progress = [&] { return std::abs(excess_before) - std::abs(excess()); };
  const double partner_surplus = loads_[1][focus] - relative_bands_[1][focus].target;
  const double quota =
      std::max(excess_before > 0 ? -partner_surplus : partner_surplus, exchange_rules::kQuotaMin);
  while (excess() != 0 && progress() < quota && (move_one() || swap_two())) measure();

  const bool is_worthwhile = excess() == 0 || progress() >= exchange_rules::kProgressMin;
  for (; !is_worthwhile && !applied_.empty(); applied_.pop_back()) {
    const Undo& undo = applied_.back();
    layout_.replace(undo.partition, position_of(layout_.target(undo.partition), undo.destination),
                    undo.slot);
  }
  holdings_.close(is_worthwhile);
  return is_worthwhile;
}

void Exchange::collect_offers(uint8_t side) {
  const int32_t from = brokers_[side], to = brokers_[1 - side];
  Shift per_amount;
  for (const Dimension dimension : kDimensions)
    per_amount[dimension] = (side == 0 ? 1 : -1) / bands_.units[dimension];
  const std::vector<Holding>& held = holdings_.of_broker(from);
  for (size_t i = 0; i < held.size(); ++i) {
    const Holding& holding = held[i];
    if (!holding.may_move) continue;
    // A broker's partitions are scattered in memory, and this loop is most of a large plan's time.
    if (i + 16 < held.size()) {
      __builtin_prefetch(&layout_.partition(held[i + 16].partition).first_slot);
      __builtin_prefetch(&layout_.partition(held[i + 16].partition).bytes);
      __builtin_prefetch(layout_.origin(held[i + 8].partition).data());
      __builtin_prefetch(&layout_.target(held[i + 8].partition).back());
    }
    const uint32_t p = holding.partition;
    ++work_;
    if (!may_move_to(layout_, p, from, to)) continue;
    Offer offer{.partition = p, .topic = holding.topic, .side = side};
    const Amounts amounts = layout_.amounts(p);
    for (const Dimension dimension : kDimensions)
      offer.shift[dimension] = static_cast<double>(amounts[dimension]) * per_amount[dimension];
    const std::span<const Slot> origin = layout_.origin(p);
    if (has_broker(origin, from) && !has_broker(origin, to))
      offer.copied_bytes = std::abs(offer.shift[kBytes]);
    offers_.push_back(offer);
  }
}

void Exchange::measure() {
  for (const Dimension dimension : kDimensions) {
    imbalance_[dimension] = 0;
    for (size_t side = 0; side < 2; ++side) {
      const int64_t amount = layout_.brokers()[brokers_[side]].amounts[dimension];
      loads_[side][dimension] = static_cast<double>(amount) / bands_.units[dimension];
      imbalance_[dimension] +=
          exchange_rules::square(relative_bands_[side][dimension].excess(loads_[side][dimension]));
    }
  }
}

// Returns 0 for a step that is not allowed.
double Exchange::score(const Shift& shift, double copied_bytes, double topic_factor) const {
  using exchange_rules::kBytesPerTrafficMax, exchange_rules::kRoundingError, exchange_rules::square;
  using exchange_rules::kTrafficWeight, exchange_rules::kWastedBytesWeight;
  const auto gain_in = [&](Dimension dimension) {
    if (shift[dimension] == 0) return 0.0;
    return imbalance_[dimension] -
           square(relative_bands_[0][dimension].excess(loads_[0][dimension] - shift[dimension])) -
           square(relative_bands_[1][dimension].excess(loads_[1][dimension] + shift[dimension]));
  };
  if (focus_ == kTraffic && gain_in(kTraffic) <= kRoundingError) return 0;
  const double bytes_gain = gain_in(kBytes);
  double gain = gain_in(kReplicas) + bytes_gain + gain_in(kSoleReplicas);
  if (focus_ == kTraffic) {
    if (gain < 0 || copied_bytes > kBytesPerTrafficMax * std::abs(shift[kTraffic])) return 0;
    gain = gain_in(kTraffic);
  } else {
    if (gain <= kRoundingError) return 0;
    gain = std::max(gain + kTrafficWeight * gain_in(kTraffic), gain / 16);
  }
  // A swap has no net replicas, but it is not free of effort.
  const double length = std::sqrt(square(1 / bands_.units[kReplicas]) + square(shift[kBytes]) +
                                  kTrafficWeight * square(shift[kTraffic]));
  const double needed_bytes =
      std::max(std::abs(relative_bands_[0][kBytes].excess(loads_[0][kBytes])),
               std::abs(relative_bands_[1][kBytes].excess(loads_[1][kBytes])));
  const double wasted_bytes =
      copied_bytes - (bytes_gain > 0 ? std::min(std::abs(shift[kBytes]), needed_bytes) : 0);
  // The spread of a topic is not worth any copied bytes.
  if (wasted_bytes > 0)
    return gain * (0.3 + topic_factor / 100) / (length + kWastedBytesWeight * wasted_bytes);
  return gain * topic_factor * (wasted_bytes < 0 ? 2 : 1) / length;
}

bool Exchange::is_possible(const Offer& offer) const {
  return has_space_for_move(layout_, offer.partition, brokers_[offer.side],
                            brokers_[1 - offer.side]);
}

bool Exchange::move_one() {
  while (true) {
    size_t best = 0, seen = 0;
    double best_score = 0;
    for (; seen < offers_.size() && (seen < window_ || best_score == 0); ++seen, ++cursor_) {
      if (cursor_ >= offers_.size()) cursor_ = 0;
      const Offer& offer = offers_[cursor_];
      const double value =
          score(offer.shift, offer.copied_bytes, holdings_.topic_factor(offer.topic, offer.side));
      if (value <= best_score) continue;
      best = cursor_;
      best_score = value;
    }
    work_ += static_cast<int64_t>(seen / 4);
    if (best_score == 0) return false;
    if (is_possible(offers_[best])) {
      apply(best);
      return true;
    }
    offers_[best] = offers_.back();
    offers_.pop_back();
  }
}

// Returns offers of one side that cover its whole range of sizes.
std::vector<size_t> Exchange::swap_sample(uint8_t side) const {
  const Dimension dimension = focus_ == kTraffic ? kTraffic : kBytes;
  std::vector<std::tuple<double, uint32_t, size_t>> sorted;
  for (size_t i = 0; i < offers_.size(); ++i)
    if (offers_[i].side == side)
      sorted.emplace_back(std::abs(offers_[i].shift[dimension]), offers_[i].partition, i);
  std::sort(sorted.begin(), sorted.end());
  const size_t count = std::min(sorted.size(), exchange_rules::kSwapSampleMax);
  std::vector<size_t> sample;
  for (size_t i = 0; i < count; ++i) {
    const size_t offer = std::get<2>(sorted[i == 0 ? 0 : i * (sorted.size() - 1) / (count - 1)]);
    if (is_possible(offers_[offer])) sample.push_back(offer);
  }
  return sample;
}

bool Exchange::swap_two() {
  if (focus_ == kReplicas) return false;
  const std::vector<size_t> given = swap_sample(0), taken = swap_sample(1);
  work_ += static_cast<int64_t>(offers_.size() + given.size() * taken.size() / 4);
  std::array<size_t, 2> best{};
  double best_score = 0;
  for (const size_t out : given)
    for (const size_t in : taken) {
      Shift shift;
      for (const Dimension dimension : kDimensions)
        shift[dimension] = offers_[out].shift[dimension] + offers_[in].shift[dimension];
      const double value = score(shift, offers_[out].copied_bytes + offers_[in].copied_bytes, 1);
      if (value <= best_score) continue;
      best = {out, in};
      best_score = value;
    }
  if (best_score == 0) return false;
  // Applying an offer moves the last one into its place.
  apply(std::max(best[0], best[1]));
  apply(std::min(best[0], best[1]));
  return true;
}

void Exchange::apply(size_t index) {
  const Offer offer = offers_[index];
  offers_[index] = offers_.back();
  offers_.pop_back();
  const uint32_t p = offer.partition;
  const int32_t to = brokers_[1 - offer.side];
  const size_t position = position_of(layout_.target(p), brokers_[offer.side]);
  applied_.push_back({p, to, layout_.target(p)[position]});
  layout_.replace(p, position, layout_.slot_on(p, to));
  holdings_.count_move(p, offer.side);
}

}  // namespace quokka::planning
