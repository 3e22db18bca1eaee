#include "broker/failover/heartbeats.h"

#include <algorithm>
#include <utility>

#include "broker/control/control_requests.h"
#include "broker/peers/authentication_finding.h"
#include "broker/peers/peer_router.h"
#include "broker/peers/refused_broker.h"
#include "broker/replica/replica_table.h"
#include "coord/controller/runner.h"
#include "coord/failover/witness_ring.h"
#include "coord/relay/relay.h"
#include "protocol/base/log.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

// This limits the setup of a connection. A heartbeat has a timeout of its own.
constexpr Duration kHeartbeatConnectTimeout = Duration::seconds(10);
constexpr Duration kFirstHeartbeatRetry = Duration::millis(2);

}  // namespace

Heartbeats::Heartbeats(NodeContext& context, HeartbeatResponder& responder, Listeners listeners)
    : context_(context),
      responder_(responder),
      listeners_(std::move(listeners)),
      zookeeper_(context.services().get<ZookeeperSession>(), context.loop(),
                 context.services().get<ReplicaTable>().ack_hold()),
      scope_(context.loop()) {
  const auto on_receipt = [this](BrokerId id, bool is_taken) {
    reachability_.on_receipt(id, is_taken, context_.loop().now());
    report_changes();
  };
  context.services().get<PeerRouter>().relay().set_listeners(
      {scope_.bind(on_receipt), scope_.bind([this](BrokerId id) { on_ping(id); })});
}

void Heartbeats::update(FailoverTiming timing) {
  zookeeper_.probe(false);
  const ClusterViewPtr view = context_.view().get();
  if (timing == timing_ && view->brokers_digest() == brokers_digest_) return;
  if (timing != std::exchange(timing_, timing)) {
    // The heartbeats in flight and the next check have the former interval, which may be long.
    links_.clear();
    check_.cancel();
    next_ping_round_ = {};
  }
  brokers_digest_ = view->brokers_digest();
  successors_ =
      timing.is_on() ? watched_by(context_.self(), view->brokers()) : std::vector<Incarnation>();
  // A broker that watches others is also watched.
  context_.services().get<ReplicaTable>().ack_hold().set_has_witnesses(!successors_.empty());
  detector_.watch(successors_, suspects_max(view->brokers()), timing, context_.loop().now());
  std::vector<Incarnation> subjects;
  for (const BrokerView& each : view->brokers())
    if (!successors_.empty() && each.has_heartbeats && each.id != context_.self())
      subjects.push_back({each.id, each.registration});
  reachability_.watch(subjects, timing, context_.loop().now());
  if (subjects.empty()) {
    responder_.set_state(false, {});
    scope_.post([this] { listeners_.on_lost_peers({}); });
  }
  // A new successor gets a new connection, because Detector needs its first response at once.
  std::erase_if(links_, [&](const auto& each) {
    const auto& [subject, link] = each;
    return !std::ranges::binary_search(subjects, subject) ||
           (is_successor(subject) && !link->is_successor && !link->is_stopping);
  });
  for (const Incarnation& subject : subjects) {
    std::unique_ptr<Link>& link = links_[subject];
    const bool is_new = link == nullptr;
    if (is_new) link = std::make_unique<Link>(context_, kHeartbeatConnectTimeout);
    const bool was_successor = std::exchange(link->is_successor, is_successor(subject));
    if (link->is_stopping && link->is_successor && !was_successor)
      detector_.on_stopping(subject.id, context_.loop().now());
    if (is_new) send(subject.id, *link);
  }
  if (!check_.is_pending()) plan_check();
  scope_.post([this] { report_changes(); });
}

void Heartbeats::on_controlled_shutdown(const Incarnation& broker) {
  if (links_.contains(broker)) reachability_.on_controlled_shutdown(broker.id);
  if (is_successor(broker)) detector_.on_controlled_shutdown(broker.id);
}

void Heartbeats::on_busy(BrokerId id) {
  detector_.on_busy(id, context_.loop().now());
  reachability_.on_busy(id, context_.loop().now());
}

// The sender may be a follower behind a new cut, which is about to take over leaderships.
void Heartbeats::on_ping(BrokerId id) {
  busy_notices_.on_ping(id);
  context_.services().get<ReplicaTable>().ack_hold().on_cut(context_.loop().now());
}

Duration Heartbeats::interval_of(const Link& link) const {
  return link.is_successor ? timing_.heartbeat_interval() : timing_.distant_interval();
}

Problems Heartbeats::authentication_failures() const {
  Problems found;
  for (const auto& [subject, link] : links_)
    if (const auto& error = link->last_error; error && is_authentication_error(*error))
      found.push_back(explain_failed_authentication(context_.self(), subject.id, *error));
  return found;
}

// The request times out, which closes its connection, only long after the subject counts as lost.
// Until then, a late response still proves that the subject is alive.
void Heartbeats::send(BrokerId id, Link& link) {
  // The first request asks for an immediate response, because the detector is slower to report a
  // subject that has never responded.
  const Duration wait = link.has_responded ? interval_of(link) : Duration();
  PeerHeartbeatRequest request{id, static_cast<int32_t>(wait.to_millis())};
  request.is_distant = !link.is_successor;
  request.has_reports = has_reports_;
  if (lacks_zookeeper_) {
    request.leaders_wanted_by = context_.self();
    request.leaders_revision = link.received_revision;
  }
  PartitionLeaders leaders;
  if (const ClusterViewPtr view = context_.view().get();
      link.lacks_zookeeper && may_have_been_replaced(*view, id) &&
      std::exchange(link.sent_revision, view->revision()) != view->revision())
    leaders = leaders_for(*view, id);
  request.leaders = leaders;
  link.client.send<PeerHeartbeatResponse>(
      id, request,
      {.version = 0, .timeout = Duration{timing_.silence.us * 4}, .outlasts_failover = true},
      [this, id, &link](const Result<Answer<PeerHeartbeatResponse>>& result) {
        on_result(id, link, result);
      });
}

void Heartbeats::on_result(BrokerId id, Link& link,
                           const Result<Answer<PeerHeartbeatResponse>>& result) {
  const MonoTime now = context_.loop().now();
  const ErrorCode error = result ? result->message.error_code : result.code();
  const auto send_after = [&](Duration delay) {
    link.scope.call_after(delay, [this, id, &link] { send(id, link); });
  };
  link.last_error = result ? std::nullopt : std::optional(result.error());
  if (!result || error == ErrorCode::BROKER_NOT_AVAILABLE) {
    const std::string cause = result ? "another broker has its address" : result.error().message;
    using Failure = Reachability::Failure;
    Failure failure = cause.ends_with(kConnectionRefused) ? Failure::refused : Failure::other;
    if (!result && is_authentication_error(result.error())) failure = Failure::authentication;
    if (failure == Failure::authentication)
      log_warn_every_for(std::to_string(id.value), Duration::seconds(60),
                         "Cannot authenticate to broker {}. Retrying. Cause: {}", id, cause);
    else
      log_debug("A heartbeat to broker {} failed: {}", id, cause);
    if (link.is_successor) detector_.on_failure(id, failure == Failure::refused, now);
    if (reachability_.on_failure(id, failure, now))
      context_.services().get<PeerRouter>().relay().ping(id);
    link.has_responded = link.lacks_zookeeper = false;
    link.sent_revision = 0;
    link.received_revision = 0;
    // The change is reported in a later task, because its listener may destroy this connection.
    scope_.post([this] { report_changes(); });
    link.retries.first = kFirstHeartbeatRetry;
    link.retries.cap = interval_of(link);
    send_after(link.retries.next_delay());
  } else if (result->message.is_stopping) {
    link.is_stopping = true;
    if (std::ranges::all_of(links_, [](const auto& each) { return each.second->is_stopping; }))
      context_.services().get<ReplicaTable>().ack_hold().set_has_witnesses(false);
    if (link.is_successor) detector_.on_stopping(id, now);
    reachability_.on_stopping(id);
  } else if (!link.is_successor && error == ErrorCode::NONE && !result->message.has_relay) {
    // Release 0.4.0 would take these heartbeats for those of a witness.
    reachability_.on_stopping(id);
  } else {
    // An error response, such as an authorization failure, also proves that the broker is alive.
    on_response(id, link, result->message);
    report_refusal(error, id, ApiKey::PEER_HEARTBEAT, link.client.settings().user);
    error == ErrorCode::NONE ? send(id, link) : send_after(timing_.heartbeat_interval());
  }
  if (result &&
      std::ranges::any_of(losses_, [id](const auto& each) { return each.subject.id == id; }))
    scope_.post([this] { report_changes(); });
}

void Heartbeats::on_response(BrokerId id, Link& link, const PeerHeartbeatResponse& response) {
  const MonoTime now = context_.loop().now();
  if (link.is_successor) detector_.on_response(id, now);
  reachability_.on_response(id,
                            {interval_of(link),
                             response.has_relay,
                             response.lacks_zookeeper,
                             {response.lost_peers.begin(), response.lost_peers.end()}},
                            now);
  link.has_responded = true;
  link.lacks_zookeeper = response.lacks_zookeeper;
  link.retries.reset();
  if (response.leaders_revision == 0) return;
  link.received_revision = response.leaders_revision;
  listeners_.on_leaders({response.leaders.begin(), response.leaders.end()});
}

void Heartbeats::plan_check() {
  const MonoTime now = context_.loop().now();
  std::optional<MonoTime> planned = detector_.next_check(now);
  if (!planned) return;
  planned = std::min(*planned, next_multiple(now, timing_.heartbeat_interval()));
  check_.call_at(*planned, [this, planned = *planned] {
    check(planned);
    update(timing_);
    if (!check_.is_pending()) plan_check();
    report_changes();
  });
}

void Heartbeats::check(MonoTime planned) {
  const MonoTime now = context_.loop().now();
  const Duration lag = busy_notices_.check(timing_);
  detector_.set_own_lag(lag);
  detector_.on_check(planned, now);
  const BrokerId controller = context_.services().get<ControllerRunner>().controller_id();
  const std::vector<BrokerId> to_ping =
      reachability_.on_check({context_.self(), controller, has_reports_, lag}, planned, now);
  // Reachability counts unread pings, so the additional checks of Detector must not send any.
  if (now < next_ping_round_) return;
  next_ping_round_ = next_multiple(now, timing_.heartbeat_interval());
  for (const BrokerId id : to_ping) context_.services().get<PeerRouter>().relay().ping(id);
  const Duration patience{timing_.silence.us / 2};
  lacks_zookeeper_ = zookeeper_.is_silent_for(patience);
  std::vector<BrokerId> lost = reachability_.late_peers(timing_.silence + lag, now);
  // A broker whose LeaderAndIsr request waits for ZooKeeper blocks the partitions in it. It lists
  // itself, so that its peers report it as absent.
  const bool is_blocked = context_.services().get<ControlRequests>().waits_for_zookeeper();
  if (is_blocked) lost.push_back(context_.self());
  responder_.set_state(lacks_zookeeper_, std::move(lost));
  listeners_.on_lost_peers(lacks_zookeeper_
                               ? reachability_.possible_successors(timing_.silence + lag, now)
                               : Reachability::LostPeers());
  zookeeper_.probe(responder_.take_has_reports() || is_blocked ||
                   !reachability_.late_peers(patience, now).empty());
}

void Heartbeats::report_changes() {
  std::vector<Detector::Loss> losses = detector_.losses();
  for (const Detector::Loss& each : reachability_.losses())
    if (each.evidence != Evidence::refused || !is_successor(each.subject)) losses.push_back(each);
  if (losses == losses_) return;
  losses_ = std::move(losses);
  listeners_.on_losses();
}

}  // namespace quokka
