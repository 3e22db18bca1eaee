// Lets a new controller find the restarts that its predecessor has not handled.
//
// A controller can write a partition state after a broker has registered again, but before it has
// noticed that. The state then looks newer than the restart, and the broker would stay in sync with
// a log that may lack committed records. So before a controller writes states, it records which
// registrations it knows.
#include "coord/znodes/known_brokers.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "coord/controller/runner/shell.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {

// A broker that is gone needs no write, because its next registration has another epoch.
bool ControllerRunner::Shell::has_recorded_brokers() const {
  return recorded_brokers_.controller_epoch == epoch_ &&
         std::ranges::all_of(core_->picture().brokers(), [this](const auto& each) {
           const auto recorded = recorded_brokers_.epochs.find(each.first);
           return recorded != recorded_brokers_.epochs.end() &&
                  recorded->second == each.second.epoch;
         });
}

void ControllerRunner::Shell::record_brokers_and_write(const Effects& effects) {
  recorded_brokers_ = {epoch_, {}};
  for (const auto& [id, broker] : core_->picture().brokers())
    recorded_brokers_.epochs[id] = broker.epoch;
  FencedWrites::set_data(ports_.session, epoch_version_, std::string(znodes::kKnownBrokers),
                         znodes::encode(recorded_brokers_),
                         in_term([effects](Shell& self, WritesEnd how, const WritesFinished&) {
                           if (self.on_writes_end(how)) self.write(effects);
                         }));
}

void ControllerRunner::Shell::add_unrecorded_restarts(ControllerElected& elected,
                                                      const ZnodeData& record) {
  if (!record || !guard_on("H32 h")) return;
  const Result<znodes::KnownBrokers> known = znodes::parse_known_brokers(*record);
  if (!known)
    return log_warn("Ignoring a znode that the controller will write again: {}",
                    known.error().message);
  // A controller of Kafka or an earlier release has written states since.
  for (const auto& [tp, state] : elected.states)
    if (state.controller_epoch > known->controller_epoch) return;
  for (auto& [id, since] : elected.in_sync_since) {
    const auto recorded = known->epochs.find(id);
    since = std::min(since, recorded == known->epochs.end() ? BrokerEpoch() : recorded->second);
  }
}

}  // namespace quokka
