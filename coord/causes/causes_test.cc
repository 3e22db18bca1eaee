// Tests that the explanations name the right brokers and causes for the given facts.
#include <gtest/gtest.h>

#include "coord/causes/broker_causes.h"
#include "coord/causes/partition_causes.h"
#include "coord/causes/problem_text.h"
#include "coord/causes/stop_safety.h"

namespace quokka {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};
const TopicPartition kOrders{"orders", PartitionIndex(3)};

bool tells(const std::string& text, const std::string& words) { return text.contains(words); }

UnderReplicated facts_of(const MissingReplica& replica) {
  return {kOrders, kOne, 2, 1, false, WallTime{7}, {replica}};
}

PartitionView partition(int32_t index, BrokerId leader, std::vector<BrokerId> isr,
                        std::vector<BrokerId> replicas) {
  PartitionView made;
  made.index = PartitionIndex(index);
  made.leader = leader;
  made.isr = std::move(isr);
  made.replicas = std::move(replicas);
  return made;
}

// A view with these live brokers and one topic, "orders".
ClusterViewPtr view_of(const std::vector<BrokerId>& live,
                       const std::vector<PartitionView>& partitions) {
  ClusterUpdate update;
  update.controller = kOne;
  for (const BrokerId id : live) update.brokers.push_back({id, {}, {}});
  update.topics.push_back({"orders", {}, partitions});
  ViewChanges changes;
  return ClusterView().after(update, changes);
}

TEST(PartitionCauses, TellWhyAReplicaIsNotInSync) {
  const Problem gone = explain(facts_of({kThree, false}));
  EXPECT_EQ(gone.kind, "under-replicated");
  EXPECT_EQ(gone.subject, "orders-3");
  EXPECT_EQ(gone.since, WallTime{7});
  EXPECT_TRUE(tells(gone.cause, "Broker 3 is not registered in ZooKeeper")) << gone.cause;
  EXPECT_EQ(
      gone.advice,
      "Start broker 3. If it is lost for good, run `quokka decommission --broker 3 --execute`.");
  EXPECT_TRUE(tells(explain(facts_of({kThree, true, true})).cause,
                    "log directory with the replica on broker 3 has failed"));
  const Problem silent = explain(facts_of({kThree, true, false, Duration::seconds(31), 5}));
  EXPECT_TRUE(tells(silent.cause, "has not fetched from the leader, broker 1, for 31 s"))
      << silent.cause;
  const Problem slow = explain(facts_of({kThree, true, false, Duration::seconds(1), 5000}));
  EXPECT_TRUE(tells(slow.cause, "fetches but is 5000 records behind the leader, broker 1"))
      << slow.cause;
  EXPECT_TRUE(tells(explain(facts_of({kThree})).cause, "The leader, broker 1, has not reported"));
  EXPECT_EQ(explain(facts_of({kThree, true, false, Duration::seconds(1), 0})).cause,
            "Broker 3 fetches but is not in sync yet.");
}

TEST(PartitionCauses, ProducersThatAreRefusedAreAnError) {
  UnderReplicated facts = facts_of({kThree, false});
  EXPECT_EQ(explain(facts).severity, Severity::warning);
  facts.in_sync = 1;
  facts.min_insync_replicas = 2;
  const Problem refused = explain(facts);
  EXPECT_EQ(refused.kind, "under-min-isr");
  EXPECT_EQ(refused.severity, Severity::error);
  EXPECT_TRUE(tells(refused.cause, "in-sync replicas is 1, and min.insync.replicas is 2. Broker 3"))
      << refused.cause;
}

TEST(PartitionCauses, AReassignmentThatGoesOnIsNoTrouble) {
  UnderReplicated facts = facts_of({kThree, true, false, Duration::seconds(0), 10});
  facts.is_reassigning = true;
  EXPECT_EQ(explain(facts).severity, Severity::notice);
  facts.missing[0].silence = Duration::seconds(60);
  EXPECT_TRUE(tells(explain(facts).cause, "is copying")) << "a throttle makes it pause";
  EXPECT_EQ(explain(facts).severity, Severity::notice);
  facts.missing[0].is_registered = false;
  EXPECT_EQ(explain(facts).severity, Severity::warning) << "it does not go on without broker 3";
}

TEST(PartitionCauses, AnOfflinePartitionNeedsItsInSyncReplicas) {
  const PartitionView led_by_nobody = partition(3, kNoLeader, {kTwo}, {kTwo, kThree});
  const ClusterViewPtr view = view_of({kOne, kThree}, {led_by_nobody});
  const Problem problem = explain_offline(kOrders, led_by_nobody, *view, std::nullopt);
  EXPECT_EQ(problem.severity, Severity::error);
  EXPECT_TRUE(tells(problem.cause, "in-sync replicas are on broker 2, not registered"))
      << problem.cause;
  EXPECT_TRUE(tells(problem.cause, "broker 3 were not in sync")) << problem.cause;
  EXPECT_TRUE(tells(problem.advice, "Start broker 2.")) << problem.advice;
  EXPECT_TRUE(tells(problem.advice, "--election-type unclean --topic orders --partition 3"))
      << problem.advice;
}

TEST(PartitionCauses, AnEmptyIsrUnderKafkaNeedsAnotherController) {
  const PartitionView marked = partition(3, kNoLeader, {}, {kOne, kTwo});
  const Problem problem =
      explain_offline(kOrders, marked, *view_of({kOne, kTwo}, {marked}), std::nullopt);
  EXPECT_TRUE(tells(problem.advice, "takes the controller role")) << problem.advice;
}

TEST(PartitionCauses, ACrashedSoleLeaderNeedsOnlyItsReceivers) {
  PartitionView offline = partition(3, kNoLeader, {kOne}, {kOne, kTwo, kThree});
  offline.eligibility = {{}, {kTwo, kThree}, Offset(40)};
  offline.eligibility.receivers = {kThree};
  offline.logs = {{kOne, LeaderEpoch(1), Offset(50), LogIntegrity::unverified}};
  const Problem problem =
      explain_offline(kOrders, offline, *view_of({kOne}, {offline}), std::nullopt);
  EXPECT_TRUE(tells(problem.advice, "Start or repair broker 3.")) << problem.advice;
}

TEST(PartitionCauses, AKafkaLogThatCannotBeReadPointsToTheAcl) {
  PartitionView offline = partition(3, kNoLeader, {kOne}, {kOne, kTwo});
  offline.logs = {{kOne, LeaderEpoch(1), Offset(50), LogIntegrity::unverified},
                  {kTwo, LeaderEpoch(), Offset(), LogIntegrity::unknown}};
  const Problem problem =
      explain_offline(kOrders, offline, *view_of({kOne, kTwo}, {offline}), std::nullopt);
  EXPECT_TRUE(tells(problem.advice, "broker 2, grant the brokers' user Read")) << problem.advice;
  EXPECT_FALSE(tells(problem.cause, "expired")) << problem.cause;
}

TEST(PartitionCauses, APartitionWithoutLiveReplicasCanStartEmpty) {
  const PartitionView lost = partition(3, kNoLeader, {kTwo}, {kOne, kTwo, kThree});
  const Problem problem = explain_offline(kOrders, lost, *view_of({}, {lost}), std::nullopt);
  EXPECT_TRUE(tells(problem.advice, "move the partition to a live broker")) << problem.advice;
}

TEST(PartitionCauses, ATopicDeletionNamesTheBrokersThatItWaitsFor) {
  const Problem waits = explain(PendingDeletion{"old", WallTime{1}, {kTwo, kThree}, {kThree}});
  EXPECT_TRUE(tells(waits.cause, "waits for broker 3, not registered")) << waits.cause;
  EXPECT_TRUE(tells(waits.advice, "quokka decommission --broker 3")) << waits.advice;
  EXPECT_TRUE(tells(waits.cause, "has failed on broker 2")) << waits.cause;
  EXPECT_EQ(explain(PendingDeletion{"old", WallTime{1}, {}, {}}).severity, Severity::notice);
  const Problem blocked = explain(PendingDeletion{"old", WallTime{1}, {}, {}, "/note"});
  EXPECT_EQ(blocked.severity, Severity::warning);
  EXPECT_TRUE(tells(blocked.cause, "znode /note blocks")) << blocked.cause;
}

TEST(StopSafety, NamesWhatWouldBeMissed) {
  const ClusterViewPtr view =
      view_of({kOne, kTwo, kThree}, {partition(0, kOne, {kOne, kTwo, kThree}, {kOne, kTwo, kThree}),
                                     partition(1, kTwo, {kTwo, kOne}, {kOne, kTwo, kThree}),
                                     partition(2, kOne, {kOne}, {kOne}),
                                     partition(3, kTwo, {kTwo, kThree}, {kTwo, kThree})});
  const auto two = [](const std::string&) { return 2; };
  const std::vector<EndangeredPartition> expected{{{"orders", PartitionIndex(1)}, 1, 2, false},
                                                  {{"orders", PartitionIndex(2)}, 0, 1, true}};
  EXPECT_EQ(endangered_by_stop(*view, kOne, two), expected);
  const std::vector<EndangeredPartition> with_fewer{{{"orders", PartitionIndex(2)}, 0, 1, true}};
  EXPECT_EQ(endangered_by_stop(*view, kOne, [](const std::string&) { return 1; }), with_fewer);
}

TEST(StopSafety, ABrokerThatIsGoneDoesNotHelp) {
  const ClusterViewPtr view =
      view_of({kOne}, {partition(0, kOne, {kOne, kTwo}, {kOne, kTwo, kThree})});
  EXPECT_EQ(endangered_by_stop(*view, kOne, [](const std::string&) { return 1; }).size(), 1u);
}

TEST(Questions, AreQueriesOfAUrl) {
  Question question;
  question.topic = "orders";
  question.partition = PartitionIndex(3);
  EXPECT_EQ(query_of(question), "topic=orders&partition=3");
  EXPECT_EQ(parse_question("topic=orders&partition=3").value(), question);
  Question group;
  group.group = "a&b=c d";
  EXPECT_EQ(parse_question(query_of(group)).value(), group);
  EXPECT_TRUE(parse_question("").value().is_about_everything());
  for (const char* wrong : {"partition=3", "topic", "topic=", "topic=t&partition=-1",
                            "topic=t&partition=x", "broker=1", "topic=%g"})
    EXPECT_EQ(parse_question(wrong).code(), ErrorCode::INVALID_REQUEST) << wrong;
}

TEST(Problems, AreInOrderAndToldOnce) {
  const auto problem = [](const char* kind, Severity severity, const char* cause) {
    return Problem{kind, severity, "s", std::nullopt, cause, ""};
  };
  Problems problems{problem("a", Severity::notice, ""), problem("b", Severity::error, "first"),
                    problem("b", Severity::error, "second"),
                    problem("b", Severity::error, "first")};
  put_in_order(problems);
  ASSERT_EQ(problems.size(), 3u);
  EXPECT_EQ(problems[0].cause, "first");
  EXPECT_EQ(problems[1].cause, "second");
}

TEST(Problems, AreReadable) {
  const Problem problem{"clock",     Severity::warning, "group a\nb",
                        WallTime{0}, "It is late.",     "Wait."};
  EXPECT_EQ(text_of({problem}, WallTime{300'000}),
            "WARNING group a\\x0ab (clock) since 1970-01-01T00:00:00Z, 5 min\n  It is late.\n  "
            "What to do: Wait.\n");
  Problems alike;
  for (int i = 0; i < 12; ++i)
    alike.push_back({"behind", Severity::warning, "t-" + std::to_string(i),
                     WallTime{i == 5 ? 0 : 200'000}, "Broker 2 is down.", "Start it."});
  alike.push_back(
      {"behind", Severity::warning, "u-0", std::nullopt, "Broker 3 is down.", "Start it."});
  EXPECT_EQ(text_of(alike, WallTime{300'000}),
            "WARNING t-0, t-1, t-2, t-3, t-4, t-5, t-6, t-7, t-8, t-9 and 2 others (behind) since "
            "1970-01-01T00:00:00Z, 5 min\n"
            "  Broker 2 is down.\n  What to do: Start it.\n"
            "WARNING u-0 (behind)\n  Broker 3 is down.\n  What to do: Start it.\n");
  EXPECT_EQ(brokers_text({kOne, kTwo, kThree}), "brokers 1, 2 and 3");
  EXPECT_EQ(list_text({"a", "b", "c"}, 2), "a, b and 1 other");
  EXPECT_EQ(duration_text(Duration::seconds(3 * 86400)), "3 days");
}

TEST(Problems, ManyOfflinePartitionsDoNotHideTheOtherProblems) {
  Problems problems;
  for (int i = 0; i < 200; ++i) {
    const std::string name = "t-" + std::to_string(i);
    problems.push_back({"offline", Severity::error, name, {}, "No leader.", "Elect " + name});
  }
  problems.push_back({"clock", Severity::warning, "broker 1", {}, "It is late.", "Wait."});
  const std::string text = text_of(problems, WallTime{0});
  EXPECT_EQ(std::ranges::count(text, '\n'), 3 * 12);
  EXPECT_NE(text.find("t-19 and 180 others (offline)"), std::string::npos) << text;
}

TEST(Problems, AListThatMayHaveBeenCutOffSaysSo) {
  Problems problems(999, {"behind", Severity::warning, "t-0", std::nullopt, "It is down.", ""});
  EXPECT_EQ(text_of(problems, WallTime{0}).find("incomplete"), std::string::npos);
  problems.push_back(problems.front());
  EXPECT_NE(text_of(problems, WallTime{0}).find("The list may be incomplete"), std::string::npos);
}

TEST(BrokerCauses, ALogDirectoryIsReportedWhenItFailedOrIsNearlyFull) {
  EXPECT_EQ(explain(LogDirectoryFacts{kOne, "/a", true, -1, -1}).value().kind, "disk-failed");
  EXPECT_EQ(explain(LogDirectoryFacts{kOne, "/a", false, 100 << 20, 9 << 20}).value().cause,
            "Log directory /a of broker 1 has 9 MiB left of 100 MiB.");
  EXPECT_FALSE(explain(LogDirectoryFacts{kOne, "/a", false, 100 << 20, 11 << 20}));
  EXPECT_FALSE(explain(LogDirectoryFacts{kOne, "/a", false, -1, -1})) << "the sizes are unknown";
}

}  // namespace
}  // namespace quokka
