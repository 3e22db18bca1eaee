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
#include "broker/peers/broker_link.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {

// Returns the live brokers before and after `self` in the ring, leaving out the skipped ones.
std::set<BrokerId> ring_neighbours(const ClusterView& view, BrokerId self,
                                   const SkippedBrokers& skipped);

// ClusterFigures owns it, and uses it only on the thread of its loop.
class HistoryCopier {
 public:
  // All references must outlive this object. `patience` is the timeout of each request.
  HistoryCopier(BrokerId self, Loop& loop, BrokerLinks& links, const ViewHolder& view,
                MetricHistory& history, Duration patience)
      : self_(self),
        loop_(loop),
        links_(links),
        view_(view),
        history_(history),
        patience_(patience) {}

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
  Loop& loop_;
  BrokerLinks& links_;
  const ViewHolder& view_;
  MetricHistory& history_;
  const Duration patience_;
  SkippedBrokers without_samples_;
  std::map<BrokerId, Neighbour> neighbours_;
};

}  // namespace quokka
