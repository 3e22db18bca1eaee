// Tests that harmed partitions are grouped under the fault that an operator has to repair.
#include "coord/causes/incidents.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/causes/broker_causes.h"

namespace quokka {
namespace {

// Brokers 1 to 3 are live, and broker 1 is the controller. The topic "payments" has
// min.insync.replicas=2.
class IncidentsTest : public ::testing::Test {
 protected:
  using Ids = std::vector<int32_t>;

  static std::vector<BrokerId> brokers(const Ids& ids) { return {ids.begin(), ids.end()}; }

  PartitionView& add(const std::string& topic, int32_t leader, const Ids& isr,
                     const Ids& replicas) {
    std::vector<PartitionView>& partitions = topics_[topic];
    PartitionView& made = partitions.emplace_back();
    made.index = PartitionIndex(static_cast<int32_t>(partitions.size()) - 1);
    made.leader = BrokerId(leader);
    made.isr = brokers(isr);
    made.replicas = brokers(replicas);
    return made;
  }
  void report_silence(int32_t broker) {
    problems_.push_back(explain_silence(BrokerId(broker), Duration::seconds(1), Error{}));
  }

  std::vector<Incident> incidents() {
    ClusterUpdate update;
    update.controller = BrokerId(1);
    for (const BrokerId id : brokers(live_)) update.brokers.push_back({id, {}, {}});
    for (BrokerView& broker : update.brokers) broker.has_heartbeats = have_heartbeats_;
    for (const auto& [topic, partitions] : topics_)
      update.topics.push_back({topic, {}, partitions});
    ViewChanges changes;
    put_in_order(problems_);
    return find_incidents(
        *ClusterView().after(update, changes), problems_,
        [](const std::string& topic) { return topic == "payments" ? 2 : 1; }, accused_);
  }
  // Returns one line for each incident, such as "error: Broker 3 is down; offline: clicks 1/2".
  std::string outline() {
    std::string text;
    for (const Incident& incident : incidents()) {
      text += std::string(name(incident.severity)) + ": " + incident.title;
      for (const Consequence& consequence : incident.consequences) {
        text += "; " + consequence.kind + ":";
        for (const AffectedTopic& each : consequence.topics)
          text += " " + each.topic + " " + std::to_string(each.affected) + "/" +
                  std::to_string(each.partitions);
      }
      text += "\n";
    }
    return text;
  }

  Ids live_{1, 2, 3};
  std::map<std::string, std::vector<PartitionView>> topics_;
  Problems problems_;
  AccusedBrokers accused_;
  bool have_heartbeats_ = false;
};

TEST_F(IncidentsTest, AHealthyClusterHasNone) {
  add("clicks", 1, {1, 2}, {1, 2});
  add("payments", 3, {3}, {3});
  EXPECT_EQ(outline(), "") << "min.insync.replicas is capped at the replication factor";
}

TEST_F(IncidentsTest, ABrokerThatIsDownIsOneIncidentWithAllConsequences) {
  live_ = {1, 2};
  add("scratch", -1, {3}, {3});
  add("scratch", 1, {1}, {1});
  add("payments", 1, {1}, {3, 1});
  add("__consumer_offsets", 1, {1, 2}, {1, 2, 3});
  add("clicks", 1, {1, 2}, {1, 2, 3});
  add("clicks", 1, {1, 2}, {1, 2});
  add("views", 2, {2}, {2, 3});
  problems_ = {{"offline", Severity::error, "scratch-0", WallTime{9}, "", ""},
               {"under-replicated", Severity::warning, "views-0", WallTime{7}, "", ""}};
  EXPECT_EQ(outline(),
            "error: Broker 3 is down; offline: scratch 1/2; under-min-isr: payments 1/1; "
            "under-replicated: views 1/1 clicks 1/2 __consumer_offsets 1/1\n");
  const Incident down = incidents().at(0);
  EXPECT_EQ(down.since, WallTime{7});
  EXPECT_TRUE(down.advice.starts_with("Start broker 3. If it is lost for good")) << down.advice;
  EXPECT_EQ(down.consequences.at(0).text,
            "1 partition has no leader and cannot be read or written");
  EXPECT_THAT(down.consequences.at(2).text, ::testing::StartsWith("3 partitions are under-"));
}

TEST_F(IncidentsTest, BrokersThatAreDownShareAnIncident) {
  live_ = {1};
  add("clicks", 1, {1}, {1, 2, 3});
  EXPECT_EQ(outline(), "warning: Brokers 2 and 3 are down; under-replicated: clicks 1/1\n");
  add("clicks", 1, {1}, {1, 4, 5, 6, 7});
  EXPECT_EQ(incidents().at(0).title, "6 brokers are down");
}

TEST_F(IncidentsTest, ABrokerThatHasJustCrashedIsAnErrorAlthoughItIsRegistered) {
  add("clicks", 1, {1, 2}, {1, 2});
  add("clicks", 2, {1, 2}, {2, 1});
  add("clicks", 2, {2, 3}, {2, 3});
  report_silence(1);
  EXPECT_EQ(outline(),
            "error: Broker 1 does not respond; leader-silent: clicks 1/3; "
            "follower-silent: clicks 1/3\n");
  EXPECT_THAT(incidents().at(0).cause, ::testing::HasSubstr("Broker 1 is the controller"));
}

TEST_F(IncidentsTest, ASuspectIsOneIncidentWithItsEvidence) {
  accused_.suspects[BrokerId(3)] = {BrokerEpoch(7), "does not respond to brokers 1 and 2"};
  report_silence(3);
  add("clicks", 1, {1, 2}, {3, 1, 2});
  EXPECT_EQ(outline(),
            "warning: Broker 3 is suspected to have failed; under-replicated: clicks 1/1\n");
  EXPECT_THAT(incidents().at(0).cause, ::testing::HasSubstr("does not respond to brokers 1 and 2"));
  add("payments", 1, {1, 3}, {1, 3});
  EXPECT_EQ(outline(),
            "error: Broker 3 is suspected to have failed; follower-silent: payments 1/1; "
            "under-replicated: clicks 1/1\n");
  problems_ = {{"broker-suspected", Severity::warning, "broker 3", WallTime{7}, "Evidence.", ""}};
  EXPECT_EQ(incidents().at(0).cause, "Evidence.");
  EXPECT_EQ(incidents().at(0).since, WallTime{7});
}

TEST_F(IncidentsTest, AHungDiskIsBlamedOnlyForItsReplicas) {
  accused_.suspects[BrokerId(3)] = {BrokerEpoch(7), "reports that writes hang", false,
                                    std::set{TopicPartition{"clicks", PartitionIndex(0)}}};
  add("clicks", 3, {3}, {3});
  add("clicks", 3, {3}, {3});
  EXPECT_EQ(outline(), "error: Broker 3 has a disk that hangs; leader-silent: clicks 1/2\n");
}

TEST_F(IncidentsTest, ABrokerIdIsNotMistakenForALongerOne) {
  live_ = {1, 12};
  report_silence(12);
  EXPECT_EQ(outline(), "warning: Broker 12 does not respond\n");
}

TEST_F(IncidentsTest, AControlledShutdownIsNotReportedAsAFailedDisk) {
  add("clicks", 1, {1}, {1, 2, 3}).offline_replicas = brokers({2, 3});
  EXPECT_EQ(outline(), "error: Brokers 2 and 3 have failed disks; under-replicated: clicks 1/1\n")
      << "Kafka brokers do not report their disks";
  have_heartbeats_ = true;
  EXPECT_EQ(outline(), "");
  problems_.push_back(explain(LogDirectoryFacts{BrokerId(2), "/data/b", true}).value());
  EXPECT_EQ(outline(), "error: Broker 2 has a failed disk; under-replicated: clicks 1/1\n");
  add("single", -1, {3}, {3}).offline_replicas = brokers({3});
  EXPECT_THAT(outline(), ::testing::HasSubstr("Broker 3 has offline replicas; offline: single"));
}

TEST_F(IncidentsTest, AFailedDiskIsNamedWithItsDirectory) {
  add("clicks", -1, {2}, {2}).offline_replicas = brokers({2});
  add("clicks", 1, {1}, {1, 2}).offline_replicas = brokers({2});
  problems_.push_back(explain(LogDirectoryFacts{BrokerId(2), "/data/b", true}).value());
  EXPECT_EQ(outline(),
            "error: Broker 2 has a failed disk; offline: clicks 1/2; "
            "under-replicated: clicks 1/2\n");
  EXPECT_THAT(incidents().at(0).cause, ::testing::HasSubstr("/data/b"));
  topics_.clear();
  EXPECT_EQ(outline(), "error: Broker 2 has a failed disk\n");
}

TEST_F(IncidentsTest, IndependentFaultsAreSeparateAndTheWorstComesFirst) {
  live_ = {1, 2};
  add("clicks", 1, {1}, {1, 3});
  add("payments", 1, {1}, {1, 2});
  add("views", -1, {2}, {2});
  problems_ = {{"under-min-isr", Severity::error, "payments-0", {}, "It is slow.", "Wait."}};
  EXPECT_EQ(outline(),
            "error: Partitions wait for a leader election; offline: views 1/1\n"
            "error: Broker 2 is out of sync; under-min-isr: payments 1/1\n"
            "warning: Broker 3 is down; under-replicated: clicks 1/1\n");
  EXPECT_EQ(incidents().at(1).cause, "For example, payments-0: It is slow.");
}

TEST_F(IncidentsTest, AReassignmentIsOnlyANotice) {
  add("clicks", 1, {1}, {1, 2});
  add("clicks", 1, {1}, {1, 2});
  add("views", 1, {1}, {1, 3});
  // The problem of clicks-1 was cut from the report.
  problems_ = {{"reassigning", Severity::notice, "clicks-0", {}, "", ""},
               {"under-replicated", Severity::warning, "views-0", {}, "", ""}};
  EXPECT_EQ(outline(),
            "warning: Broker 3 is out of sync; under-replicated: views 1/1\n"
            "notice: Partitions are being reassigned; copying: clicks 2/2\n");
  problems_.clear();
  EXPECT_EQ(outline(), "") << "the reassignments began after the leaders had reported";
}

TEST_F(IncidentsTest, ZookeeperAndTheControllerComeFirst) {
  live_ = {2, 3};
  add("clicks", -1, {1}, {1});
  problems_ = {explain_lost_zookeeper(BrokerId(2))};
  EXPECT_EQ(outline(),
            "error: Broker 2 cannot reach ZooKeeper\nerror: The cluster has no controller\n"
            "error: Broker 1 is down; offline: clicks 1/1\n");
  problems_.push_back(explain_lost_zookeeper(BrokerId(3)));
  EXPECT_EQ(incidents().at(0).title, "ZooKeeper is unreachable");
}

TEST_F(IncidentsTest, TheListOfTopicsIsLimitedButTheCountsAreComplete) {
  live_ = {1, 2};
  for (int i = 0; i < 1200; ++i) add("topic-" + std::to_string(i), 1, {1}, {1, 3});
  const Consequence found = incidents().at(0).consequences.at(0);
  EXPECT_EQ(found.topics.size(), Consequence::kTopicsMax);
  EXPECT_EQ(found.topics_total, 1200u);
  EXPECT_THAT(found.text, ::testing::StartsWith("1200 partitions"));
}

}  // namespace
}  // namespace quokka
