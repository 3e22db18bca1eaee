// The state that all subsystems of one node share.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/config/configuration.h"
#include "broker/config/control_plane.h"
#include "broker/config/protocol_version.h"
#include "broker/config/topic_configs.h"
#include "broker/metrics/registry.h"
#include "broker/peers/broker_client.h"
#include "broker/security/security_settings.h"
#include "broker/subsystem/ports.h"
#include "broker/subsystem/services.h"
#include "broker/subsystem/subsystem.h"
#include "coord/session/async_session.h"
#include "coord/view/cluster_view.h"

namespace quokka {

// Gives subsystems the node's ports, configs, metrics and view of the cluster, and the means to
// run a start without blocking. The node owns it, and it outlives all subsystems. The accessors and
// fail() may be called on any thread, everything else only on the coordination loop.
class NodeContext {
 public:
  NodeContext(LoadedConfig loaded, NodePorts ports)
      : ports_(std::move(ports)),
        config_(std::move(loaded.config)),
        configuration_({loaded.sources, config_}),
        topic_configs_(std::move(loaded.sources)) {
    configuration_.on_change(
        [this](const ConfigSnapshotPtr& now) { topic_configs_.set_broker(now->sources); });
    services_.provide(loop(), pool(), configuration_, topic_configs_, view_);
  }

  const NodePorts& ports() const { return ports_; }
  // The coordination loop and its streams.
  Loop& loop() const { return ports_.coordination.loop; }
  Streams& streams() const { return ports_.coordination.streams; }
  Streams& control_plane_streams() const {
    return ports_.control_plane != nullptr ? *ports_.control_plane : streams();
  }
  Pool& pool() const { return ports_.pool; }

  // The configs as of the start, for parts that read them once. Later changes are only in
  // configuration(), and reach subsystems through Subsystem::reconfigure().
  const BrokerConfig& config() const { return config_; }
  // For steps of the start that complete the configs, for example with a generated broker id.
  BrokerConfig& edit_config() { return config_; }
  Configuration& configuration() { return configuration_; }
  TopicConfigs& topic_configs() { return topic_configs_; }

  BrokerId self() const { return config_.broker_id; }
  // The epoch of the latest registration. It is -1 before the first one and after a loss.
  std::atomic<int64_t>& broker_epoch() { return broker_epoch_; }
  ViewHolder& view() { return view_; }
  Registry& metrics() { return metrics_; }
  Services& services() { return services_; }

  // Settings for connections to other brokers. `purpose` becomes part of the client id.
  LinkSettings link_settings(const std::string& purpose, Duration request_timeout) const {
    const auto capped = [request_timeout](int64_t millis) {
      return std::min(Duration::millis(millis), request_timeout);
    };
    return {config_.listeners.inter_broker,
            "broker-" + std::to_string(self().value) + "-" + purpose,
            capped(config_.socket_connection_setup_timeout_ms),
            request_timeout,
            capped(config_.socket_connection_setup_timeout_max_ms),
            login_of_brokers(configuration_.get()->sources, config_.listeners),
            !is_protocol_version_at_least(config_.inter_broker_protocol_version, "3.0-IV0")};
  }

  // Returns a client with connections of its own, for use on the coordination loop.
  BrokerClient broker_client(const std::string& purpose, Duration request_timeout) const {
    return {loop(), streams(), view_, link_settings(purpose, request_timeout)};
  }

  // Adapts `link` to the control plane listener. Returns nullopt if there is none.
  std::optional<LinkSettings> on_control_plane(LinkSettings link) const {
    const std::optional<Listeners> listeners = control_plane_of(config_.listeners);
    if (!listeners) return std::nullopt;
    link.listener = listeners->inter_broker;
    link.user = login_of_brokers(configuration_.get()->sources, *listeners);
    return link;
  }

  // Valid once the start has connected to ZooKeeper.
  AsyncSession zookeeper() { return {services_.get<ZookeeperSession>(), loop()}; }

  // Runs `work` on the pool, and then `then` with its result on the coordination loop.
  template <class Work, class Then>
  void on_pool(Work work, Then then) {
    pool().run([this, work = std::move(work), then = std::move(then)]() mutable {
      loop().post([then = std::move(then), result = work()]() mutable { then(std::move(result)); });
    });
  }

  // The same for a coroutine. `work` outlives a cancellation, so it must not refer to locals.
  template <class Work>
  Async<std::invoke_result_t<Work>> on_pool(Work work) {
    Awaited<std::invoke_result_t<Work>> result(loop());
    on_pool(std::move(work), result.callback());
    co_return co_await result;
  }

  // Returns a callback that forwards to `done`. If it is not called within `timeout`, `done` gets
  // `late` instead.
  StepDone with_timeout(Duration timeout, Status late, StepDone done) {
    const auto pending = std::make_shared<StepDone>(std::move(done));
    const Loop::TimerId timer = loop().call_after(timeout, [pending, late = std::move(late)] {
      if (*pending) std::exchange(*pending, nullptr)(late);
    });
    return [this, pending, timer](Status status) {
      loop().cancel(timer);
      if (*pending) std::exchange(*pending, nullptr)(std::move(status));
    };
  }

  // Owns the coroutines that the beginning of a stop cancels, such as the start.
  Scope& until_stop() { return until_stop_; }
  void begin_stop() { until_stop_.close(); }
  bool is_stopping() const { return until_stop_.is_closed(); }

  // Set before the start.
  void on_failure(Function<void(std::string)> failed) { on_failure_ = std::move(failed); }
  // Reports that the broker must not go on. Only the first reason reaches the node's owner.
  void fail(const std::string& reason) {
    if (on_failure_ && !has_failed_.exchange(true)) on_failure_(reason);
  }

 private:
  const NodePorts ports_;
  BrokerConfig config_;
  Configuration configuration_;
  TopicConfigs topic_configs_;
  Registry metrics_;
  ViewHolder view_;
  Services services_;
  std::atomic<int64_t> broker_epoch_{-1};
  Function<void(std::string)> on_failure_;
  std::atomic<bool> has_failed_{false};
  Scope until_stop_{loop()};
};

}  // namespace quokka
