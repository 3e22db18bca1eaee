#include "broker/request/client_loads.h"

#include <algorithm>
#include <numeric>

namespace quokka {
namespace {

constexpr double kHeavyLoopsMin = 0.2;

std::vector<ClientLoad> heavy_among(const std::vector<ClientLoad>& loads, bool by_address) {
  std::map<ClientName, ClientLoad> sums;
  for (const ClientLoad& each : loads) {
    const ClientName name = by_address ? ClientName{each.client.address, "", ""} : each.client;
    ClientLoad& sum = sums.try_emplace(name, ClientLoad{name}).first->second;
    for (size_t i = 0; i < kWorkClasses; ++i)
      if (static_cast<WorkClass>(i) != WorkClass::broker) sum.loops[i] += each.loops[i];
    if (!each.admin_api.empty()) sum.admin_api = each.admin_api;
    sum.connections += each.connections;
  }
  std::vector<ClientLoad> heavy;
  for (auto& [name, sum] : sums)
    if (sum.total() >= kHeavyLoopsMin) heavy.push_back(std::move(sum));
  std::ranges::sort(heavy, std::greater<>(), &ClientLoad::total);
  heavy.resize(std::min(heavy.size(), ClientLoads::kNamedMax));
  return heavy;
}

}  // namespace

double ClientLoad::total() const { return std::accumulate(loops.begin(), loops.end(), 0.0); }

WorkClass ClientLoad::main_class() const {
  return static_cast<WorkClass>(std::ranges::max_element(loops) - loops.begin());
}

void ClientLoads::report(const void* loop, std::vector<ClientLoad> loads, MonoTime now) {
  const MutexLock lock(mutex_);
  reports_[loop] = {std::move(loads), now};
}

std::vector<ClientLoad> ClientLoads::heaviest(MonoTime now) const {
  std::vector<ClientLoad> all;
  {
    const MutexLock lock(mutex_);
    for (const auto& [loop, report] : reports_)
      if (now - report.at <= kKeptFor)
        all.insert(all.end(), report.loads.begin(), report.loads.end());
  }
  std::vector<ClientLoad> heavy = heavy_among(all, /*by_address=*/false);
  return heavy.empty() ? heavy_among(all, /*by_address=*/true) : heavy;
}

}  // namespace quokka
