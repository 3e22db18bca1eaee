// A real cluster whose balancer reacts quickly, and the steps that the balancer's tests share.
// Whatever does not happen in time throws, which fails the test.
#pragma once

#include <functional>
#include <future>
#include <string>

#include "coord/balance/report.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"

namespace quokka {

class BalancedCluster {
 public:
  static constexpr int kTimeoutMs = 60'000;

  explicit BalancedCluster(int brokers, BrokerKeys keys = {});

  LocalCluster& servers() { return servers_; }
  ClusterZnodes& znodes() { return znodes_; }

  // These run quokka-tools. `words` are shell words, and --bootstrap-server is added to them.
  std::future<ShellResult> start_tool(const std::string& words, int timeout_s = 90) const;
  ShellResult tool(const std::string& words) const { return start_tool(words).get(); }
  // Returns the output, and throws unless the exit status is 0.
  std::string run(const std::string& words, int timeout_s = 90) const;

  BalanceReport status() const;
  // Returns the first status that meets the condition.
  BalanceReport await(const std::string& expectation,
                      const std::function<bool(const BalanceReport&)>& condition) const;
  BalanceReport await_copying() const;

  void add_broker(int id);
  // Kills the controller and starts it again at once.
  void crash_controller();
  // Writes the bytes to each partition, in small batches.
  void fill(const std::string& topic, int partitions, int64_t bytes) const;
  void await_in_sync(const std::string& topic);

 private:
  LocalCluster servers_;
  ClusterZnodes znodes_;
};

// Throws if the report does not list the broker.
BrokerReport broker_in(const BalanceReport& report, int id);

}  // namespace quokka
