// Copies the metric samples of two other brokers, so that the dashboard keeps the past of a broker
// that stops.
//
// The live brokers form a ring by their ids, and each one requests every new sample from its two
// neighbours. The first request to a neighbour also fetches this broker's own samples from before
// its start, and the copies of brokers that are down. So the samples outlast a rolling restart.
#pragma once

#include <map>
#include <set>

#include "broker/insight/skipped_brokers.h"
#include "broker/metrics/history.h"
#include "broker/peers/broker_client.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {

// Returns the live brokers before and after `self` in the ring, leaving out the skipped ones.
std::set<BrokerId> ring_neighbours(const ClusterView& view, BrokerId self,
                                   const SkippedBrokers& skipped);

// ClusterFigures owns it, and uses it only on the thread of its loop.
class HistoryCopier {
 public:
  // The references must outlive this object.
  HistoryCopier(BrokerId self, BrokerClient& client, MetricHistory& history)
      : self_(self), client_(client), history_(history) {}

  // Called once a second.
  void tick();

 private:
  struct Neighbour {
    bool has_everything = false;  // only its new samples are needed
    WallTime newest;              // of its samples that were copied
    MonoTime due;
  };
  void ask(BrokerId broker, const ClusterView& view);
  void take(BrokerId broker, const DescribeClusterResponse& response);

  const BrokerId self_;
  BrokerClient& client_;
  MetricHistory& history_;
  SkippedBrokers without_samples_;
  std::map<BrokerId, Neighbour> neighbours_;
};

}  // namespace quokka
