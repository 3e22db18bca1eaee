#include "broker/insight/history_copier.h"

#include <algorithm>
#include <vector>

#include "broker/metrics/history_messages.h"

namespace quokka {

std::set<BrokerId> ring_neighbours(const ClusterView& view, BrokerId self,
                                   const SkippedBrokers& skipped) {
  std::vector<BrokerId> others;
  for (const BrokerView& each : view.brokers())
    if (each.id != self && !skipped.contains(each.id)) others.push_back(each.id);
  if (others.empty()) return {};
  std::rotate(others.begin(), std::ranges::upper_bound(others, self), others.end());
  return {others.front(), others.back()};
}

void HistoryCopier::tick() {
  const ClusterViewPtr view = client_.view();
  if (!history_.has_begun() || !view->is_live(self_)) return;
  without_samples_.expire(*view, client_.loop().now());
  // Kafka before 2.8 logs an error for each DescribeCluster request.
  const std::set<BrokerId> wanted = client_.settings().may_reach_kafka2
                                        ? std::set<BrokerId>()
                                        : ring_neighbours(*view, self_, without_samples_);
  if (wanted.empty() && !history_.is_restored()) history_.restore({});
  std::erase_if(neighbours_, [&](const auto& each) { return !wanted.contains(each.first); });
  for (const BrokerId each : wanted) neighbours_.try_emplace(each);
  for (const BrokerId each : wanted)
    if (neighbours_[each].due <= client_.loop().now()) ask(each, *view);
}

void HistoryCopier::ask(BrokerId broker, const ClusterView& view) {
  Neighbour& neighbour = neighbours_[broker];
  // If the response has a new sample, take() moves the next request to a later time.
  constexpr Duration kRetry = Duration::seconds(3);
  neighbour.due = client_.loop().now() + kRetry;
  DescribeClusterRequest request;
  request.history_after_ms = neighbour.has_everything ? neighbour.newest.ms : 0;
  request.include_history_copies = !neighbour.has_everything;
  std::vector<BrokerId> kept_elsewhere;
  if (request.include_history_copies)
    for (const BrokerView& each : view.brokers())
      if (each.id != self_ && !neighbours_.contains(each.id)) kept_elsewhere.push_back(each.id);
  request.history_copies_except = kept_elsewhere;
  client_.send<DescribeClusterResponse>(
      broker, request, {DescribeClusterRequest::kVersionMin},
      [this, broker](const Result<Answer<DescribeClusterResponse>>& answer) {
        if (answer) take(broker, answer->message);
      });
}

void HistoryCopier::take(BrokerId broker, const DescribeClusterResponse& response) {
  if (response.history_wall_ms < 0)
    return without_samples_.add(*client_.view(), broker, client_.loop().now());
  MetricHistory::ByBroker received = samples_in(response);
  history_.restore(received[self_]);
  received.erase(self_);
  for (const auto& [owner, samples] : received) history_.keep_copy(owner, samples);

  const auto found = neighbours_.find(broker);
  if (found == neighbours_.end()) return;
  Neighbour& neighbour = found->second;
  neighbour.has_everything = neighbour.has_everything || response.is_history_restored;
  if (received[broker].empty()) return;
  neighbour.newest = WallTime{std::max<int64_t>(received[broker].back().at.ms, 0)};
  // The next request follows the neighbour's next sample closely, so that a crash rarely loses one.
  constexpr int64_t kSamplingMs = 200;
  const int64_t interval_ms = MetricHistory::kInterval.to_millis();
  const int64_t age_ms = response.history_wall_ms - neighbour.newest.ms;
  if (age_ms >= 0 && age_ms < interval_ms)
    neighbour.due = client_.loop().now() + Duration::millis(interval_ms - age_ms + kSamplingMs);
}

}  // namespace quokka
