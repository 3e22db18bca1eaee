#include "coord/failover/probation.h"

#include <algorithm>
#include <utility>

#include "protocol/base/backoff.h"
#include "protocol/base/invariants.h"

namespace quokka {

void Probation::update(const std::map<BrokerId, Suspect>& suspects, FailoverTiming timing,
                       MonoTime now) {
  const CheckedEvent event(*this);
  const auto times_silence = [&](int64_t factor) { return Duration{timing.silence.us * factor}; };
  for (const auto& [id, suspect] : suspects) {
    History& history = histories_[id];
    if (!std::exchange(history.is_suspected, true)) ++history.term.suspicions;
  }
  for (auto& [id, history] : histories_) {
    if (!history.is_suspected || suspects.contains(id)) continue;
    history.is_suspected = false;
    history.recovered_at = now;
    const Backoff waits{.first = times_silence(kFirstWait),
                        .cap = times_silence(kWaitMax),
                        .failures = history.term.suspicions - 2};
    history.term.until = history.term.suspicions > 1 ? now + waits.current() : now;
  }
  std::erase_if(histories_, [&](const auto& each) {
    return !each.second.is_suspected && now - each.second.recovered_at >= times_silence(kMemory);
  });
}

std::map<BrokerId, Probation::Term> Probation::terms(MonoTime now, size_t count_max) const {
  std::map<BrokerId, Term> found;
  for (const auto& [id, history] : histories_)
    if (!history.is_suspected && now < history.term.until) found.emplace(id, history.term);
  const auto weight = [](const auto& each) {
    return std::pair(each.second.suspicions, each.second.until);
  };
  while (found.size() > count_max) found.erase(std::ranges::min_element(found, {}, weight));
  return found;
}

void Probation::check_invariants() const {
  for (const auto& [id, history] : histories_) {
    QUOKKA_CHECK(history.term.suspicions > 0, "a broker has a history without a suspicion");
    if (history.is_suspected) continue;
    QUOKKA_CHECK(history.term.until >= history.recovered_at, "a wait ends before the recovery");
    QUOKKA_CHECK(history.term.suspicions > 1 || history.term.until == history.recovered_at,
                 "a broker waits after its first suspicion");
  }
}

}  // namespace quokka
