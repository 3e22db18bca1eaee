#include "coord/failover/witness_ring.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace quokka {

std::vector<Incarnation> watched_by(BrokerId self, const BrokerViews& brokers) {
  std::map<std::optional<std::string>, std::vector<Incarnation>> racks;
  for (const BrokerView& broker : brokers)
    if (broker.has_heartbeats) racks[broker.rack].push_back({broker.id, broker.registration});

  // The brokers of each rack are spread evenly around the ring.
  constexpr size_t kCircumference = size_t{1} << 30;
  std::vector<std::pair<size_t, Incarnation>> ring;
  for (const auto& [rack, members] : racks)
    for (size_t i = 0; i < members.size(); ++i)
      ring.emplace_back(kCircumference * (2 * i + 1) / (2 * members.size()), members[i]);
  std::ranges::stable_sort(ring, {}, [](const auto& place) { return place.first; });

  const auto own = std::ranges::find(ring, self, [](const auto& place) { return place.second.id; });
  if (own == ring.end() || ring.size() <= kWitnessesNeeded) return {};
  std::vector<Incarnation> watched;
  for (size_t step = 1; step <= std::min(kWitnesses, ring.size() - 1); ++step)
    watched.push_back(ring[(static_cast<size_t>(own - ring.begin()) + step) % ring.size()].second);
  return watched;
}

size_t suspects_max(const BrokerViews& brokers) {
  const auto members = std::ranges::count(brokers, true, &BrokerView::has_heartbeats);
  return std::max<size_t>(1, static_cast<size_t>(members) / 3);
}

}  // namespace quokka
