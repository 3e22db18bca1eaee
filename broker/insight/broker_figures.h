// What the brokers of the cluster did over the last hour. Each keeps its own history, and is asked
// for it over Kafka's protocol when somebody looks.
#pragma once

#include <string>
#include <vector>

#include "broker/metrics/traffic.h"
#include "broker/peers/broker_link.h"
#include "protocol/base/function.h"

namespace quokka {

struct BrokerFigures {
  BrokerId broker;
  std::string history;  // MetricHistory::json
  std::vector<Traffic::TopicRate> busiest_topics;
};

// Call this on the loop of the links. `done` runs there too, with `own` and the answers that came
// within `patience`. Brokers of Apache Kafka send none.
void ask_figures(Loop& loop, BrokerLinks& links, const std::vector<BrokerId>& others,
                 BrokerFigures own, WallTime after, Duration patience,
                 Function<void(const std::vector<BrokerFigures>&)> done);

}  // namespace quokka
