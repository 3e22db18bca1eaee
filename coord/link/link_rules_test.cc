// Tests the rules by which a link selects topics, configs, ACLs and offsets, and is promoted.
#include <gtest/gtest.h>

#include "coord/link/command_rules.h"
#include "coord/link/copy_rules.h"
#include "coord/link/link_edits.h"
#include "coord/link/link_report.h"
#include "coord/link/mirror_lag.h"
#include "coord/link/promotion_proof.h"
#include "coord/link/setup_plan.h"
#include "coord/link/topic_selection.h"

namespace quokka::links::link_rules_test {
namespace {

using Names = std::vector<std::string>;
const TopicPartition kOrders0{"orders", PartitionIndex(0)};

Link link_of_orders(MirrorState state = MirrorState::mirroring) {
  Link link{.name = "east", .options = {.source_servers = "h:1", .topics = {"orders.*"}}};
  link.mirrors["orders"] = {.id = {1, 1},
                            .topic_id = {2, 2},
                            .source_topic = "orders",
                            .source_topic_id = {3, 3},
                            .state = state,
                            .partition_count = 1};
  return link;
}

SourceCluster source_with(const Names& topics) {
  SourceCluster source;
  for (const std::string& topic : topics)
    source.topics[topic] = {.id = {3, 3}, .leaders = {{BrokerId(1), LeaderEpoch(0)}}};
  return source;
}

ClusterViewPtr view_with(const std::string& topic, TopicId id) {
  PartitionView partition;
  partition.index = PartitionIndex(0);
  partition.leader = BrokerId(1);
  ClusterUpdate update;
  update.topics = {{topic, id, std::vector{partition}}};
  ViewChanges changes;
  return ClusterView().after(update, changes);
}

LinkProgress progress_of(PartitionProgress partition, int32_t attempt = 0, int64_t revision = 0) {
  partition.leader_epoch = 0;
  LinkProgress progress;
  progress.add(BrokerId(1), {revision, {{{1, 1}, attempt, {std::move(partition)}}}});
  return progress;
}

const MonoTime kNow = MonoTime() + Duration::seconds(1000);

LinkFacts facts_with(PartitionPhase phase, int64_t end = 9, int64_t proof_age_ms = 500) {
  return {
      .progress = progress_of(
          {.phase = phase, .high_watermark = end, .lag_records = 0, .proof_age_ms = proof_age_ms}),
      .polled_at = kNow,
      .listed_at = kNow,
      .source_partitions = {{"orders", 1}}};
}

template <class T>
std::string message_of(const Result<T>& result) {
  return result ? "" : result.error().message;
}
#define EXPECT_SAYS(text, words) EXPECT_NE((text).find(words), std::string::npos) << (text)

TEST(TopicSelection, LeavesOutInternalExcludedAndEchoedTopicsAndNamesClashes) {
  const Link link{.options = {.topics = {".*"}, .excluded_topics = {"tmp.*"}, .prefix = "east."}};
  const SourceCluster source = source_with(
      {"a", "__b", "__amazon_msk_canary", "__consumer_offsets", "tmp1", "west.c", "taken"});
  const auto found = find_new_mirrors(link, source, {"west.c"}, *view_with("east_taken", {}), {});
  ASSERT_EQ(found->mirrors.size(), 2U);
  EXPECT_EQ(found->mirrors.at("east.a").source_topic, "a");
  ASSERT_EQ(found->missing.size(), 1U);
  EXPECT_SAYS(found->missing.at("taken"), "east_taken");
}

TEST(TopicSelection, ANameSelectsOnlyItsMirror) {
  Link link;
  link.mirrors["a.b"] = link.mirrors["a-b"] = {};
  EXPECT_EQ(*select_mirrors(link, {"a.b"}), Names{"a.b"});
  EXPECT_EQ(*select_mirrors(link, {"a.*"}), (Names{"a-b", "a.b"}));
  EXPECT_SAYS(message_of(select_mirrors(link, {"a.b", "c"})), "'c' matches no topic");
}

TEST(SourceCluster, AnotherTopicIdIsAnotherTopicUnlessOneIsUnknown) {
  Mirror mirror = link_of_orders().mirrors["orders"];
  SourceCluster source = source_with({"orders"});
  source.topics["orders"].id = {4, 4};
  EXPECT_EQ(find_source_topic(source, mirror).code(), kSourceTopicGone);
  mirror.source_topic_id = {};
  EXPECT_TRUE(find_source_topic(source, mirror).ok());
}

TEST(CopyRules, RetentionIsCopiedEvenIfItIsTheDefaultAndLocalConfigsStay) {
  const SourceConfigs source{{"retention.ms", {"604800000", true}},
                             {"segment.ms", {"5", true}},
                             {"segment.bytes", {"4096", false}},
                             {"min.insync.replicas", {"3", false}}};
  const Properties local{{"segment.ms", "9"}, {"flush.ms", "1"}, {"retention.ms", "-1"}};
  EXPECT_EQ(
      with_source_configs(local, source, false),
      (Properties{{"flush.ms", "1"}, {"retention.ms", "604800000"}, {"segment.bytes", "4096"}}));
  EXPECT_EQ(with_source_configs(local, source, true).at("retention.ms"), "-1");
}

TEST(CopyRules, AWildcardAclOpensOnlyTheMirrors) {
  const AccessRule write{"User:a", "*", Operation::write, Permission::allow};
  const auto on = [&](ResourceType type, PatternKind kind, const char* resource) {
    return LinkedAcl{{type, kind, resource}, write};
  };
  const std::vector source{on(ResourceType::topic, PatternKind::literal, "*"),
                           on(ResourceType::topic, PatternKind::prefixed, "pay"),
                           on(ResourceType::cluster, PatternKind::literal, "kafka-cluster")};
  Link link = link_of_orders();
  EXPECT_EQ(*acls_to_copy(link, source),
            std::set{on(ResourceType::topic, PatternKind::literal, "orders")});
  link.mirrors["orders"].state = MirrorState::promoted;
  EXPECT_TRUE(acls_to_copy(link, source)->empty());
  link.options = {.topics = {".*"}, .prefix = "east."};
  EXPECT_EQ(*acls_to_copy(link, source),
            (std::set{on(ResourceType::topic, PatternKind::prefixed, "east."),
                      on(ResourceType::topic, PatternKind::prefixed, "east.pay")}));
}

TEST(CopyRules, ATopicThatWasHereGetsNoOverrideThatRepeatsADefault) {
  const SourceConfigs source{
      {"retention.ms", {"7"}}, {"retention.bytes", {"8"}}, {"segment.ms", {"9"}}};
  const Properties defaults{{"retention.ms", "7"}, {"retention.bytes", "-1"}, {"segment.ms", "9"}};
  EXPECT_EQ(with_source_configs({{"segment.ms", "9"}}, source, false, defaults),
            (Properties{{"retention.bytes", "8"}, {"segment.ms", "9"}}));
}

TEST(CopyRules, AValueThatIsInvalidHereDeletesNothing) {
  SourceConfigs source{{"cleanup.policy", {"compact"}},
                       {"delete.retention.ms", {"x"}},
                       {"retention.ms", {"x"}},
                       {"segment.ms", {"x"}}};
  const auto is_valid = [](const Properties& all) {
    return std::ranges::none_of(all, [](const auto& each) { return each.second == "x"; });
  };
  EXPECT_EQ(translate_configs(source, is_valid), Names{"segment.ms=x"});
  EXPECT_EQ(with_source_configs({}, source, false),
            (Properties{{"cleanup.policy", "compact"},
                        {"delete.retention.ms", "3153600000000"},
                        {"retention.bytes", "-1"},
                        {"retention.ms", "-1"}}));
}

TEST(CopyRules, L21ALinkReplacesOnlyItsOwnOffsets) {
  Link link = link_of_orders();
  link.mirrors["orders"].since_ms = 100;
  link.marks_offsets_since_ms = 150;
  const CopiedOffset copied{.topic = "orders", .offset = 5};
  for (const int64_t offset : {3, 9}) {
    EXPECT_FALSE(may_overwrite({offset, 200}, copied, link));
    EXPECT_TRUE(may_overwrite({offset, 200, false, true}, copied, link));
    EXPECT_TRUE(may_overwrite({offset, 50}, copied, link)) << "it is from before the reversal";
    EXPECT_EQ(may_overwrite({offset, 120}, copied, link), offset == 3)
        << "0.4.0 may have copied it";
  }
}

TEST(OffsetLedger, ALaggingMirrorHoldsBackOnlyItsStreamsApplication) {
  Link link = link_of_orders();
  const TopicPartition changelog{"shop-sums-changelog", PartitionIndex(0)};
  link.mirrors[changelog.topic] = {.id = {5, 5},
                                   .source_topic = changelog.topic,
                                   .state = MirrorState::mirroring,
                                   .partition_count = 1};
  OffsetLedger ledger;
  const auto round = [&](int64_t offset, int64_t changelog_end, int64_t mirrored) {
    const SourceGroup group{.offsets = {{kOrders0, {offset, ""}}}};
    ledger.begin(std::make_shared<Link>(link), source_with({"orders", changelog.topic}),
                 {{"billing", group}, {"shop", group}}, true);
    LinkProgress progress = facts_with(PartitionPhase::copying).progress;
    progress.add(
        BrokerId(2),
        {0,
         {{{5, 5},
           0,
           {{.phase = PartitionPhase::copying, .high_watermark = mirrored, .lag_ms = 9000}}}}});
    const SourceOffsets ends{{kOrders0, Offset(9)}, {changelog, Offset(changelog_end)}};
    EXPECT_FALSE(ledger.awaits(ends, progress));
    std::string planned;
    for (const CopiedGroup& each : ledger.plan(ends, progress, false))
      planned += each.group + std::to_string(each.offsets.at(0).offset);
    return planned;
  };
  EXPECT_EQ(round(1, 100, 0), "billing1");
  EXPECT_EQ(round(2, 200, 99), "billing2");
  EXPECT_EQ(round(3, 300, 100), "billing3shop1");
  EXPECT_EQ(round(12, 300, 300), "billing9shop9");
}

TEST(OffsetLedger, AShareGroupWithoutLagHasFinishedWhatWasMirroredBefore) {
  GroupsById groups{{"busy", {.offsets = {{kOrders0, {4, ""}}}}}};
  (groups["idle"] = groups["busy"]).finished = {kOrders0};
  skip_finished_records(groups, link_of_orders(), facts_with(PartitionPhase::copying).progress);
  EXPECT_EQ(groups["busy"].offsets[kOrders0].offset, 4);
  EXPECT_EQ(groups["idle"].offsets[kOrders0].offset, 9);
}

TEST(Protection, NeedsARecentProofOfEveryPartitionThatTheSourceHas) {
  const auto verdict = [](const LinkFacts& facts, int64_t seconds_later = 0) {
    const Protection found =
        protection_of(link_of_orders(), "orders", facts, kNow + Duration::seconds(seconds_later));
    return std::tuple(found.risk, found.age_ms);
  };
  LinkFacts facts = facts_with(PartitionPhase::copying);
  EXPECT_EQ(verdict(facts), std::tuple(Risk::none, 500));
  EXPECT_EQ(verdict(facts, 60), std::tuple(Risk::lag, 60'500));
  EXPECT_EQ(verdict(facts_with(PartitionPhase::copying, 9, -1)), std::tuple(Risk::lag, -1));
  EXPECT_EQ(verdict(facts_with(PartitionPhase::stalled)), std::tuple(Risk::stalled, 500));
  EXPECT_EQ(verdict(facts_with(PartitionPhase::detached)), std::tuple(Risk::stopped, -1));
  EXPECT_EQ(verdict({}), std::tuple(Risk::stalled, -1));
  facts.source_partitions["orders"] = 2;
  EXPECT_EQ(verdict(facts), std::tuple(Risk::incomplete, -1));
}

TEST(Protection, L20AMirrorOfAMirrorIsNoNewerThanThatOne) {
  const Link link = link_of_orders();
  const LinkReport theirs =
      report_of(link, facts_with(PartitionPhase::stalled, 9, 20'000), {}, kNow, false);
  LinkFacts facts = facts_with(PartitionPhase::copying);
  const MonoTime asked = kNow - Duration::seconds(1);
  note_upstream(facts, link, {theirs}, asked, asked);
  const Protection found = protection_of(link, "orders", facts, kNow);
  EXPECT_EQ(std::tuple(found.risk, found.age_ms), std::tuple(Risk::incomplete, 21'000));
}

TEST(Protection, AnUnknownLagIsNotZeroAndEveryGapIsAFinding) {
  LinkFacts facts = facts_with(PartitionPhase::copying);
  EXPECT_TRUE(report_of(link_of_orders(), facts, {}, kNow, false).is_protected);
  EXPECT_EQ(report_of(link_of_orders(MirrorState::promoted), facts, {}, kNow, false).lag_records,
            -1);
  EXPECT_EQ(
      report_of(link_of_orders(), facts_with(PartitionPhase::stalled), {}, kNow, false).lag_records,
      -1);
  facts.missing["other"] = "Why.";
  facts.moved_groups["billing"].is_split = true;
  facts.obstacles =
      find_obstacles({"__transaction_state"}, ClusterView(), [](const auto&) { return 1; });
  const LinkReport report = report_of(link_of_orders(), facts, {}, kNow, false);
  EXPECT_FALSE(report.is_protected);
  EXPECT_EQ(report.lag_records, -1);
  Names kinds;
  for (const Problem& each : problems_of(report, {})) kinds.push_back(each.kind);
  EXPECT_EQ(kinds, (Names{"link-incomplete", "standby-not-ready", "link-offsets"}));
}

TEST(LinkChain, L19RecordsReturnToNoClusterThatTheyHavePassed) {
  std::vector<LinkReport> theirs;
  for (const char* source : {"a", "b", "c"}) {
    Link link = link_of_orders();
    link.source_cluster_id = source;
    follow_chain(link, theirs, "next");
    theirs = {stored_report_of(link)};
  }
  EXPECT_EQ(echoes_of(origins_of(theirs), "a").size(), 1U);
  EXPECT_EQ(echoes_of(origins_of(theirs), "e").size(), 0U);
}

TEST(CommandRules, L22ACommandThatWouldDoNothingFails) {
  Link link = link_of_orders(MirrorState::promoted);
  link.source_cluster_id = "a";
  EXPECT_SAYS(
      message_of(plan_command(link, {LinkAction::resume}, {}, *view_with("orders", {2, 2}))),
      "revert");
  EXPECT_TRUE(check_can_promote(link, {"orders"}, {}).ok());
  Link theirs = link_of_orders();
  theirs.source_cluster_id = "b";
  follow_chain(link, {stored_report_of(theirs)}, "b");
  EXPECT_SAYS(message_of(check_can_promote(link, {"orders"}, {})), "not the standby");
}

TEST(MirrorLag, CountsFromTheLastStateThatTheMirrorHasAndGrowsInSilence) {
  const auto second = [](int64_t number) { return MonoTime() + Duration::seconds(number); };
  MirrorLag lag(second(0), {});
  PartitionProgress progress;
  const auto at = [&](int64_t number) {
    lag.describe(second(number), progress);
    return std::pair(progress.lag_records, progress.lag_ms);
  };
  using Lag = std::pair<int64_t, int64_t>;
  EXPECT_EQ(at(0), Lag(-1, -1));
  lag.on_source_end(Offset(100), Offset(0), second(1));
  lag.on_source_end(Offset(200), Offset(50), second(2));
  EXPECT_EQ(at(2), Lag(150, 2000));
  EXPECT_FALSE(progress.has_caught_up);
  lag.on_position(Offset(120));
  EXPECT_EQ(at(3), Lag(80, 2000));
  EXPECT_TRUE(progress.has_caught_up);
  lag.on_position(Offset(250));
  EXPECT_EQ(at(3), Lag(0, 0));
  EXPECT_EQ(at(12), Lag(0, 10'000));
  lag.on_unchanged(Offset(250), second(12));
  EXPECT_EQ(at(12), Lag(0, 0));
}

TEST(LinkProgress, AStopOfAnEarlierAttemptIsNotStoredAgain) {
  Link link = link_of_orders();
  const LinkProgress stopped = progress_of({.phase = PartitionPhase::stopped, .problem = "Why."});
  advance_mirrors(link, stopped);
  EXPECT_EQ(link.mirrors["orders"].stop_reason, "Why.");
  const Problems problems = problems_of(report_of(link, {stopped}, {}, kNow, false), {});
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].kind, "mirror-stopped");
  ASSERT_TRUE(resume_mirrors(link, {"orders"}, true).ok());
  advance_mirrors(link, stopped);
  EXPECT_TRUE(link.mirrors["orders"].stopped_partitions.empty());
}

TEST(LinkProgress, TheEndOfASourceEpochIsStoredOnlyWithThatEpoch) {
  Link link = link_of_orders();
  const Mirror& mirror = link.mirrors["orders"];
  using Stored = std::pair<std::vector<int32_t>, std::vector<int64_t>>;
  const auto stored_after = [&](PartitionPhase phase, int32_t epoch, int64_t end) {
    advance_mirrors(link,
                    progress_of({.phase = phase, .source_epoch = epoch, .source_epoch_end = end}));
    return Stored(mirror.source_epochs, mirror.source_epoch_ends);
  };
  EXPECT_EQ(stored_after(PartitionPhase::copying, 3, -1), Stored({3}, {}));
  EXPECT_EQ(stored_after(PartitionPhase::idle, 4, 50), Stored({4}, {50}));
  EXPECT_EQ(stored_after(PartitionPhase::checking, 3, -1), Stored({4}, {50}));
  EXPECT_EQ(stored_after(PartitionPhase::copying, 5, -1), Stored({5}, {-1}));
}

TEST(LinkProgress, ATopicIsWritableOnlyWhenItIsSealedAndItsLeadersKnowThat) {
  Link link = link_of_orders();
  link.revision = 5;
  const ClusterViewPtr view = view_with("orders", {2, 2});
  begin_promotion(link, {"orders"}, true, progress_of({.lag_records = 3, .silent_ms = 40}), {100});
  EXPECT_EQ(link.mirrors["orders"].promotion, (Promotion{true, 3, 60, 0, {}, 100}));
  const LinkProgress sealing = progress_of({.phase = PartitionPhase::sealing, .sealed_at = 7});
  advance_mirrors(link, sealing);
  EXPECT_SAYS(why_not_writable(link, {"orders"}, sealing, *view), "min.insync.replicas");
  // A new leader appends a second boundary, and finds no open transaction any more.
  LinkProgress sealed = progress_of({.phase = PartitionPhase::sealed, .sealed_at = 9});
  sealed.inherit(
      progress_of({.phase = PartitionPhase::sealed, .sealed_at = 7, .aborted = {{0, 1, 2}}}), link,
      {});
  advance_mirrors(link, sealed);
  EXPECT_EQ(link.mirrors["orders"].fork_offsets, std::vector<int64_t>{7});
  EXPECT_EQ(link.mirrors["orders"].promotion.aborted_count, 1);
  EXPECT_SAYS(why_not_writable(link, {"orders"}, sealed, *view), "Broker 1 has not confirmed");
  EXPECT_EQ(why_not_writable(link, {"orders"}, progress_of({}, 0, 5), *view), "");
}

TEST(LinkProgress, TheLastKnownLagSurvivesAPollWithoutALeader) {
  Link link = link_of_orders();
  LinkProgress leaderless, elected = progress_of({.high_watermark = 4});
  leaderless.inherit(progress_of({.high_watermark = 5, .source_end = 9}), link,
                     Duration::seconds(1));
  EXPECT_EQ(leaderless.find(link.mirrors["orders"], 0), nullptr);
  elected.inherit(leaderless, link, Duration::seconds(2));
  begin_promotion(link, {"orders"}, true, elected, WallTime{10'000});
  EXPECT_EQ(link.mirrors["orders"].promotion.lag_records, 5);
  EXPECT_EQ(link.mirrors["orders"].promotion.lag_at_ms, 7000);
}

TEST(LinkProgress, ABrokersMarkOverridesARestoredZnode) {
  Link link = link_of_orders(MirrorState::reversing);
  LinkProgress progress;
  progress.add(BrokerId(2), {.promoted = {{1, 1}}});
  advance_mirrors(link, progress);
  EXPECT_EQ(link.mirrors["orders"].state, MirrorState::promoted);
}

TEST(PromotionProof, NeedsAQuietSourceAndCommittedEqualEnds) {
  const Link link = link_of_orders();
  SourceEnds source{source_with({"orders"}), {{kOrders0, Offset(9)}}, {{kOrders0, Offset(9)}}};
  EXPECT_TRUE(check_source_is_quiet(source, source.log_ends).ok());
  EXPECT_SAYS(message_of(check_source_is_quiet(source, {{kOrders0, Offset(8)}})), "from offset 8");
  const auto missing = [&](PartitionPhase phase, int64_t end) {
    return find_missing_records(link, {"orders"}, source, facts_with(phase, end), kNow);
  };
  EXPECT_EQ(*missing(PartitionPhase::copying, 9), "");
  EXPECT_SAYS(*missing(PartitionPhase::copying, 7), "lack 2 records");
  EXPECT_SAYS(*missing(PartitionPhase::checking, 9), "not been compared");
  EXPECT_FALSE(missing(PartitionPhase::stopped, 9).ok());
  EXPECT_SAYS(*find_missing_records(link, {"orders"}, source, {}, kNow), "no leader");
  source.stable_ends[kOrders0] = Offset(4);
  EXPECT_SAYS(message_of(check_source_is_quiet(source, {})), "open transaction");
}

TEST(PromotionProof, ANewControllerFindsRecordsThatFollowedThePromotion) {
  Link link = link_of_orders(MirrorState::promoted);
  link.mirrors["orders"].fork_offsets = {9};
  EXPECT_TRUE(check_nothing_followed(link, {"orders"}, {{kOrders0, Offset(9)}}, {}).ok());
  EXPECT_SAYS(message_of(check_nothing_followed(link, {"orders"}, {{kOrders0, Offset(12)}}, {})),
              "offsets 9 to 11");
}

TEST(Reversal, NamesTheMatchingTopicsThatTheOtherClusterNeverGot) {
  const LinkReport forward = stored_report_of(link_of_orders(MirrorState::promoted));
  EXPECT_EQ(topics_left_out(forward, *view_with("orders.late", {})), Names{"orders.late"});
  EXPECT_EQ(topics_left_out(forward, *view_with("orders", {})), Names());
  EXPECT_EQ(topics_left_out(forward, *view_with("payments", {})), Names());
}

TEST(Reversal, ATopicThatWasAdoptedByMistakeCountsAsMissingAndIsReplacedOnlyByName) {
  Link link = link_of_orders(MirrorState::reversing);
  link.mirrors["orders"].is_adopted = true;
  begin_promotion(link, {"orders"}, true, {}, WallTime{1});
  link.mirrors["orders"].state = MirrorState::promoted;
  const auto found =
      find_new_mirrors(link, source_with({"orders"}), {}, *view_with("orders", {2, 2}), {});
  EXPECT_SAYS(found->missing.at("orders"), "differed");
  Link theirs;
  for (const Names& named : {Names(), Names{"orders"}})
    EXPECT_EQ(*reverse_mirrors(theirs, stored_report_of(link), named, *view_with("orders", {3, 3})),
              named);
}

TEST(Reversal, WaitsOnlyForTheGroupsThatATruncationMayConcern) {
  TailSurvey survey{{{"orders", 0, 5, 8}}, {{"billing", {"invoices"}}}};
  EXPECT_EQ(*plan_tails(survey), Names{"Set aside offsets 5 to 7 of orders-0."});
  survey.groups.push_back({"shipping", {"invoices", "orders"}});
  EXPECT_SAYS(message_of(plan_tails(survey)), ": shipping (topic orders).");
  survey.lacks_groups = true;
  EXPECT_EQ(plan_tails(survey).code(), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  survey.tails.clear();
  EXPECT_TRUE(plan_tails(survey).ok());
}

TEST(Reversal, NeedsTheVeryTopicThatWasMirroredAndHappensOnce) {
  Link theirs = link_of_orders(MirrorState::promoted);
  theirs.mirrors["orders"].fork_offsets = {7};
  const LinkReport forward = stored_report_of(theirs);
  Link ours{"east"};
  EXPECT_SAYS(message_of(reverse_mirrors(ours, forward, {}, *view_with("orders", {9, 9}))),
              "no longer has the topic");
  const ClusterViewPtr view = view_with("orders", {3, 3});
  EXPECT_EQ(*reverse_mirrors(ours, forward, {}, *view), Names{"orders"});
  EXPECT_EQ(ours.mirrors["orders"].fork_offsets, std::vector<int64_t>{7});
  EXPECT_EQ(ours.mirrors["orders"].source_topic_id, (TopicId{2, 2}));
  ours.mirrors["orders"].state = MirrorState::promoted;
  EXPECT_SAYS(message_of(reverse_mirrors(ours, forward, {}, *view)), "has the older records");
}

#undef EXPECT_SAYS

}  // namespace
}  // namespace quokka::links::link_rules_test
