// A share group in the simulated cluster, with the checker of its deliveries.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/request/call.h"
#include "integration-tests/simulation/client.h"
#include "integration-tests/simulation/queue/queue_checker.h"
#include "protocol/base/properties.h"

namespace quokka::simulation {

// Sets the group's configs, and then runs its consumers. The world owns it.
class Queue {
 public:
  // With transactions the group also reads their topic, and its isolation level is read_committed.
  Queue(Agenda& agenda, Network& network, const ClusterShape& shape,
        std::vector<std::string> topics);
  ~Queue();

  // Short timeouts, and a small state topic.
  Properties broker_properties() const;
  void start();
  // Whether every broker has the group's configs.
  bool has_started() const { return !consumers_.empty(); }
  // From now on the consumers accept every record.
  void drain();
  // A broker has answered a ShareFetch.
  void on_share_fetch_answered(const Response& response, int16_t version);

  std::string any_host();
  std::string last_errors() const;
  QueueChecker& checker() { return checker_; }

 private:
  class Administrator;
  class Consumer;

  Agenda& agenda_;
  Network& network_;
  const ClusterShape& shape_;
  const std::vector<std::string> topics_;
  const int16_t delivery_limit_;
  const int locks_max_;
  QueueChecker checker_;
  std::unique_ptr<Administrator> administrator_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
};

}  // namespace quokka::simulation
