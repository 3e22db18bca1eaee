#include "broker/failover/heartbeats.h"

#include <algorithm>
#include <utility>

#include "broker/peers/authentication_finding.h"
#include "broker/peers/refused_broker.h"
#include "broker/replica/replica_table.h"
#include "coord/failover/witness_ring.h"
#include "protocol/base/log.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

// This limits the setup of a connection. A heartbeat has a timeout of its own.
constexpr Duration kHeartbeatConnectTimeout = Duration::seconds(10);
constexpr Duration kFirstHeartbeatRetry = Duration::millis(2);

}  // namespace

Heartbeats::Heartbeats(NodeContext& context, Task changed)
    : context_(context), changed_(std::move(changed)), scope_(context.loop()) {}

void Heartbeats::update(FailoverTiming timing) {
  const ClusterViewPtr view = context_.view().get();
  if (timing == timing_ && view->brokers_digest() == brokers_digest_) return;
  if (timing != std::exchange(timing_, timing)) {
    // The heartbeats in flight and the next check have the former interval, which may be long.
    links_.clear();
    check_.cancel();
  }
  brokers_digest_ = view->brokers_digest();
  const std::vector<Incarnation> subjects =
      timing.is_on() ? watched_by(context_.self(), view->brokers()) : std::vector<Incarnation>();
  // A broker that watches others is also watched.
  context_.services().get<ReplicaTable>().ack_hold().set_has_witnesses(!subjects.empty());
  detector_.watch(subjects, suspects_max(view->brokers()), timing, context_.loop().now());
  std::erase_if(links_, [&](const auto& each) {
    return std::ranges::find(subjects, each.first) == subjects.end();
  });
  for (const Incarnation& subject : subjects) {
    std::unique_ptr<Link>& link = links_[subject];
    if (link) continue;
    link = std::make_unique<Link>(context_, kHeartbeatConnectTimeout);
    send(subject.id, *link);
  }
  if (!check_.is_pending()) plan_check();
  scope_.post([this] { report_changes(); });
}

void Heartbeats::on_controlled_shutdown(const Incarnation& broker) {
  if (links_.contains(broker)) detector_.on_controlled_shutdown(broker.id);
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
  const Duration wait = link.has_responded ? timing_.heartbeat_interval() : Duration();
  const PeerHeartbeatRequest request{id, static_cast<int32_t>(wait.to_millis())};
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
    if (!result && is_authentication_error(result.error()))
      log_warn_every_for(std::to_string(id.value), Duration::seconds(60),
                         "Cannot authenticate to broker {}. Retrying. Cause: {}", id, cause);
    else
      log_debug("A heartbeat to broker {} failed: {}", id, cause);
    detector_.on_failure(id, cause.ends_with(kConnectionRefused), now);
    link.retries.first = kFirstHeartbeatRetry;
    link.retries.cap = timing_.heartbeat_interval();
    send_after(link.retries.next_delay());
  } else if (result->message.is_stopping) {
    detector_.on_stopping(id, now);
  } else {
    // An error response, such as an authorization failure, also proves that the broker is alive.
    detector_.on_response(id, now);
    link.has_responded = true;
    link.retries.reset();
    report_refusal(error, id, ApiKey::PEER_HEARTBEAT, link.client.settings().user);
    error == ErrorCode::NONE ? send(id, link) : send_after(timing_.heartbeat_interval());
  }
  // The change is reported in a later task, because its listener may destroy this connection.
  if (detector_.losses() != losses_) scope_.post([this] { report_changes(); });
}

void Heartbeats::plan_check() {
  const MonoTime now = context_.loop().now();
  std::optional<MonoTime> planned = detector_.next_check(now);
  if (!planned) return;
  planned = std::min(*planned, next_multiple(now, timing_.heartbeat_interval()));
  check_.call_at(*planned, [this, planned = *planned] {
    detector_.set_own_lag(busy_notices_.check(timing_));
    detector_.on_check(planned, context_.loop().now());
    update(timing_);
    if (!check_.is_pending()) plan_check();
    report_changes();
  });
}

void Heartbeats::report_changes() {
  std::vector<Detector::Loss> losses = detector_.losses();
  if (losses == losses_) return;
  losses_ = std::move(losses);
  changed_();
}

}  // namespace quokka
