// Collects the last hour's metrics of all brokers. Each broker keeps its own history, which is
// requested on demand over the Kafka protocol.
#pragma once

#include <string>
#include <vector>

#include "broker/metrics/traffic.h"
#include "broker/peers/broker_link.h"
#include "protocol/base/function.h"

namespace quokka {

struct BrokerFigures {
  BrokerId broker;
  std::string history;  // the output of MetricHistory::json
  std::vector<Traffic::TopicRate> busiest_topics;
};

// Call this on the loop of `links`. `done` runs there too, with `own` and the figures that arrived
// within `patience`. Apache Kafka brokers send no figures.
void ask_figures(Loop& loop, BrokerLinks& links, const std::vector<BrokerId>& others,
                 BrokerFigures own, WallTime after, Duration patience,
                 Function<void(const std::vector<BrokerFigures>&)> done);

}  // namespace quokka
