// A broker's listener and connections on simulated streams: frames to calls and answers to frames, in the order that broker/net keeps too.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/net/server_settings.h"
#include "broker/subsystem/ports.h"
#include "integration-tests/simulation/network.h"

namespace quokka::simulation {

class BrokerServer final : public CallSource {
 public:
  static constexpr uint16_t kPort = 9092;

  // Sees the response of a call before it is sent, and also if it cannot be sent.
  using OnResponse = std::function<void(const Call&, const Response&)>;

  // All outlive it; connections are spread over `loops`.
  BrokerServer(Network& network, std::string host, std::vector<Loop*> loops, OnResponse on_response);
  ~BrokerServer() override;

  Result<std::vector<ListenerEndpoint>> listen(const Listeners& listeners, CallHandler& handler, Registry& metrics) override;
  void start() override;
  void admit_clients() override;
  void stop(Task done) override;
  // While they are held, PeerHeartbeat requests wait on their connections, and all other requests are served.
  void hold_heartbeats(bool are_held);
  // Until then, the fetches of links get the empty responses that Kafka sends above a quota.
  void throttle_links_until(MonoTime end) { throttled_until_ = end; }

 private:
  class Connection;
  struct Exchange;
  class ServedCall;
  using ConnectionPtr = std::shared_ptr<Connection>;

  bool admits(int16_t api_key) const;
  void accept(Loop& loop, std::unique_ptr<Stream> stream, const std::string& peer, MonoTime connected_at);
  void forget(uint64_t id);

  Network& network_;
  const std::string host_;
  const std::vector<Loop*> loops_;
  const OnResponse on_response_;
  const ServedKeys served_;
  ServedKeys admitted_;
  bool holds_heartbeats_ = false;
  MonoTime throttled_until_{};
  std::string inter_broker_;
  CallHandler* handler_ = nullptr;
  size_t next_loop_ = 0;
  uint64_t next_connection_ = 1;
  std::map<uint64_t, ConnectionPtr> connections_;
  std::shared_ptr<Task> stopped_;  // set while stopping
};

}  // namespace quokka::simulation
