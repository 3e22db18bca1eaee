#include "coord/registration/broker_registration.h"

#include <charconv>
#include <utility>

#include "coord/registration/broker_id.h"
#include "coord/registration/cluster_setup.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr Duration kRetryDelay = Duration::millis(1000);

}  // namespace

BrokerRegistration::BrokerRegistration(ZookeeperSession& session, Loop& loop, BrokerId id, znodes::Broker broker)
    : session_(session), loop_(loop), id_(id), path_(znodes::broker_path(id)), broker_(std::move(broker)) {
  session_.add_listener(*this);
}

BrokerRegistration::~BrokerRegistration() { session_.remove_listener(*this); }

void BrokerRegistration::start(Function<void(Result<BrokerEpoch>)> done) {
  QUOKKA_CHECK(!started_, "a registration starts once");
  started_ = true;
  done_ = std::move(done);
  if (session_.session_id() != 0) on_session(SessionEvent::established);
}

void BrokerRegistration::on_session(SessionEvent event) {
  if (event == SessionEvent::disconnected || event == SessionEvent::reconnected || !started_) return;
  attempt_.restart();  // whatever is under way belongs to another session
  watching_ = false;
  if (epoch_ != BrokerEpoch()) {
    unconfirmed_ = std::exchange(epoch_, BrokerEpoch());
    if (unseen_) unseen_();
  }
  if (!guard_on("H35 b")) started_ = false;
  if (event == SessionEvent::expired) return;
  if (endpoints_checked_) return create();
  session_.get_children(std::string(znodes::kBrokerIds), Watch::no,
                        attempt_.bind([this](ZkOutcome outcome, std::vector<std::string> brokers, const ZnodeStat&) {
                          if (outcome == ZkOutcome::session_expired) return;
                          if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) {
                            return fail(zookeeper_error("list", znodes::kBrokerIds, outcome));
                          }
                          check_endpoints(0, std::move(brokers));
                        }));
}

void BrokerRegistration::check_endpoints(size_t next, std::vector<std::string> brokers) {
  if (next == brokers.size()) {
    endpoints_checked_ = true;
    return create();
  }
  int32_t other = -1;
  const std::string& text = brokers[next];
  const auto [stop, problem] = std::from_chars(text.data(), text.data() + text.size(), other);
  if (problem != std::errc() || stop != text.data() + text.size() || other == id_.value) return check_endpoints(next + 1, std::move(brokers));
  session_.get(znodes::broker_path(BrokerId(other)), Watch::no,
               attempt_.bind([this, next, other, all = std::move(brokers)](ZkOutcome outcome, ZnodeData data, const ZnodeStat&) mutable {
                 if (outcome == ZkOutcome::session_expired) return;  // begins again with the next session
                 if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) {
                   return fail(zookeeper_error("read", znodes::broker_path(BrokerId(other)), outcome));
                 }
                 if (outcome == ZkOutcome::ok) on_other_broker(BrokerId(other), data.value_or(""));
                 if (done_) check_endpoints(next + 1, std::move(all));
               }));
}

void BrokerRegistration::on_other_broker(BrokerId other, const std::string& json) {
  Result<znodes::Broker> parsed = znodes::parse_broker(other, json);
  if (!parsed.ok()) return log_warn("{}", parsed.error().message);
  for (const Endpoint& theirs : parsed->endpoints) {
    for (const Endpoint& ours : broker_.endpoints) {
      if (theirs.host != ours.host || theirs.port != ours.port) continue;
      return fail(Error{ErrorCode::DUPLICATE_BROKER_REGISTRATION,
                        "advertised listener " + znodes::endpoint_text(ours) + " of broker " + std::to_string(id_.value) +
                            " is already registered by broker " + std::to_string(other.value) + ": choose another host or port"});
    }
  }
}

std::string BrokerRegistration::encoded() {
  broker_.timestamp = loop_.wall_now();
  return znodes::encode(broker_);
}

void BrokerRegistration::create() {
  std::vector<ZkOp> ops = {ZkOp::create(path_, std::nullopt, CreateMode::ephemeral), ZkOp::set(path_, encoded(), 0)};
  session_.multi(std::move(ops), attempt_.bind([this](MultiResult result) {
                   switch (result.outcome) {
                     case ZkOutcome::ok:
                       look();  // leaves a watch
                       return become_registered(BrokerEpoch(result.results[1].stat.czxid));
                     case ZkOutcome::node_exists:
                     case ZkOutcome::connection_loss: return look();
                     case ZkOutcome::session_expired: return;
                     default: break;
                   }
                   if (done_) return fail(zookeeper_error("create", path_, result.outcome));
                   retry_later(std::string(name(result.outcome)));
                 }));
}

void BrokerRegistration::look() {
  watching_ = true;
  session_.get(path_, Watch::yes, attempt_.bind([this](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
                 if (outcome == ZkOutcome::ok) return on_owner(data, stat);
                 if (outcome == ZkOutcome::session_expired) return;
                 watching_ = false;
                 if (outcome == ZkOutcome::no_node) {
                   lose();
                   return create();
                 }
                 if (done_) return fail(zookeeper_error("read", path_, outcome));
                 retry_later(std::string(name(outcome)));
               }));
}

void BrokerRegistration::on_owner(const ZnodeData& data, const ZnodeStat& stat) {
  const bool is_ours = stat.ephemeral_owner == session_.session_id();
  if (is_ours && epoch_ == BrokerEpoch(stat.czxid)) return;
  // Written by the attempt whose answer was lost (the multi makes create and set one), or kept while no server answered.
  if (is_ours) return become_registered(BrokerEpoch(stat.czxid));
  lose();
  if (!guard_on("H33 b") || (guard_on("H33 a") && session_.is_own_session(stat.ephemeral_owner))) return take_over(stat);
  Error taken = id_is_taken(id_, data, stat);
  if (!guard_on("H33 e") || done_) return fail(std::move(taken));
  log_error_every(Duration::seconds(30), "{}. This broker refuses records until it is registered again", taken.message);
  retry_later({});
}

void BrokerRegistration::take_over(const ZnodeStat& stat) {
  watching_ = false;
  log_info(
      "Znode {} already exists. Its owner is session 0x{:x}, an earlier session of this broker: deleting and "
      "re-creating the znode",
      path_, static_cast<uint64_t>(stat.ephemeral_owner));
  session_.remove(path_, stat.version, attempt_.bind([this](ZkOutcome outcome) {
                    if (outcome == ZkOutcome::session_expired) return;
                    if (outcome == ZkOutcome::no_auth && done_) return fail(zookeeper_error("delete", path_, outcome));
                    create();  // finds out what has become of it
                  }));
}

void BrokerRegistration::retry_later(const std::string& why) {
  if (!why.empty()) log_error("This broker cannot register as {}: {}. Retrying", path_, why);
  retry_.call_after(kRetryDelay, [this] { create(); });
}

void BrokerRegistration::on_watch(WatchEvent, const std::string& path) {
  if (!watching_ || path != path_) return;
  attempt_.restart();
  look();
}

void BrokerRegistration::become_registered(BrokerEpoch epoch) {
  if (unconfirmed_ != epoch) lose();
  unconfirmed_ = BrokerEpoch();
  epoch_ = epoch;
  log_info("Registered broker {} in ZooKeeper, czxid (broker epoch): {}", id_, epoch);
  if (epoch < lost_epoch_)
    log_error(
        "The broker epoch of broker {} went backwards: it is {}, and was {} before. ZooKeeper was restored from a "
        "backup, or its data was lost",
        id_, epoch, lost_epoch_);
  const Scope::Ticket alive = scope_.ticket();
  if (registered_) registered_(epoch);
  if (!alive.is_valid() || !done_) return;
  std::exchange(done_, nullptr)(epoch);
}

void BrokerRegistration::lose() {
  const BrokerEpoch lost = std::exchange(epoch_ == BrokerEpoch() ? unconfirmed_ : epoch_, BrokerEpoch());
  if (lost == BrokerEpoch()) return;
  lost_epoch_ = lost;
  log_warn(
      "Broker {} is not registered any more in ZooKeeper (broker epoch {}). It registers again, and refuses records "
      "until the controller has confirmed its leaderships",
      id_, lost);
  if (lost_) lost_(lost);
}

void BrokerRegistration::fail(Error error) {
  attempt_.restart();
  started_ = false;  // no registration follows a failed start
  if (done_) std::exchange(done_, nullptr)(std::move(error));
}

void BrokerRegistration::rewrite(znodes::Broker broker, Function<void(Status)> done) {
  broker_ = std::move(broker);
  if (epoch_ == BrokerEpoch()) return loop_.post([d = std::move(done)]() mutable { d(Status()); });
  session_.set(path_, encoded(), kAnyVersion, scope_.bind([this, d = std::move(done)](ZkOutcome outcome, const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::ok) return d(Status());
    if (outcome == ZkOutcome::connection_loss) return rewrite(broker_, std::move(d));  // the same once more does no harm
    // After an expiry the new content goes with the next registration.
    if (outcome == ZkOutcome::session_expired || outcome == ZkOutcome::no_node) return d(Status());
    d(zookeeper_error("write", path_, outcome));
  }));
}

}  // namespace quokka
