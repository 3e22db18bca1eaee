#include "broker/request/refusals.h"

#include <algorithm>

namespace quokka {

void Refusals::note(Refusal refusal) {
  const WallTime now = clock_.wall_now();
  MutexLock lock(mutex_);
  const auto [at, is_new] = noted_.try_emplace(std::move(refusal), Times{now, now, 0});
  at->second.last = now;
  ++at->second.count;
  if (!is_new || noted_.size() <= kKeptMax) return;
  // The new entry is the most recent one and so is not evicted, unless the clock went back.
  const auto oldest =
      std::min_element(noted_.begin(), noted_.end(),
                       [](const auto& a, const auto& b) { return a.second.last < b.second.last; });
  noted_.erase(oldest);
}

std::vector<Refusals::Noted> Refusals::all() const {
  std::vector<Noted> all;
  MutexLock lock(mutex_);
  for (const auto& [refusal, times] : noted_)
    all.push_back({refusal, times.first, times.last, times.count});
  return all;
}

}  // namespace quokka
