// The controller's precautions against an unnoticed restore of ZooKeeper, mainly its TermStamp.
#include <algorithm>
#include <utility>

#include "coord/controller/runner/shell.h"
#include "coord/session/compare_and_set.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/recovery.h"

namespace quokka {

// The loss of any other write leaves a state whose ISR and ELR have all committed records.
bool ControllerRunner::Shell::needs_term_stamp(const Effects& effects) const {
  return std::ranges::any_of(effects.state_writes, [this](const StateWrite& write) {
    const PartitionPicture* partition = core_->picture().partition(write.tp);
    if (partition == nullptr || !partition->state || core_->picture().is_deleting(write.tp.topic))
      return true;
    const LeaderAndIsr& before = *partition->state;
    return !difference(before.isr, write.state.isr).empty() || !before.eligibility.empty() ||
           before.eligibility.shared_end.value >= 0;
  });
}

void ControllerRunner::Shell::raise_term_stamp(Task then) {
  const TermStamp next{term_stamp_.term, term_stamp_.count + 1};
  const auto raise = [known = term_stamp_, next,
                      version = epoch_version_](const StoredZnode& now) -> Result<ZnodeWrite> {
    // Writing on would hide the restore from the brokers that have the lost stamp.
    if (znodes::lacks_term_stamp(now.data.value_or(""), known))
      return invalid_request("ZooKeeper has lost a write to " + now.path);
    return ZnodeWrite{.ops = {ZkOp::check(std::string(znodes::kControllerEpoch), version),
                              now.put(znodes::encode(next))},
                      .if_check_fails = Error{ErrorCode::NOT_CONTROLLER, {}}};
  };
  auto written = [next, then = std::move(then)](Shell& self, const Status& status) mutable {
    if (status.code() == ErrorCode::NOT_CONTROLLER)
      return void(self.on_writes_end(WritesEnd::deposed));
    if (status.code() == ErrorCode::REQUEST_TIMED_OUT) return;  // The session's event follows.
    if (!status) return self.give_up(status.error().message);
    self.term_stamp_ = next;
    then();
  };
  compare_and_set(ports_.session, znodes::term_stamp_path(next), raise, in_term(std::move(written)),
                  {.if_session_expires = Error{ErrorCode::REQUEST_TIMED_OUT, {}}});
}

// Other brokers may have longer session timeouts, which ZooKeeper limits to 40 s by default.
Duration ControllerRunner::Shell::doubt_duration() const {
  return std::max(Duration::seconds(60),
                  Duration::millis(int64_t{2} * ports_.session.session_timeout_ms()));
}

void ControllerRunner::Shell::doubt_registrations() {
  core_->doubt_registrations(true);
  doubt_timer_.call_after(doubt_duration(), [this] { core_->doubt_registrations(false); });
}

}  // namespace quokka
