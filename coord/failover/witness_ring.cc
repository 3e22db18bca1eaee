#include "coord/failover/witness_ring.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace quokka {
namespace {

std::vector<Incarnation> ring_neighbours(BrokerId self, const BrokerViews& brokers, bool forward) {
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
  if (!forward) std::ranges::reverse(ring);

  const auto own = std::ranges::find(ring, self, [](const auto& place) { return place.second.id; });
  if (own == ring.end()) return {};
  std::vector<Incarnation> found;
  for (size_t step = 1; step <= std::min(kWitnesses, ring.size() - 1); ++step)
    found.push_back(ring[(static_cast<size_t>(own - ring.begin()) + step) % ring.size()].second);
  return found;
}

}  // namespace

std::vector<Incarnation> watched_by(BrokerId self, const BrokerViews& brokers) {
  return ring_neighbours(self, brokers, true);
}

std::vector<Incarnation> witnesses_of(BrokerId self, const BrokerViews& brokers) {
  return ring_neighbours(self, brokers, false);
}

size_t suspects_max(const BrokerViews& brokers) {
  const auto members = std::ranges::count(brokers, true, &BrokerView::has_heartbeats);
  return std::max<size_t>(1, static_cast<size_t>(members) / 3);
}

}  // namespace quokka
