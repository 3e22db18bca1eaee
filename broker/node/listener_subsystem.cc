#include "broker/node/listener_subsystem.h"

#include <algorithm>

#include "broker/log/log_directories.h"
#include "broker/node/coordination_subsystem.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr Duration kViewCheckInterval = Duration::millis(5);
constexpr Duration kTopicsWait = Duration::seconds(3);
constexpr Duration kSilenceWarningInterval = Duration::seconds(10);

BrokerRecognition::Settings recognition_settings(const NodeContext& context) {
  // A cluster that moves its brokers to or from TLS or SASL must be able to do so behind NAT, where
  // source addresses are unknown. Its plain listener is then still the inter-broker listener of
  // another broker, which accepts these requests from everyone.
  const bool checks_address =
      context.config().listeners.inter_broker_protocol == SecurityProtocol::PLAINTEXT;
  return {context.self(), context.link_settings("recognition", BrokerRecognition::kSurveyTimeout),
          checks_address};
}

}  // namespace

ListenerSubsystem::ListenerSubsystem(NodeContext& context, CoordinationSubsystem& coordination)
    : context_(context), coordination_(coordination), calls_(context.ports().calls) {}

void ListenerSubsystem::listen(CallHandler& handler, StepDone done) {
  recognition_ = std::make_unique<BrokerRecognition>(
      recognition_settings(context_),
      BrokerRecognition::Ports{context_.loop(), context_.streams(),
                               context_.services().get<ZookeeperSession>(), NameLookups::shared()});
  gate_ = std::make_unique<InterBrokerGate>(handler, *recognition_, context_.loop());
  context_.on_pool(
      [this] { return calls_.listen(context_.config().listeners, *gate_, context_.metrics()); },
      [this, done = std::move(done)](Result<std::vector<ListenerEndpoint>> advertised) mutable {
        has_listened_ = true;
        if (!advertised)
          return done(Error{advertised.code(), advertised.error().message + origin_of_listeners()});
        // ListenerChanges compares later configs with the listeners as they were configured, so it
        // is created before the addresses are completed.
        follow_changes();
        context_.edit_config().listeners.advertised = *std::move(advertised);
        Configuration& configuration = context_.configuration();
        if (!context_.is_stopping())
          configuration.set({configuration.get()->sources, context_.config()});
        done({});
      });
}

// An operator would not think of ZooKeeper as the source of a bad listener address.
std::string ListenerSubsystem::origin_of_listeners() const {
  if (!context_.configuration().get()->sources.broker.contains("listeners")) return {};
  return ". The setting listeners is stored in ZooKeeper, in /config/brokers/" +
         std::to_string(context_.self().value);
}

void ListenerSubsystem::follow_changes() {
  ListenerChanges::Ports ports{calls_, context_.pool(), context_.loop(), nullptr, nullptr};
  ports.announce = [this](const std::vector<ListenerEndpoint>& advertised,
                          Function<void(Status)> written) {
    coordination_.advertise(advertised, std::move(written));
  };
  ports.changed = [this](const Listeners& now) {
    ConfigSnapshot changed = *context_.configuration().get();
    changed.config.listeners = now;
    context_.configuration().set(std::move(changed));
  };
  changes_ = std::make_unique<ListenerChanges>(context_.config().listeners, std::move(ports));
  context_.configuration().on_trial(
      [this](const ConfigSnapshot& wanted, Function<void(Status)> done) {
        changes_->try_out(wanted, std::move(done));
      });
}

void ListenerSubsystem::admit_brokers() {
  brokers_admitted_at_ = context_.loop().now();
  calls_.start();
}

Async<Status> ListenerSubsystem::admit_clients() {
  while (!knows_cluster()) {
    if (context_.loop().now() - brokers_admitted_at_ >= kSilenceWarningInterval)
      warn_of_silent_controller();
    co_await pause_for(context_.loop(), kViewCheckInterval);
  }
  // Only the view shows a stopped Kafka broker that holds replicas.
  coordination_.update_kafka4_gate();
  calls_.admit_clients();
  co_return Status();
}

bool ListenerSubsystem::knows_cluster() {
  const ClusterViewPtr view = context_.view().get();
  if (view->brokers().empty()) return false;
  const MonoTime now = context_.loop().now();
  if (!brokers_known_at_) brokers_known_at_ = now;
  // A new controller sends the brokers at once, and the topics after it has elected leaders. Local
  // logs show that topics exist, unless all of them were deleted while this broker was down.
  const bool topics_follow =
      view->topic_count() == 0 && !context_.services().get<LogDirectories>().logs().all()->empty();
  return !topics_follow || now - *brokers_known_at_ >= kTopicsWait;
}

void ListenerSubsystem::warn_of_silent_controller() const {
  const Listeners& listeners = context_.config().listeners;
  const std::string listener = listeners.control_plane.value_or(listeners.inter_broker);
  const auto own = std::ranges::find(listeners.advertised, listener, &ListenerEndpoint::listener);
  log_warn_every(kSilenceWarningInterval,
                 "Clients have to wait: no controller has told this broker about the cluster yet "
                 "(UpdateMetadata). Znode "
                 "/controller names the controller, which may be this broker. Check that the "
                 "controller can connect to {}",
                 own == listeners.advertised.end() ? listener : own->str());
}

void ListenerSubsystem::follow(const Listeners& wanted) {
  if (changes_) changes_->follow(wanted);
}

void ListenerSubsystem::reconfigure(const BrokerConfig& config) { calls_.reconfigure(config); }

void ListenerSubsystem::close(Task done) {
  if (recognition_) recognition_->close();
  calls_.stop([this, done = std::move(done)]() mutable { context_.loop().post(std::move(done)); });
}

}  // namespace quokka
