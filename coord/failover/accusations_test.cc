#include "coord/failover/accusations.h"

#include <gtest/gtest.h>

namespace quokka::accusations_test {
namespace {

using Outcome = Accusation::Outcome;

Incarnation broker(int32_t id) { return {BrokerId(id), BrokerEpoch(int64_t{id} * 10)}; }

BrokerViews cluster_of(int32_t count) {
  BrokerViews brokers;
  for (int32_t id = 1; id <= count; ++id)
    brokers.push_back({BrokerId(id), {}, std::nullopt, broker(id).epoch, true});
  return brokers;
}

DatedReport report(int32_t subject, int32_t witness, Evidence evidence = Evidence::silence) {
  return {{broker(subject), broker(witness), evidence}, MonoTime{witness}};
}

TEST(AccusationsTest, W1OneWitnessIsNotEnough) {
  const Accusations found = judge({report(2, 1), report(2, 1, Evidence::refused), report(3, 1)},
                                  cluster_of(9), broker(1));
  EXPECT_EQ(found.at(BrokerId(2)).outcome, Outcome::too_few_witnesses);
  EXPECT_TRUE(suspects_of(found).empty());
}

TEST(AccusationsTest, TwoWitnessesMakeASuspect) {
  const Accusations found =
      judge({report(2, 3), report(2, 1, Evidence::refused)}, cluster_of(3), broker(1));
  EXPECT_EQ(suspects_of(found).at(BrokerId(2)),
            (Suspect{.epoch = BrokerEpoch(20),
                     .cause = "refuses connections from broker 1 and does not respond to broker 3",
                     .awaits_ping = true}));
  EXPECT_EQ(found.at(BrokerId(2)).since, MonoTime{1});
}

TEST(AccusationsTest, MoreThanAThirdOfTheBrokersAreNotSuspected) {
  const std::vector<DatedReport> reports{report(2, 1), report(2, 4), report(3, 1), report(3, 4),
                                         report(5, 5, Evidence::disk)};
  EXPECT_EQ(suspects_of(judge(reports, cluster_of(6), broker(1))).size(), 3u);
  const Accusations found = judge(reports, cluster_of(5), broker(1));
  EXPECT_EQ(found.at(BrokerId(2)).outcome, Outcome::too_many_suspects);
  EXPECT_TRUE(suspects_of(found).empty());
}

TEST(AccusationsTest, RefusalsAndUnreadPingsHaveNoLimit) {
  const std::vector<DatedReport> reports{report(2, 1, Evidence::refused),
                                         report(2, 5, Evidence::refused),
                                         report(3, 1, Evidence::absent),
                                         report(4, 1),
                                         report(4, 5),
                                         report(5, 1, Evidence::stranded)};
  EXPECT_EQ(suspects_of(judge(reports, cluster_of(5), broker(1))).size(), 1u);
  EXPECT_EQ(
      suspects_of(judge(reports, cluster_of(5), broker(1), MonoTime{1} + kRefusalGrace)).size(),
      3u);
  EXPECT_TRUE(cuts_in(reports, cluster_of(5), broker(1)).empty());
}

TEST(AccusationsTest, ABrokerBehindACutIsSuspectedOnlyIfNoWitnessReachesIt) {
  std::vector<DatedReport> reports{report(4, 1, Evidence::cut), report(4, 2)};
  EXPECT_TRUE(judge(reports, cluster_of(4), broker(1)).empty());
  EXPECT_EQ(cuts_in(reports, cluster_of(4), broker(1)),
            (Cuts{{BrokerId(1), BrokerId(4)}, {BrokerId(2), BrokerId(4)}}));
  reports.push_back(report(4, 3));
  EXPECT_TRUE(suspects_of(judge(reports, cluster_of(4), broker(1))).at(BrokerId(4)).is_alive);
}

TEST(AccusationsTest, HungDisksDoNotCountTowardsThatLimit) {
  const std::vector<DatedReport> reports{report(1, 1, Evidence::disk), report(2, 1), report(2, 3),
                                         report(3, 3, Evidence::disk)};
  EXPECT_EQ(suspects_of(judge(reports, cluster_of(3), broker(1))).size(), 3u);
}

TEST(AccusationsTest, TheLastBrokerThatRunsKeepsTheWorkOfItsHungDisk) {
  const Accusations found =
      judge({report(1, 1, Evidence::disk), report(2, 1), report(3, 1)}, cluster_of(3), broker(1));
  EXPECT_EQ(found.at(BrokerId(1)).outcome, Outcome::too_many_suspects);
}

TEST(AccusationsTest, ReportsOfEarlierRegistrationsAreVoid) {
  for (const size_t restarted : {1u, 2u}) {
    BrokerViews brokers = cluster_of(3);
    brokers[restarted].registration = BrokerEpoch(99);
    EXPECT_TRUE(suspects_of(judge({report(2, 1), report(2, 3)}, brokers, broker(1))).empty());
  }
}

TEST(AccusationsTest, ABrokerWithoutHeartbeatsIsNeverSuspected) {
  BrokerViews brokers = cluster_of(4);
  brokers[1].has_heartbeats = false;
  EXPECT_TRUE(judge({report(2, 1), report(2, 3)}, brokers, broker(1)).empty());
}

TEST(AccusationsTest, ABrokerWithoutMetadataLearnsThatItIsSuspected) {
  EXPECT_TRUE(
      suspects_of(judge({report(2, 1), report(2, 3)}, {}, broker(2))).contains(BrokerId(2)));
}

TEST(AccusationsTest, ADiskReportCoversOnlyItsReplicasUnlessTheBrokerIsUnreachable) {
  const TopicPartition hung{"t", PartitionIndex(1)}, other{"t", PartitionIndex(0)};
  DatedReport disk = report(2, 2, Evidence::disk);
  disk.report.disks = {{"/data"}, std::set{hung}};
  const Suspect suspect =
      suspects_of(judge({disk, report(2, 1)}, cluster_of(3), broker(1))).at(BrokerId(2));
  EXPECT_EQ(suspect.cause, "reports that writes hang in log directory /data");
  EXPECT_TRUE(suspect.covers(hung) && !suspect.covers(other) && !suspect.is_unreachable);
  EXPECT_TRUE(suspects_of(judge({disk, report(2, 1), report(2, 3)}, cluster_of(3), broker(1)))
                  .at(BrokerId(2))
                  .covers(other));
}

TEST(FailureReportTest, NamesAndDataAreReadAsWritten) {
  const FailureReport written{broker(2), broker(3), Evidence::refused, Duration::millis(52)};
  EXPECT_EQ(znodes::failure_report_name(written), "2-20-3-30-refused-52");
  EXPECT_EQ(znodes::parse_failure_report_name("2-20-3-30-refused-52"), written);
  for (const char* name : {"", "2-20-3-30-refused", "2-20-3-30-refused-1-1", "2-20-3-30-slow-1",
                           "2-20-2-20-silence-1", "2-20-3-30-disk-1", "x-20-3-30-silence-1"})
    EXPECT_FALSE(znodes::parse_failure_report_name(name)) << name;

  HungDisks disks{{"/a \"b\""}, std::set<TopicPartition>{{"t", PartitionIndex(0)}}};
  EXPECT_EQ(*znodes::parse_hung_disks("/p", znodes::encode(disks)), disks);
  for (int32_t i = 0; i < 3000; ++i)
    disks.partitions->insert({std::string(200, 't') + std::to_string(i), PartitionIndex(0)});
  EXPECT_EQ(*znodes::parse_hung_disks("/p", znodes::encode(disks)), HungDisks{disks.directories});
}

}  // namespace
}  // namespace quokka::accusations_test
