#include "broker/failover/failover_subsystem.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/failover/cut_findings.h"
#include "broker/failover/failover_findings.h"
#include "broker/peers/peer_router.h"
#include "broker/peers/replica_fetchers.h"
#include "broker/replica/leader.h"
#include "broker/replica/replica_table.h"
#include "coord/controller/runner.h"
#include "coord/failover/depose_controller.h"
#include "coord/failover/witness_ring.h"
#include "coord/relay/relay.h"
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
          context.view(),
          {[this](BrokerId id) { scope_.post([this, id] { heartbeats_.on_busy(id); }); },
           [this](BrokerId id, BrokerEpoch epoch) {
             scope_.post([this, id, epoch] { heartbeats_.on_controlled_shutdown({id, epoch}); });
           },
           [this](PartitionLeaders leaders) {
             scope_.post(
                 [this, leaders = std::move(leaders)] { replaced_leaders_.on_leaders(leaders); });
           },
           [this](BrokerId id) {
             scope_.post([this, id] { heartbeats_.on_request_without_zookeeper(id); });
           }}),
      heartbeats_(
          context, responder_,
          {[this] {
             update_routes();
             publish_reports();
           },
           [this](PartitionLeaders leaders) { replaced_leaders_.on_leaders(std::move(leaders)); },
           [this](const Reachability::LostPeers& peers) {
             if (is_running_) replaced_leaders_.on_lost_peers(peers);
           }}),
      hung_disks_({context.loop(), context.pool(), context.ports().disk,
                   context.services().get<LogDirectories>()},
                  [this](bool has_recovered) {
                    publish_reports();
                    postponed_work_.retry(has_recovered);
                  }),
      postponed_work_(context),
      board_(context.services().get<ZookeeperSession>(), context.loop(), context.self(),
             [this] {
               reports_changed_at_ = context_.loop().now();
               if (!replica_tick_.is_pending()) plan_replica_tick();
               apply_reports();
               publish_reports();
             }),
      replaced_leaders_(context),
      leader_changes_(context),
      log_(context),
      scope_(context.loop()) {
  context.services().provide(responder_);
  if (auto link = context.on_control_plane(
          context.link_settings("control-plane-watch", Duration::seconds(10))))
    control_plane_.emplace(context.loop(), context.control_plane_streams(), context.view(),
                           *std::move(link));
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
  context_.services().get<PeerRouter>().relay().set_accepts_streams(timing_.is_on());
  hung_disks_.set_timing(timing_);
  tick();
}

void FailoverSubsystem::tick() {
  if (!is_running_) return;
  heartbeats_.update(timing_);
  check_control_plane();
  publish_reports();
  board_.tick();
  apply_reports();
  // The samples of the disks are rare if the silence is long.
  postponed_work_.retry(false);
}

// The controlled shutdown is over by now, and the listeners close next.
void FailoverSubsystem::drain(Task done) {
  // Without a controlled shutdown, this broker still leads its partitions. It does not announce its
  // stop then, so that its witnesses report it and the leaderships move.
  if (context_.config().controlled_shutdown_enable) responder_.announce_stop();
  context_.services().get<PeerRouter>().relay().stop_receiving();
  hung_disks_.stop();
  heartbeats_.update({});
  is_running_ = false;
  done();
}

void FailoverSubsystem::update_routes() {
  std::set<BrokerId> relayed;
  std::set<Incarnation> unreachable;
  for (const Detector::Loss& loss : heartbeats_.losses()) {
    if (loss.evidence == Evidence::cut) relayed.insert(loss.subject.id);
    if (loss.evidence == Evidence::cut || loss.evidence == Evidence::absent)
      unreachable.insert(loss.subject);
  }
  auto& router = context_.services().get<PeerRouter>();
  router.set_relayed(std::move(relayed));
  const ClusterViewPtr view = context_.view().get();
  for (const Incarnation& each : std::exchange(unreachable_, unreachable)) {
    const BrokerView* broker = view->broker(each.id);
    if (unreachable.contains(each) || broker == nullptr || broker->registration != each.epoch)
      continue;
    router.reconnect(each.id);
    context_.services().get<ReplicaFetchers>().reconnect(each.id);
  }
}

void FailoverSubsystem::check_control_plane() {
  if (!control_plane_) return;
  const BrokerId controller = context_.services().get<ControllerRunner>().controller_id();
  const ClusterViewPtr view = context_.view().get();
  std::set<BrokerId> brokers;
  for (const BrokerView& each : view->brokers())
    if ((each.id == controller) != (context_.self() == controller)) brokers.insert(each.id);
  control_plane_->check(brokers, [this](BrokerId id) { return heartbeats_.responds(id); }, timing_);
  context_.services().get<PeerRouter>().set_control_plane_cuts(
      control_plane_->unreachable(), context_.config().listeners.inter_broker);
}

// All brokers notice a failure, but the reports of the witnesses on the ring usually suffice.
bool FailoverSubsystem::is_worth_reporting(const FailureReport& report) const {
  if (report.evidence == Evidence::cut || std::ranges::contains(own_reports_, report)) return true;
  const Accusation* known = find_suspicion(accusations_, report.subject.id);
  if (known == nullptr) return true;
  if (report.evidence == Evidence::absent) return !known->is_conclusive;
  return heartbeats_.is_successor(report.subject) || !known->suspect.is_unreachable;
}

void FailoverSubsystem::publish_reports() {
  std::vector<FailureReport> reports;
  const Incarnation witness = self();
  if (witness.epoch.value >= 0)
    for (const Detector::Loss& loss : heartbeats_.losses())
      reports.push_back(
          {loss.subject, witness, loss.evidence, Duration::millis(loss.age.to_millis())});
  std::erase_if(reports, [this](const FailureReport& each) { return !is_worth_reporting(each); });
  std::stable_partition(reports.begin(), reports.end(),
                        [](const auto& each) { return each.evidence != Evidence::cut; });
  const size_t quota = board_.quota(context_.view().get()->brokers().size());
  reports.resize(std::min(reports.size(), std::max(quota, kWitnesses)));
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
  const ClusterViewPtr view = context_.view().get();
  heartbeats_.set_has_reports(std::ranges::any_of(
      reports, [](const DatedReport& each) { return each.report.evidence != Evidence::stranded; }));
  const Accusations before = std::exchange(
      accusations_, reports.empty() ? Accusations() : judge(reports, view->brokers(), self(), now));
  for (const auto& [id, each] : accusations_)
    if (const MonoTime end = each.since + kRefusalGrace; end > now)
      grace_.call_at(end, [this] { apply_reports(); });
  if (before != accusations_) log_.on_accusations(before, accusations_);

  Suspicions suspicions{suspects_of(accusations_)};
  if (!reports.empty()) suspicions.cuts = cuts_in(reports, view->brokers(), self());
  // Any change of the cuts, even the end of one, can elect a follower that is cut from this broker.
  const bool is_behind_cuts = std::ranges::contains(suspicions.cuts, context_.self(), &Cut::to);
  // The hold must outlast the next tick, however short the silence is.
  if (is_behind_cuts)
    context_.services().get<ReplicaTable>().ack_hold().on_cut(now + Duration::seconds(1));
  log_.on_cuts(suspicions.cuts);
  // A suspicion that the limit interrupts counts only once.
  probation_.update(accused_in(accusations_).suspects, timing_, now);
  const auto terms = probation_.terms(now, suspects_max(view->brokers()));
  for (const auto& [id, term] : terms) suspicions.on_probation.insert(id);
  log_.on_probations(terms);
  context_.services().get<ControllerRunner>().set_suspicions(std::move(suspicions));

  const Accusation* own = find_suspicion(accusations_, context_.self());
  if (own != nullptr && find_suspicion(before, context_.self()) == nullptr)
    context_.services().get<ReplicaTable>().ack_hold().begin(now);
  replaced_leaders_.set_suspected(is_behind_cuts ||
                                  (own != nullptr && own->suspect.is_unreachable));
  depose_suspected_controller();
}

// A follower that fails just before it joins an ISR causes no LeaderAndIsr request. If the only
// producer waits for its response, nothing else would advance the high watermark in time.
void FailoverSubsystem::plan_replica_tick() {
  replica_tick_.call_at(
      reports_changed_at_ + Leader::kJoinPatienceMin, [this, covered = reports_changed_at_] {
        if (!is_running_) return;
        context_.pool().run(
            [&replicas = context_.services().get<ReplicaTable>()] { replicas.on_tick(); });
        if (reports_changed_at_ != covered) plan_replica_tick();
      });
}

// Only the witnesses of the controller do this, so that a large cluster does not flood ZooKeeper.
void FailoverSubsystem::depose_suspected_controller() {
  const BrokerId controller = context_.services().get<ControllerRunner>().controller_id();
  const Accusation* accusation = find_suspicion(accusations_, controller);
  std::optional<Suspect> suspect;
  for (const FailureReport& each : own_reports_)
    if (each.evidence == Evidence::stranded && each.subject.id == controller)
      suspect = Suspect{each.subject.epoch, "has lost ZooKeeper while a failover is due"};
  if (accusation != nullptr && std::ranges::contains(accusation->witnesses, context_.self()))
    suspect = accusation->suspect;
  if (is_deposing_ || !suspect) return;
  is_deposing_ = true;
  depose_controller(
      context_.services().get<ZookeeperSession>(), {controller, suspect->epoch},
      scope_.bind([this, controller, cause = suspect->cause](ControllerEpoch ended) {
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
  if (const BrokerIsolation& isolation = replaced_leaders_.isolation();
      !isolation.lost_peers.empty() && !question.wants_figures)
    found.push_back(explain_isolation(context_.self(), isolation));
  if (control_plane_ && !question.wants_figures)
    if (const std::set<BrokerId> cut = control_plane_->unreachable(); !cut.empty())
      found.push_back(explain_control_plane_cut(context_.self(), cut));
  done(std::move(found));
}

void FailoverSubsystem::draw_conclusions(const Question& question, const Problems& found,
                                         Function<void(Problems)> done) {
  done(log_.suspicions(accusations_, question, found));
}

}  // namespace quokka
