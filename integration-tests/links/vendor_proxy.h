// Makes a broker on 127.0.0.1 look like another vendor's, by rewriting its responses. The broker
// must advertise the proxy's port. Each connection has a thread, and one request in flight.
#pragma once

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "protocol/messages/api_table.h"

namespace quokka::link_tests {

struct VendorQuirks {
  // A request with a higher version closes its connection. -1 removes the API.
  std::map<ApiKey, int16_t> versions_max{};
  std::map<std::string, std::string> config_values{};
  // Above 0, Fetch responses have this throttle time and no partitions, like Kafka's over a quota.
  int32_t throttle_ms = 0;
  // Fetch returns the records of each partition as one batch, except those with the value "hidden".
  bool encodes_again = false;
  bool fails_timestamp_lookups = false;  // in ListOffsets
};

class VendorProxy {
 public:
  VendorProxy(int port, int broker_port);
  ~VendorProxy();

  // Also resets the counts.
  void imitate(VendorQuirks quirks);
  int request_count(ApiKey key);

 private:
  struct Connection {
    int client = -1, broker = -1;
    std::atomic<bool> is_over = false;
    std::thread thread;
  };

  void accept_all(int broker_port);
  // Returns false if the connection must be closed.
  bool forward_request(const Connection& connection);

  const int listener_;
  std::mutex mutex_;  // guards the next two fields
  VendorQuirks quirks_;
  std::map<ApiKey, int> counts_;
  std::thread acceptor_;
};

}  // namespace quokka::link_tests
