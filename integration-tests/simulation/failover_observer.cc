#include "integration-tests/simulation/failover_observer.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/replica/replica_table.h"
#include "coord/controller/election.h"
#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"

namespace quokka::simulation {
namespace {

// Returns an empty name if `path` is not below `parent`.
std::string_view name_below(std::string_view parent, std::string_view path) {
  const bool is_below = path.starts_with(parent) && path.substr(parent.size()).starts_with('/');
  return is_below ? path.substr(parent.size() + 1) : std::string_view();
}

}  // namespace

void FailoverObserver::on_write(const FakeZookeeper::Write& write) {
  const ZkOp& op = write.op;
  if (op.kind == ZkOp::Kind::check) {
    if (op.path == znodes::kControllerEpoch) epoch_check_zxid_ = write.zxid;
  } else if (op.path == znodes::kController) {
    if (op.kind == ZkOp::Kind::create) on_controller_created(write);
    if (op.kind == ZkOp::Kind::remove && write.session != controller_session_ &&
        write.zxid == epoch_check_zxid_)
      on_controller_deposed();
  } else if (!name_below(znodes::kFailureReports, op.path).empty()) {
    on_report(write);
  } else if (const auto id = number_in<int32_t>(name_below(znodes::kBrokerIds, op.path))) {
    if (op.kind == ZkOp::Kind::remove) handled_losses_[BrokerId(*id)].clear();
    is_settled_ = false;
    note_change(fmt::format("a change of the registration of broker {}", *id));
  }
}

void FailoverObserver::on_report(const FakeZookeeper::Write& write) {
  note_change("a write of " + write.op.path);
  if (write.op.kind != ZkOp::Kind::create) return;
  const std::optional<FailureReport> report =
      znodes::parse_failure_report_name(name_below(znodes::kFailureReports, write.op.path));
  if (!report) return history_.violated("The name of a report is invalid: " + write.op.path);
  ++reports_;
  witnesses_[report->subject].insert(report->witness.id);
  // An unread ping makes ZooKeeper the second witness.
  if (report->evidence == Evidence::absent || report->evidence == Evidence::stranded)
    witnesses_[report->subject].insert(BrokerId());
  if (is_settled_) history_.violated("Settled: a healthy cluster creates " + write.op.path);
}

void FailoverObserver::on_controller_created(const FakeZookeeper::Write& write) {
  const Result<znodes::Controller> elected = znodes::parse_controller(write.op.data.value_or(""));
  if (!elected) return history_.violated(elected.error().message);
  // A new controller handles a restart again if it cannot tell that its predecessor has done so.
  for (auto& [id, handled] : handled_losses_)
    if (registration_of(id).value > election_zxid_) handled.clear();
  controller_ = elected->broker;
  controller_session_ = write.session;
  election_zxid_ = write.zxid;
  note_change(fmt::format("the election of controller {}", controller_.value));
  if (is_settled_) history_.violated("Settled: a healthy cluster needs " + last_change_);
}

void FailoverObserver::on_controller_deposed() {
  ++deposed_controllers_;
  const size_t witnesses =
      witnesses_[Incarnation{controller_, registration_of(controller_)}].size();
  if (witnesses < 2)
    history_.violated(fmt::format("TwoWitnesses: controller {} is deposed on the reports of {}",
                                  controller_.value, witnesses == 0 ? "no broker" : "one broker"));
}

void FailoverObserver::on_state_change(const TopicPartition& name, const znodes::Topic& topic,
                                       const znodes::PartitionState& before,
                                       const znodes::PartitionState& after) {
  // An ISR change that the leader has proposed keeps the leader epoch.
  if (after.leader_epoch == before.leader_epoch) return;
  const Replicas& replicas = topic.partitions.at(name.partition);
  if (after.leader != before.leader && after.leader != replicas.front())
    note_change(fmt::format("the election of leader {} for {}", after.leader.value, name.str()));
  const bool is_reassigned = topic.adding.contains(name.partition) ||
                             topic.removing.contains(name.partition) ||
                             !difference(before.isr, replicas).empty();
  if (before.leader.value < 0 || is_reassigned) return;

  Replicas demoted = difference(before.isr, after.isr);
  const bool is_handed_over = contains(before.isr, after.leader);
  if (!is_handed_over) demoted.push_back(before.leader);
  const bool is_harmful = !is_handed_over || after.isr.size() < shape_.min_insync_replicas;
  for (const BrokerId id : demoted)
    if (is_harmful && !has_failed(id, name))
      history_.violated(fmt::format(
          "HarmlessSuspicion: {} goes from leader {} and ISR {} to leader {} and ISR {}, although "
          "broker {} is registered and its log is intact",
          name.str(), before.leader.value, str(before.isr), after.leader.value, str(after.isr),
          id.value));
  for (const BrokerId id : demoted)
    if (const auto loss = handled_losses_.find(id); loss != handled_losses_.end())
      loss->second.insert(name);
}

// A broker that was killed does not count while it is registered, because it is only a suspect.
bool FailoverObserver::has_failed(BrokerId id, const TopicPartition& name) const {
  if (!zookeeper_.has(znodes::broker_path(id))) return true;
  const auto loss = handled_losses_.find(id);
  if (loss != handled_losses_.end() && !loss->second.contains(name)) return true;
  const BrokerMachine& machine = *brokers_.at(static_cast<size_t>(id.value - 1));
  if (machine.may_have_offline_replicas()) return true;
  return machine.state() == BrokerMachine::State::up &&
         machine.node()->replicas()->find(name.topic, name.partition) == nullptr;
}

BrokerEpoch FailoverObserver::registration_of(BrokerId id) const {
  return BrokerEpoch(zookeeper_.stat(znodes::broker_path(id)).czxid);
}

void FailoverObserver::note_change(std::string what) {
  changed_at_ = agenda_.now();
  last_change_ = std::move(what);
}

bool FailoverObserver::is_quiet_for(Duration span) const {
  return agenda_.now() - changed_at_ >= span &&
         zookeeper_.children(std::string(znodes::kFailureReports)).empty();
}

std::string FailoverObserver::describe_unrest() const {
  std::string text = fmt::format("the last change was {}, {} ms ago", last_change_,
                                 (agenda_.now() - changed_at_).to_millis());
  for (const std::string& report : zookeeper_.children(std::string(znodes::kFailureReports)))
    text += "; report " + report + " remains";
  return text;
}

}  // namespace quokka::simulation
