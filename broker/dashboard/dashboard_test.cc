#include "broker/dashboard/dashboard.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "broker/dashboard/assets.h"
#include "coord/causes/cluster_summary.h"
#include "coord/znodes/config.h"

namespace quokka {
namespace {

namespace json = boost::json;

std::vector<BrokerId> ids(std::initializer_list<int32_t> numbers) {
  std::vector<BrokerId> made;
  for (const int32_t each : numbers) made.emplace_back(each);
  return made;
}

PartitionView partition(int32_t index, int32_t leader, std::vector<BrokerId> isr) {
  PartitionView made;
  made.index = PartitionIndex(index);
  made.leader = BrokerId(leader);
  made.replicas = ids({1, 2});
  made.isr = std::move(isr);
  return made;
}

TopicView topic(const std::string& name, std::vector<PartitionView> partitions) {
  return {name, {}, std::move(partitions)};
}

// Brokers 1 and 3 live, broker 2 has replicas and is down.
class ClusterSummaryTest : public ::testing::Test {
 protected:
  ClusterSummaryTest() {
    view_.apply(
        {BrokerId(1),
         ControllerEpoch(1),
         {{BrokerId(1), {}, std::nullopt}, {BrokerId(3), {}, std::nullopt}},
         {topic("__consumer_offsets", {partition(0, 1, ids({1, 2}))}),
          topic("b", {partition(0, 1, ids({1, 2}))}), topic("behind", {partition(0, 1, ids({1}))}),
          topic("A", {partition(0, 1, ids({1, 2}))}),
          topic("lost", {partition(0, 1, ids({1})), partition(1, 2, ids({2})),
                         partition(2, -1, ids({2}))})}});
  }

  ViewHolder view_;
  std::string strict_topic_;  // the only topic with min.insync.replicas=2
  const MinInsyncReplicasOf min_insync_replicas_ = [this](const std::string& topic_name) {
    return topic_name == strict_topic_ ? 2 : 1;
  };
};

TEST_F(ClusterSummaryTest, SortsOfflineTopicsFirstAndInternalTopicsLast) {
  const ClusterSummary summary(view_.get(), min_insync_replicas_);
  std::string order;
  for (const TopicSummary& each : summary.topics) order += each.topic->name + " ";
  EXPECT_EQ(order, "lost behind A b __consumer_offsets ");
  EXPECT_EQ(summary.leaderless, 2u) << "a leader that is down leads nobody";
  EXPECT_EQ(summary.under_replicated, 2u);
  ASSERT_EQ(summary.find("LOST").size(), 1u);
  EXPECT_EQ(summary.find("").size(), 5u);
  EXPECT_TRUE(summary.find("c*").empty());
}

TEST_F(ClusterSummaryTest, CountsLeadersAndReplicasOfEachBroker) {
  const ClusterSummary summary(view_.get(), min_insync_replicas_);
  ASSERT_EQ(summary.brokers.size(), 3u);
  const BrokerSummary &first = summary.brokers.at(BrokerId(1)),
                      &down = summary.brokers.at(BrokerId(2)),
                      &idle = summary.brokers.at(BrokerId(3));
  EXPECT_TRUE(first.live != nullptr && idle.live != nullptr && down.live == nullptr);
  EXPECT_EQ(first.leaders, 5u);
  EXPECT_EQ(first.out_of_sync, 2u) << "of the partitions that are lost";
  EXPECT_EQ(down.leaders, 0u);
  EXPECT_EQ(down.replicas, 7u);
  EXPECT_EQ(down.out_of_sync, 7u);
  EXPECT_EQ(idle.replicas, 0u);
}

class DashboardPagesTest : public ClusterSummaryTest {
 protected:
  DashboardPagesTest() { dashboard_.add_to(pages_); }

  AdminAnswer ask(const std::string& path, const std::string& query = "") {
    AdminAnswer answer = pages_.at(path)(query);
    return answer.late ? answer.late->take().value() : answer;
  }
  json::value json_of(const std::string& path, const std::string& query = "") {
    return json::parse(ask(path, query).body);
  }
  std::string topics(const std::string& query = "") {
    std::string names;
    const json::value answer = json_of("/api/topics", query);
    for (const json::value& each : answer.at("topics").as_array())
      names.append(each.at("topic").as_string()).append(" ");
    return names;
  }

  std::vector<BrokerFigures> figures_;
  WallTime asked_after_;
  LastEndpoints last_endpoints_;
  Dashboard dashboard_{
      {BrokerId(1), "cluster", view_, nullptr,
       [this](WallTime after, Function<void(const std::vector<BrokerFigures>&)> done) {
         asked_after_ = after;
         done(figures_);
       },
       [] { return WallTime{77}; }, min_insync_replicas_, last_endpoints_}};
  std::map<std::string, AdminEndpoint::Page> pages_;
};

TEST_F(DashboardPagesTest, BusyTopicsComeBeforeIdleOnes) {
  EXPECT_EQ(topics(), "lost behind A b __consumer_offsets ");
  figures_ = {{BrokerId(1),
               R"({"columns":["at_ms"],"samples":[[5]]})",
               {{"b", 2, 20}, {"__consumer_offsets", 9, 9}}},
              {BrokerId(3), "{}", {{"b", 1, 10}, {"gone", 1, 1}}},
              {BrokerId(4), "no JSON", {}}};
  EXPECT_EQ(json::serialize(json_of("/api/history", "after=5")),
            R"({"interval_ms":10000,"brokers":[{"columns":["at_ms"],"samples":[[5]],)"
            R"("broker":1,"is_responding":true},{"broker":3,"is_responding":true}],)"
            R"("missing_brokers":[2]})");
  EXPECT_EQ(asked_after_.ms, 5);
  EXPECT_EQ(topics(), "lost behind b A __consumer_offsets ");
  EXPECT_EQ(json_of("/api/topics", "search=b").at("topics").at(1).at("records_per_second"), 3.0)
      << "of both brokers";
}

TEST_F(DashboardPagesTest, TopicRatesNeedNoHistoryRequestAndAreMarkedIfABrokerIsSilent) {
  figures_ = {{BrokerId(1), "{}", {{"b", 2, 20}}}, {BrokerId(3), "{}", {}}};
  EXPECT_EQ(topics(), "lost behind b A __consumer_offsets ");
  EXPECT_EQ(json_of("/api/topics").at("rates_are_incomplete"), false);
  figures_[1].is_responding = false;
  EXPECT_EQ(json_of("/api/history").at("brokers").at(1).at("is_responding"), false);
  EXPECT_EQ(json_of("/api/topics").at("rates_are_incomplete"), true);
}

TEST_F(DashboardPagesTest, AnswersAreLimitedAndSayHowMuchThereIs) {
  const json::value some = json_of("/api/topics", "limit=2");
  EXPECT_EQ(some.at("topics").as_array().size(), 2u);
  EXPECT_EQ(some.at("found"), 5);
  EXPECT_EQ(topics("search=%42"), "behind b ") << "in any case";
  std::vector<PartitionView> many;
  for (int32_t i = 0; i < 1200; ++i) many.push_back(partition(i, i == 1100 ? -1 : 1, ids({1, 2})));
  view_.apply({BrokerId(1), ControllerEpoch(1), view_.get()->brokers(), {topic("wide", many)}});
  const json::value wide = json_of("/api/topics", "topic=wide&limit=5000");
  EXPECT_EQ(wide.at("partitions").as_array().size(), 1000u);
  EXPECT_EQ(wide.at("total"), 1200);
  EXPECT_EQ(wide.at("partitions").at(0).at("partition"), 1100) << "those in trouble come first";
  EXPECT_TRUE(wide.at("partitions").at(0).at("leader").is_null());
  EXPECT_EQ(ask("/api/topics", "topic=%3Cb%3E").status, 404);
}

TEST_F(DashboardPagesTest, TopicsThatRejectWritesComeBeforeUnderReplicatedOnes) {
  view_.apply({BrokerId(1),
               ControllerEpoch(1),
               view_.get()->brokers(),
               {topic("payments", {partition(0, 1, ids({1}))})}});
  EXPECT_EQ(topics(), "lost behind payments A b __consumer_offsets ");
  strict_topic_ = "payments";
  EXPECT_EQ(topics(), "lost payments behind A b __consumer_offsets ");
  EXPECT_EQ(json_of("/api/topics").at("topics").at(1).at("under_min_isr"), 1);
  EXPECT_EQ(json_of("/api/cluster").at("under_min_isr"), 1);
}

TEST_F(DashboardPagesTest, TellsOfBrokersThatAreDown) {
  const json::value cluster = json_of("/api/cluster");
  EXPECT_EQ(cluster.at("leaderless"), 2);
  ASSERT_EQ(cluster.at("brokers").as_array().size(), 3u);
  EXPECT_EQ(cluster.at("brokers").at(1).at("is_live"), false);
}

TEST(DashboardAssets, AreWhatThePageLoads) {
  const std::span<const Asset> assets = dashboard_assets();
  const std::string_view page = assets[0].content;
  EXPECT_TRUE(page.starts_with("<!doctype html>") && page.ends_with("</html>\n"));
  for (const Asset& asset : assets.subspan(1)) {
    const std::string name(asset.path.substr(asset.path.rfind('/') + 1));
    const bool is_loaded = std::ranges::any_of(
        assets, [&](const Asset& by) { return by.content.contains("/" + name); });
    EXPECT_TRUE(is_loaded) << "nothing loads " << name;
    EXPECT_TRUE(asset.content.ends_with('\n')) << name;
  }
}

}  // namespace
}  // namespace quokka
