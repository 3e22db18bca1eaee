// A connection to another broker by its id, on the listener that brokers use among themselves. Follows the broker when its address changes.
#pragma once

#include <memory>
#include <string>

#include "coord/view/cluster_view.h"
#include "protocol/client/client_connection.h"

namespace quokka {

// What all links of a broker share.
struct LinkSettings {
  std::string listener;   // inter.broker.listener.name
  std::string client_id;  // "broker-<id>-..."
  Duration connect_timeout = Duration::seconds(10);
  Duration request_timeout = Duration::seconds(30);
  Duration connect_timeout_max = Duration::seconds(30);  // connect_timeout grows to it while attempts fail
  std::string user{};                                    // the principal by which this broker logs in, for log lines; "" if it is not known
  bool may_reach_kafka2 = false;                         // the protocol version is below 3.0, so requests of Kafka 3 must not be sent
  size_t response_bytes_max = ClientSettings().response_bytes_max;
};

// The loop's own thread only.
class BrokerLink {
 public:
  BrokerLink(Loop& loop, Streams& streams, const ViewHolder& view, LinkSettings settings)
      : loop_(loop), streams_(streams), view_(view), settings_(std::move(settings)) {}

  // nullptr while the broker is not known to live or has no such listener. Another id or address drops the connection before.
  ClientConnection* to(BrokerId id);
  // What is unanswered fails with NETWORK_EXCEPTION: who waits for an answer must not wait for ever.
  void drop(const std::string& why = "the broker is not where it was any more");

 private:
  Loop& loop_;
  Streams& streams_;
  const ViewHolder& view_;
  const LinkSettings settings_;
  std::unique_ptr<ClientConnection> connection_;
  BrokerId id_;
};

}  // namespace quokka
