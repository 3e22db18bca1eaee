#include "broker/insight/history_copier.h"

#include <gtest/gtest.h>

#include "broker/metrics/history_messages.h"

namespace quokka::history_copier_test {
namespace {

MetricHistory::Samples samples_at(const std::vector<int64_t>& times) {
  MetricHistory::Samples samples;
  for (const int64_t each : times) samples.push_back({WallTime{each}, {1.5F}});
  return samples;
}

std::string text_of_samples(const MetricHistory::ByBroker& all) {
  std::string text;
  for (const auto& [broker, samples] : all) {
    text += std::to_string(broker.value) + ":";
    for (const MetricHistory::Sample& each : samples) text += std::to_string(each.at.ms) + ",";
  }
  return text;
}

TEST(HistoryCopies, TheRingSkipsBrokersWithoutSamplesForAWhile) {
  ClusterUpdate update;
  for (const int32_t each : {1, 2, 5, 9}) update.brokers.push_back({BrokerId(each), {}, {}});
  ViewHolder holder;
  holder.apply(update);
  const ClusterViewPtr view = holder.get();
  SkippedBrokers skipped;
  using Ids = std::set<BrokerId>;
  EXPECT_EQ(ring_neighbours(*view, BrokerId(1), skipped), (Ids{BrokerId(2), BrokerId(9)}));
  EXPECT_EQ(ring_neighbours(*view, BrokerId(9), skipped), (Ids{BrokerId(1), BrokerId(5)}));
  skipped.add(*view, BrokerId(2), MonoTime());
  skipped.expire(*view, MonoTime() + SkippedBrokers::kSkipped);
  EXPECT_EQ(ring_neighbours(*view, BrokerId(1), skipped), (Ids{BrokerId(5), BrokerId(9)}));
  skipped.expire(*view, MonoTime() + SkippedBrokers::kSkipped + Duration::seconds(1));
  EXPECT_FALSE(skipped.contains(BrokerId(2)));
}

TEST(HistoryCopies, AResponseHasTheRequestedSamples) {
  Registry registry;
  Traffic traffic(registry);
  traffic.history().restore(samples_at({10, 30}));
  traffic.history().restore(samples_at({20, 30}));
  for (const int32_t each : {2, 3}) traffic.history().keep_copy(BrokerId(each), samples_at({5}));
  const auto received = [&](const DescribeClusterRequest& request) {
    return samples_in(HistoryResponse(request, BrokerId(1), WallTime{40}, traffic).message());
  };
  DescribeClusterRequest request;
  request.history_after_ms = 10;
  EXPECT_EQ(text_of_samples(received(request)), "1:20,30,");
  EXPECT_EQ(received(request).at(BrokerId(1)).at(0).values[0], 1.5F);
  const std::vector<BrokerId> except{BrokerId(2)};
  request.include_history_copies = true;
  request.history_copies_except = except;
  EXPECT_EQ(text_of_samples(received(request)), "1:20,30,3:");
}

TEST(HistoryCopies, OtherColumnCountsAndPartialSamplesAreTolerated) {
  const std::vector<uint8_t> bytes(100);
  const std::vector<DescribeClusterResponse::BrokerHistory> histories{
      {BrokerId(1), -1, Bytes(bytes)},
      {BrokerId(2), 8, Bytes(bytes)},
      {BrokerId(3), 20, Bytes(bytes)}};
  DescribeClusterResponse response;
  response.histories = histories;
  EXPECT_EQ(text_of_samples(samples_in(response)), "2:0,0,3:0,");
}

TEST(HistoryCopies, AreLimitedInNumberAndAge) {
  Registry registry;
  MetricHistory history(registry);
  for (int32_t i = 1; i <= 20; ++i) history.keep_copy(BrokerId(i), samples_at({i}));
  EXPECT_EQ(history.copies({}).size(), MetricHistory::kCopiesMax);
  EXPECT_EQ(history.copies({}).begin()->first, BrokerId(5));
  for (int i = 0; i < 2; ++i) history.sample(MonoTime(), WallTime{3'600'019}, {});
  EXPECT_EQ(text_of_samples(history.copies({})), "20:20,");
  for (int64_t i = 0; i < 400; ++i) history.keep_copy(BrokerId(1), samples_at({i + 1}));
  EXPECT_EQ(history.copies({}).at(BrokerId(1)).size(), MetricHistory::kSamplesMax);
}

}  // namespace
}  // namespace quokka::history_copier_test
