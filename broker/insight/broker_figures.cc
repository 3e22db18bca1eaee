#include "broker/insight/broker_figures.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/metrics/history_messages.h"
#include "coord/causes/suspect_causes.h"
#include "protocol/base/bytes.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka {
namespace {

constexpr int16_t kDescribeLogDirs = 2;  // supported since Apache Kafka 2.6

template <class Response>
BrokerFigures rates_in(BrokerId broker, const Response& response) {
  BrokerFigures figures{broker, "", {}};
  for (const auto& each : response.busiest_topics)
    figures.busiest_topics.push_back({std::string(each.topic), each.records, each.bytes});
  return figures;
}

}  // namespace

struct ClusterFigures::Collected {
  WallTime after;
  std::vector<BrokerId> live;
  // The figures of the brokers that responded. `history` is set only for brokers that run an older
  // release.
  std::map<BrokerId, BrokerFigures> figures;
  MetricHistory::ByBroker samples;
  std::set<BrokerId> keepers;  // the other brokers that can be asked for copies
  std::set<BrokerId> lacking;  // the live brokers that did not return all of their samples

  void add(const MetricHistory::ByBroker& more) {
    for (const auto& [broker, some] : more) MetricHistory::merge(samples[broker], some);
  }
  std::vector<BrokerFigures> take_all() {
    for (const auto& [broker, some] : samples) {
      BrokerFigures& each =
          figures.try_emplace(broker, BrokerFigures{broker, "", {}, false}).first->second;
      if (each.history.empty()) each.history = MetricHistory::json_of(some);
    }
    std::vector<BrokerFigures> all;
    for (auto& [broker, each] : figures) all.push_back(std::move(each));
    return all;
  }
};

void ClusterFigures::tick() {
  without_figures_.expire(*client_.view(), client_.loop().now());
  copier_.tick();
}

void ClusterFigures::ask(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done) {
  const auto collected = std::make_shared<Collected>();
  collected->after = WallTime{std::max<int64_t>(after.ms, 0)};
  const ClusterViewPtr view = client_.view();
  for (const BrokerView& each : view->brokers()) collected->live.push_back(each.id);
  const MetricHistory& history = traffic_.history();
  if (!history.is_restored()) collected->lacking.insert(self_);
  collected->figures[self_] = {self_, "", traffic_.busiest_topics()};
  collected->samples = history.copies(after);
  collected->samples[self_] = history.samples(after);

  Task finish = [collected, done = std::move(done)]() mutable { done(collected->take_all()); };
  const auto gathering =
      Gathering::begin(client_.loop(), [this, collected, finish = std::move(finish)]() mutable {
        ask_missing_copies(collected, std::move(finish));
      });
  for (const BrokerId each : collected->live) {
    if (each == self_ || without_figures_.contains(each)) continue;
    if (!is_worth_asking(*view, each))
      collected->lacking.insert(each);
    else if (client_.settings().may_reach_kafka2)
      ask_older_release(each, collected, *gathering);
    else
      ask_samples(each, collected->live, collected, gathering);
  }
  gathering->all_are_asked();
}

// The first round left out the copies of live brokers, which would triple the size of responses.
void ClusterFigures::ask_missing_copies(const CollectedPtr& collected, Task done) {
  if (collected->lacking.empty()) return done();
  std::vector<BrokerId> except = collected->live;
  std::erase_if(except, [&](BrokerId id) { return collected->lacking.contains(id); });
  const auto gathering = Gathering::begin(client_.loop(), std::move(done));
  for (const BrokerId each : collected->keepers) ask_samples(each, except, collected, gathering);
  gathering->all_are_asked();
}

void ClusterFigures::ask_samples(BrokerId broker, const std::vector<BrokerId>& except,
                                 const CollectedPtr& collected,
                                 const std::shared_ptr<Gathering>& gathering) {
  DescribeClusterRequest request;
  request.history_after_ms = collected->after.ms;
  request.include_busiest_topics = true;
  request.include_history_copies = true;
  request.history_copies_except = except;
  const auto take = [this, broker, collected,
                     gathering](const Result<Answer<DescribeClusterResponse>>& answer) {
    if (answer && answer->message.history_wall_ms < 0)
      return ask_older_release(broker, collected, *gathering);
    if (!answer || !answer->message.is_history_restored) collected->lacking.insert(broker);
    if (!answer) return;
    collected->keepers.insert(broker);
    collected->figures[broker] = rates_in(broker, answer->message);
    collected->add(samples_in(answer->message));
  };
  client_.send<DescribeClusterResponse>(broker, request, {DescribeClusterRequest::kVersionMin},
                                        *gathering, take);
}

// Older releases return their own samples in DescribeLogDirs. Apache Kafka may log a denial for
// that request, so a broker that has no samples is not asked again soon.
void ClusterFigures::ask_older_release(BrokerId broker, const CollectedPtr& collected,
                                       Gathering& gathering) {
  DescribeLogDirsRequest request;
  request.history_after_ms = collected->after.ms;
  const auto take = [this, broker,
                     collected](const Result<Answer<DescribeLogDirsResponse>>& answer) {
    if (!answer) return;
    if (answer->message.history.empty())
      return without_figures_.add(*client_.view(), broker, client_.loop().now());
    BrokerFigures& figures = collected->figures[broker] = rates_in(broker, answer->message);
    figures.history = text_of(answer->message.history);
  };
  client_.send<DescribeLogDirsResponse>(broker, request, {kDescribeLogDirs}, gathering, take);
}

}  // namespace quokka
