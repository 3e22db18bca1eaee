// How this broker, as the controller, reaches the brokers: a queue and a connection for each, one request in flight, sent again until answered.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "coord/controller/peers.h"
#include "protocol/client/client_connection.h"

namespace quokka {

class ControllerPeers final : public Peers {
 public:
  struct Settings {
    std::string client_id;
    Duration request_timeout = Duration::seconds(30);  // controller.socket.timeout.ms
    Duration retry_pause = Duration::millis(100);
    Duration connect_timeout = Duration::seconds(10);      // socket.connection.setup.timeout.ms
    Duration connect_timeout_max = Duration::seconds(30);  // socket.connection.setup.timeout.max.ms
    std::string user{};                                    // as in LinkSettings
  };

  // `loop` is the controller's; it and the streams outlive this. `control_plane` is for addresses on the control plane listener.
  ControllerPeers(Loop& loop, Streams& streams, Streams& control_plane, Settings settings);
  ~ControllerPeers() override;

  void set_brokers(const std::vector<PeerAddress>& brokers) override;
  void send(BrokerId to, ControlRequest request, Answered answered) override;

 private:
  struct Queue;
  void advance(Queue* queue);
  void advance_soon(Queue* queue);

  Loop& loop_;
  Streams& streams_;
  Streams& control_plane_;
  const Settings settings_;
  std::map<BrokerId, std::unique_ptr<Queue>> queues_;
};

}  // namespace quokka
