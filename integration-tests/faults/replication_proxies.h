// Proxies in front of the brokers' inter-broker listeners. Clients and ZooKeeper bypass them.
#pragma once

#include <map>
#include <memory>

#include "integration-tests/faults/proxy.h"
#include "integration-tests/faults/scene.h"

namespace quokka {

// Lets a test delay or block the traffic between brokers. A Fault owns it, so that it outlives the
// cluster, and calls it on the test's thread.
class ReplicationProxies {
 public:
  // Gives each broker a second listener, which it advertises with the port of its proxy.
  void prepare(SceneOptions& options);
  // Returns the proxy through which the other brokers reach this one.
  Proxy& of(int broker) { return *routes_.at(broker).proxy; }

 private:
  struct Route {
    int broker_port = 0;
    int proxy_port = 0;
    std::unique_ptr<Proxy> proxy;
  };
  std::map<int, Route> routes_;
};

}  // namespace quokka
