// Collects the last hour's metrics of all brokers, on demand and over the Kafka protocol. A broker
// that does not respond is represented by the copies that other brokers keep of its samples.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/insight/history_copier.h"
#include "broker/metrics/traffic.h"
#include "broker/peers/broker_client.h"
#include "protocol/base/function.h"

namespace quokka {

struct BrokerFigures {
  BrokerId broker;
  std::string history;  // the output of MetricHistory::json
  std::vector<Traffic::TopicRate> busiest_topics;
  bool is_responding = true;  // if not, `history` is a copy and the rates are unknown
};

// Insight owns it. It is used only on the thread of its loop.
class ClusterFigures {
 public:
  // The references must outlive this object.
  ClusterFigures(BrokerId self, BrokerClient& client, Traffic& traffic)
      : self_(self), client_(client), traffic_(traffic), copier_(self, client, traffic.history()) {}

  // `done` gets one entry for each broker that has samples or whose samples were copied, sorted by
  // id. Apache Kafka brokers have no samples.
  void ask(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done);
  // Called once a second.
  void tick();

 private:
  struct Collected;
  using CollectedPtr = std::shared_ptr<Collected>;

  // Requests the broker's samples, and its copies of the brokers that are not in `except`.
  void ask_samples(BrokerId broker, const std::vector<BrokerId>& except,
                   const CollectedPtr& collected, const std::shared_ptr<Gathering>& gathering);
  void ask_older_release(BrokerId broker, const CollectedPtr& collected, Gathering& gathering);
  void ask_missing_copies(const CollectedPtr& collected, Task done);

  const BrokerId self_;
  BrokerClient& client_;
  Traffic& traffic_;
  HistoryCopier copier_;
  SkippedBrokers without_figures_;
};

}  // namespace quokka
