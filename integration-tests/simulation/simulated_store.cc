#include "integration-tests/simulation/simulated_store.h"

namespace quokka::simulation {

SimulatedStore::SimulatedStore(Agenda& agenda, std::function<void(Duration)> delay_requests,
                               std::function<void(const std::string&)> trace)
    : agenda_(agenda), delay_requests_(std::move(delay_requests)), trace_(std::move(trace)) {
  objects_.set_fault([this](std::string_view, const std::string&) { return next_fault(); });
}

Properties SimulatedStore::broker_configs() {
  return {{"remote.log.storage.system.enable", "true"},
          {"quokka.remote.storage.url", "file:///simulated"},
          {"remote.log.manager.task.interval.ms", "1000"},
          {"quokka.remote.segment.ms", "2500"}};
}

Properties SimulatedStore::topic_configs() {
  return {{"remote.storage.enable", "true"},
          {"segment.ms", "3000"},
          {"local.retention.bytes", "1000"},
          {"file.delete.delay.ms", "100"}};
}

void SimulatedStore::disturb() {
  if (is_healed_) return;
  constexpr const char* kNames[] = {"healthy", "slow", "unreliable", "down"};
  const int64_t phase = agenda_.draw.between(0, 3);
  const Duration span = agenda_.draw.span(Duration::millis(500), Duration::seconds(10));
  phase_ = static_cast<Phase>(phase);
  trace_(std::string("the object store is ") + kNames[phase]);
  if (phase_ == Phase::slow) delay_requests_(span);
  agenda_.after(span, [this] { disturb(); });
}

MemoryObjectStore::Fault SimulatedStore::next_fault() {
  using enum MemoryObjectStore::Fault;
  if (is_healed_ || phase_ < Phase::unreliable) return none;
  if (phase_ == Phase::down) return fail;
  if (!agenda_.draw.one_in(6)) return none;
  if (agenda_.draw.one_in(2)) return agenda_.draw.one_in(2) ? fail : lose_response;
  agenda_.after(agenda_.draw.span({}, Duration::seconds(5)), [this] { objects_.apply_delayed(); });
  return delay;
}

}  // namespace quokka::simulation
