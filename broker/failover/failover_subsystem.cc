#include "broker/failover/failover_subsystem.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/replica/replica_table.h"
#include "coord/controller/runner.h"
#include "coord/failover/depose_controller.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

const Accusation* find_suspicion(const Accusations& accusations, BrokerId id) {
  const auto found = accusations.find(id);
  if (found == accusations.end()) return nullptr;
  return found->second.outcome == Accusation::Outcome::suspected ? &found->second : nullptr;
}

}  // namespace

FailoverSubsystem::FailoverSubsystem(NodeContext& context)
    : context_(context),
      responder_(
          {[this](BrokerId id) { scope_.post([this, id] { heartbeats_.on_busy(id); }); },
           [this](BrokerId id, BrokerEpoch epoch) {
             scope_.post([this, id, epoch] { heartbeats_.on_controlled_shutdown({id, epoch}); });
           }}),
      heartbeats_(context, [this] { publish_reports(); }),
      hung_disks_({context.loop(), context.pool(), context.ports().disk,
                   context.services().get<LogDirectories>()},
                  [this](bool has_recovered) {
                    publish_reports();
                    postponed_work_.retry(has_recovered);
                  }),
      postponed_work_(context),
      board_(context.services().get<ZookeeperSession>(), context.loop(), context.self(),
             [this] { apply_reports(); }),
      replaced_leaders_(context),
      leader_changes_(context),
      log_(context),
      scope_(context.loop()) {
  context.services().provide(responder_);
  context.services().get<ControllerRunner>().set_failover_hooks(
      {[this](const PartitionsByLeader& planned, Task done) {
         leader_changes_.prepare(planned, std::move(done));
       },
       [this](const MovedWorkBySuspect& moved) { log_.on_moved(moved, accusations_); },
       [this] {
         if (is_running_) heartbeats_.update(timing_);
       }});
  reconfigure(context.configuration().get()->config);
}

Incarnation FailoverSubsystem::self() const {
  return {context_.self(), BrokerEpoch(context_.broker_epoch().load())};
}

void FailoverSubsystem::start() {
  is_running_ = true;
  hung_disks_.start();
  tick();
}

void FailoverSubsystem::reconfigure(const BrokerConfig& config) {
  timing_ = {Duration::millis(std::max(0, config.quokka_failover_silence_ms))};
  context_.services().get<ReplicaTable>().ack_hold().set_times(
      timing_.silence, Duration::millis(config.zookeeper_session_timeout_ms),
      context_.loop().now());
  hung_disks_.set_timing(timing_);
  tick();
}

void FailoverSubsystem::tick() {
  if (!is_running_) return;
  heartbeats_.update(timing_);
  publish_reports();
  board_.tick();
  apply_reports();
  probe_zookeeper();
  // The samples of the disks are rare if the silence is long.
  postponed_work_.retry(false);
}

// A broker that gets no heartbeats can still learn of a failover from ZooKeeper. So a response from
// ZooKeeper lets AckHold stop renewing the hold of acks=1.
void FailoverSubsystem::probe_zookeeper() {
  AckHold& hold = context_.services().get<ReplicaTable>().ack_hold();
  auto& session = context_.services().get<ZookeeperSession>();
  if (!hold.is_cut_off(context_.loop().now()) || !session.is_connected()) return;
  session.exists(std::string(znodes::kController), Watch::no,
                 scope_.bind([this, &hold](ZkOutcome outcome, const ZnodeStat&) {
                   if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node)
                     hold.on_contact(context_.loop().now());
                 }));
}

// The controlled shutdown is over by now, and the listeners close next.
void FailoverSubsystem::drain(Task done) {
  // Without a controlled shutdown, this broker still leads its partitions. It does not announce its
  // stop then, so that its witnesses report it and the leaderships move.
  if (context_.config().controlled_shutdown_enable) responder_.announce_stop();
  hung_disks_.stop();
  heartbeats_.update({});
  is_running_ = false;
  done();
}

void FailoverSubsystem::publish_reports() {
  std::vector<FailureReport> reports;
  const Incarnation witness = self();
  if (witness.epoch.value >= 0)
    for (const Detector::Loss& loss : heartbeats_.losses())
      reports.push_back(
          {loss.subject, witness, loss.evidence, Duration::millis(loss.age.to_millis())});
  if (const auto& hung = hung_disks_.report(); hung && witness.epoch.value >= 0)
    reports.push_back({witness, witness, Evidence::disk, hung->age, hung->disks});
  if (reports == own_reports_) return;
  log_.on_own_reports(own_reports_, reports);
  own_reports_ = std::move(reports);
  board_.publish(own_reports_);
}

void FailoverSubsystem::apply_reports() {
  if (!is_running_) return;
  const MonoTime now = context_.loop().now();
  const std::vector<DatedReport> reports =
      timing_.is_on() ? board_.reports() : std::vector<DatedReport>();
  const Accusations before = std::exchange(
      accusations_,
      reports.empty() ? Accusations() : judge(reports, context_.view().get()->brokers(), self()));
  if (before != accusations_) log_.on_accusations(before, accusations_);

  Suspicions suspicions{suspects_of(accusations_)};
  probation_.update(suspicions.suspects, timing_, now);
  for (const auto& [id, term] : probation_.terms(now)) suspicions.on_probation.insert(id);
  log_.on_probations(probation_.terms(now));
  context_.services().get<ControllerRunner>().set_suspicions(std::move(suspicions));

  const Accusation* own = find_suspicion(accusations_, context_.self());
  if (own != nullptr && find_suspicion(before, context_.self()) == nullptr)
    context_.services().get<ReplicaTable>().ack_hold().begin(now);
  replaced_leaders_.set_suspected(own != nullptr && own->suspect.is_unreachable);
  depose_suspected_controller();
}

// Only the witnesses of the controller do this, so that a large cluster does not flood ZooKeeper.
void FailoverSubsystem::depose_suspected_controller() {
  const BrokerId controller = context_.services().get<ControllerRunner>().controller_id();
  const Accusation* accusation = find_suspicion(accusations_, controller);
  if (is_deposing_ || accusation == nullptr ||
      std::ranges::count(accusation->witnesses, context_.self()) == 0)
    return;
  is_deposing_ = true;
  depose_controller(
      context_.services().get<ZookeeperSession>(), {controller, accusation->suspect.epoch},
      scope_.bind([this, controller, cause = accusation->suspect.cause](ControllerEpoch ended) {
        is_deposing_ = false;
        if (ended.value >= 0)
          log_warn("Deleted /controller to replace the controller of epoch {}: broker {} {}", ended,
                   controller, cause);
      }));
}

void FailoverSubsystem::find_problems(const Question& question, Function<void(Problems)> done) {
  Problems found = question.is_about_everything() ? log_.recent_failovers() : Problems();
  if (!question.wants_figures)
    std::ranges::move(heartbeats_.authentication_failures(), std::back_inserter(found));
  done(std::move(found));
}

void FailoverSubsystem::draw_conclusions(const Question& question, const Problems& found,
                                         Function<void(Problems)> done) {
  done(log_.suspicions(accusations_, question, found));
}

}  // namespace quokka
