// The subsystem that finds the suspects for which clients may be waiting.
#pragma once

#include <map>
#include <set>

#include "broker/peers/broker_client.h"
#include "broker/request/client_redirection.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Sends one request to each new suspect. If the suspect responds or refuses the connection, its
// clients notice the failover themselves. If it stays silent, they are redirected.
//
// The node owns it and calls it on the coordination loop.
class SilentBrokers final : public Subsystem {
 public:
  explicit SilentBrokers(NodeContext& context);

  void tick() override;

 private:
  void probe(BrokerId suspect);
  void on_silent(BrokerId suspect);
  void unlist_idle_brokers(const ClusterView& view);

  NodeContext& context_;
  ClientRedirection redirection_;
  std::map<BrokerId, bool> is_silent_;  // of each suspect that has been sent a request
  BrokerClient client_;
  // The input of the last unlist_idle_brokers(), which walks all partitions of the cluster.
  uint64_t unlisted_in_ = 0;
  std::set<BrokerId> candidates_;
};

}  // namespace quokka
