// Sends a broker's control requests around network cuts.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "coord/view/cluster_view.h"
#include "protocol/base/mutex.h"
#include "protocol/base/scope.h"
#include "protocol/client/stream.h"

namespace quokka {

class ZookeeperRelay;

// Its streams go directly to a broker, or through ZookeeperRelay while this broker is cut from it.
// They fail when the route changes, so that their users retry at once instead of waiting for a
// timeout. RelaySubsystem owns it, and it is called on the coordination loop. Streams may outlive
// it.
class PeerRouter {
 public:
  // The references must outlive this object.
  struct Ports {
    Loop& loop;
    const ViewHolder& view;
    ZookeeperRelay& relay;
    Streams& inter_broker;
    Streams& control_plane;
  };

  explicit PeerRouter(const Ports& ports);

  Streams& inter_broker() { return inter_broker_; }
  Streams& control_plane() { return control_plane_; }
  ZookeeperRelay& relay() const { return ports_.relay; }
  Loop& loop() const { return ports_.loop; }

  void set_relayed(std::set<BrokerId> brokers) EXCLUDES(mutex_);
  // Only the control plane listeners of these brokers are unreachable. Where control requests may
  // fall back to `inter_broker_listener`, a connection fails at once. Otherwise it is relayed.
  void set_control_plane_cuts(std::set<BrokerId> brokers, const std::string& inter_broker_listener);
  // Any thread may call this method.
  bool is_relayed(BrokerId broker) const EXCLUDES(mutex_);
  // Fails the streams and the connection attempts to this broker.
  void reconnect(BrokerId broker);

 private:
  using Connected = Function<void(Result<std::unique_ptr<Stream>>)>;
  struct Route;
  class RoutedStream;
  class RoutedStreams final : public Streams {
   public:
    RoutedStreams(PeerRouter& router, Streams& direct) : router_(router), direct_(direct) {}
    void connect(const std::string& host, uint16_t port, Duration timeout, Connected done) override;

   private:
    PeerRouter& router_;
    Streams& direct_;
  };

  const Ports ports_;
  RoutedStreams inter_broker_, control_plane_;
  std::set<BrokerId> control_plane_cuts_;
  std::string inter_broker_listener_;
  mutable Mutex mutex_;
  std::set<BrokerId> relayed_ GUARDED_BY(mutex_);
  // A route is found by its address, because the controller connects before its view has a broker.
  std::map<std::pair<std::string, int32_t>, std::vector<std::weak_ptr<Route>>> routes_;
};

}  // namespace quokka
