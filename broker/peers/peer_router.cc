#include "broker/peers/peer_router.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "coord/relay/relay.h"
#include "coord/view/control_plane_fallback.h"

namespace quokka {

// The pending connection attempt owns a route, and then its stream does.
struct PeerRouter::Route : std::enable_shared_from_this<Route> {
  Route(Loop& own_loop, Connected done) : loop(own_loop), on_connected(std::move(done)) {}

  void interrupt() {
    is_interrupted = true;
    if (stream) stream->abandon();
    stream.reset();
    loop.post([self = shared_from_this()] {
      const Error error{ErrorCode::NETWORK_EXCEPTION, "the route to the broker has changed"};
      if (self->on_connected) std::exchange(self->on_connected, nullptr)(error);
      if (self->on_written) std::exchange(self->on_written, nullptr)(error);
      if (self->on_read) std::exchange(self->on_read, nullptr)(error);
    });
  }

  Loop& loop;
  Connected on_connected;
  Function<void(Result<size_t>)> on_read;
  Function<void(Status)> on_written;
  std::unique_ptr<Stream> stream;
  bool is_interrupted = false;
};

class PeerRouter::RoutedStream final : public Stream {
 public:
  explicit RoutedStream(std::shared_ptr<Route> route) : route_(std::move(route)) {}
  ~RoutedStream() override {
    route_->stream.reset();
    route_->on_read = nullptr;
    route_->on_written = nullptr;
  }

  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    route_->on_read = std::move(done);
    if (route_->is_interrupted) return route_->interrupt();
    route_->stream->read_some(into, scope_.bind([this](Result<size_t> count) {
      if (!route_->is_interrupted) std::exchange(route_->on_read, nullptr)(std::move(count));
    }));
  }
  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    route_->on_written = std::move(done);
    if (route_->is_interrupted) return route_->interrupt();
    route_->stream->write(pieces, scope_.bind([this](Status status) {
      if (!route_->is_interrupted) std::exchange(route_->on_written, nullptr)(std::move(status));
    }));
  }
  // An interruption must not be taken for a missing login.
  bool is_authenticated() const override {
    return route_->is_interrupted || route_->stream->is_authenticated();
  }
  void abandon() override {
    if (!route_->is_interrupted) route_->stream->abandon();
  }

 private:
  const std::shared_ptr<Route> route_;
  Scope scope_;
};

PeerRouter::PeerRouter(const Ports& ports)
    : ports_(ports),
      inter_broker_(*this, ports.inter_broker),
      control_plane_(*this, ports.control_plane) {}

void PeerRouter::RoutedStreams::connect(const std::string& host, uint16_t port, Duration timeout,
                                        Connected done) {
  const auto route = std::make_shared<Route>(router_.ports_.loop, std::move(done));
  for (auto& [address, routes] : router_.routes_)
    std::erase_if(routes, [](const auto& each) { return each.expired(); });
  std::erase_if(router_.routes_, [](const auto& each) { return each.second.empty(); });
  router_.routes_[{host, port}].push_back(route);
  const auto on_connected = [route](Result<std::unique_ptr<Stream>> result) {
    if (route->is_interrupted) return;
    if (result) route->stream = std::exchange(*result, std::make_unique<RoutedStream>(route));
    std::exchange(route->on_connected, nullptr)(std::move(result));
  };
  const ClusterViewPtr view = router_.ports_.view.get();
  for (const BrokerView& broker : view->brokers())
    for (const Endpoint& each : broker.endpoints) {
      if (each.host != host || each.port != port) continue;
      const bool is_relayed = router_.is_relayed(broker.id);
      const bool is_cut =
          this == &router_.control_plane_ && router_.control_plane_cuts_.contains(broker.id);
      if (is_cut && !is_relayed &&
          may_fall_back(&each, view->endpoint(broker.id, router_.inter_broker_listener_)))
        return route->interrupt();
      if (is_cut || is_relayed)
        return router_.ports_.relay.connect(broker.id, each.listener, timeout, on_connected);
    }
  direct_.connect(host, port, timeout, on_connected);
}

void PeerRouter::set_relayed(std::set<BrokerId> brokers) {
  std::vector<BrokerId> changed;
  {
    const MutexLock lock(mutex_);
    std::ranges::set_symmetric_difference(brokers, relayed_, std::back_inserter(changed));
    relayed_ = std::move(brokers);
  }
  for (const BrokerId id : changed) reconnect(id);
}

void PeerRouter::set_control_plane_cuts(std::set<BrokerId> brokers,
                                        const std::string& inter_broker_listener) {
  std::vector<BrokerId> changed;
  std::ranges::set_symmetric_difference(brokers, control_plane_cuts_, std::back_inserter(changed));
  control_plane_cuts_ = std::move(brokers);
  inter_broker_listener_ = inter_broker_listener;
  for (const BrokerId id : changed) reconnect(id);
}

bool PeerRouter::is_relayed(BrokerId broker) const {
  const MutexLock lock(mutex_);
  return relayed_.contains(broker);
}

void PeerRouter::reconnect(BrokerId broker) {
  const ClusterViewPtr view = ports_.view.get();
  if (!view->is_live(broker)) return;
  for (const Endpoint& endpoint : view->broker(broker)->endpoints)
    for (const auto& each : std::exchange(routes_[{endpoint.host, endpoint.port}], {}))
      if (const std::shared_ptr<Route> route = each.lock()) route->interrupt();
}

}  // namespace quokka
