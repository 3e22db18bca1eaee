// Tests that lag neither vanishes nor shrinks when a leader or a coordinator fails.
#include "broker/insight/group_lags.h"

#include <gtest/gtest.h>

#include "broker/insight/group_placement.h"
#include "broker/insight/lag_memory.h"
#include "broker/insight/lag_metrics.h"
#include "protocol/base/topic_name.h"

namespace quokka::group_lags_test {
namespace {

constexpr MonoTime kStart{1'000'000};
constexpr TopicId kOrders{1, 1};

ReadPosition unknown(int32_t partition, int64_t committed) {
  return {"billing", {"orders", PartitionIndex(partition)}, Offset(committed)};
}

ReadPosition measured(int32_t partition, int64_t committed, int64_t end, double seconds) {
  ReadPosition position = unknown(partition, committed);
  position.end = Offset(end);
  position.seconds = seconds;
  position.is_end_current = position.is_age_current = true;
  return position;
}

GroupSnapshot billing(std::string failure = "") {
  GroupSnapshot group;
  group.group = "billing";
  group.failure = std::move(failure);
  if (!group.failure.empty()) return group;
  group.state = "Stable";
  group.members.push_back({"m", std::nullopt, "c", "/h", {{"orders", {PartitionIndex(1)}}}});
  group.commits[{"orders", PartitionIndex(0)}] = Offset(10);
  return group;
}

TEST(GroupLags, AnUnknownPartitionDoesNotHideTheOthers) {
  const GroupLag lag = sum_up_lag({billing(), {measured(0, 10, 150, 7), unknown(1, 5)}});
  EXPECT_EQ(lag.records(), 140);
  EXPECT_EQ(lag.seconds(), 7);
  EXPECT_NE(lag.incomplete_reason.find("leaves out orders-1"), std::string::npos);
  EXPECT_TRUE(lag.topics.at(0).is_incomplete);
  EXPECT_EQ(lag.topics.at(0).unknown_partitions, 1U);
}

TEST(GroupLags, UnknownIsNotZero) {
  EXPECT_EQ(sum_up_lag({billing(), {unknown(0, 10)}}).records(), std::nullopt);
  EXPECT_EQ(sum_up_lag({billing("It is loading."), {}}).records(), std::nullopt);
  ReadPosition unread = measured(1, 0, 5, 0);
  unread.seconds.reset();
  unread.is_age_current = false;
  const GroupLag lag = sum_up_lag({billing(), {measured(0, 10, 10, 0), unread}});
  EXPECT_EQ(lag.records(), 5);
  EXPECT_EQ(lag.seconds(), std::nullopt);
  EXPECT_TRUE(lag.is_incomplete());
}

TEST(GroupLags, ATopicWithoutCommitsIsListedWithoutLag) {
  const std::vector<ReadPosition> positions =
      positions_of(billing(), ReadPosition::AgeWanted::first);
  ASSERT_EQ(positions.size(), 2U);
  const GroupLag lag = sum_up_lag({billing(), {positions[1]}});
  EXPECT_EQ(lag.topics.at(0).topic, "orders");
  EXPECT_EQ(lag.records(), std::nullopt);
  EXPECT_FALSE(lag.is_incomplete());
}

TEST(LagMemory, KeepsTheEndOffsetOfAnOfflinePartition) {
  LagMemory memory;
  const auto end_of = [&](ReadPosition position, TopicId topic = kOrders) {
    memory.complete_offsets(position, topic, kStart);
    return position.end;
  };
  end_of(measured(0, 10, 150, 7));
  ReadPosition of_replica = unknown(0, 10);
  EXPECT_EQ(end_of(of_replica), Offset(150));
  of_replica.end = Offset(90);
  EXPECT_EQ(end_of(of_replica), Offset(150)) << "the replica is out of sync";
  EXPECT_EQ(end_of(measured(0, 10, 90, 7)), Offset(90)) << "a leader may have truncated";
  EXPECT_EQ(end_of(unknown(0, 10), TopicId{2, 2}), std::nullopt) << "the topic is a new one";
}

TEST(LagMemory, AnUnreadRecordKeepsAging) {
  LagMemory memory;
  ReadPosition first = measured(0, 10, 150, 7), same = unknown(0, 10), moved = unknown(0, 11);
  memory.complete_age(first, kStart);
  memory.complete_age(same, kStart + Duration::seconds(30));
  memory.complete_age(moved, kStart + Duration::seconds(30));
  EXPECT_EQ(same.seconds, 37);
  EXPECT_EQ(moved.seconds, 7);
}

TEST(LagMemory, AnUnreadableRecordAgesAfterTheLastCommitToo) {
  LagMemory memory;
  ReadPosition first = measured(0, 10, 150, 7);
  memory.complete_offsets(first, kOrders, kStart);
  memory.complete_age(first, kStart);
  const auto age_at = [&](int64_t committed) {
    ReadPosition position = unknown(0, committed);
    memory.complete_offsets(position, kOrders, kStart + Duration::seconds(90));
    memory.complete_age(position, kStart + Duration::seconds(90));
    return position.seconds;
  };
  EXPECT_EQ(age_at(140), 90);
  EXPECT_EQ(age_at(150), 7) << "no known record is unread";
}

TEST(LagMemory, ARecordThatStaysUnreadIsReadOnlyEveryFewMinutes) {
  LagMemory memory;
  ReadPosition stuck = measured(0, 10, 150, 7), caught_up = measured(1, 10, 10, 0);
  EXPECT_EQ(memory.recent_age(stuck, kStart), std::nullopt);
  memory.complete_age(stuck, kStart);
  memory.complete_age(caught_up, kStart);
  const MonoTime later = kStart + Duration::seconds(30);
  EXPECT_EQ(memory.recent_age(stuck, later), 37);
  EXPECT_EQ(memory.recent_age(caught_up, later), std::nullopt);
  EXPECT_EQ(memory.recent_age(measured(0, 11, 150, 7), later), std::nullopt);
  memory.complete_age(stuck, later);
  EXPECT_EQ(memory.recent_age(stuck, kStart + LagMemory::kAgeReused), std::nullopt);
  stuck.start = Offset(20);
  EXPECT_EQ(memory.recent_age(stuck, later), std::nullopt) << "retention has deleted the record";
}

TEST(LagMemory, KeepsAGroupWhileLookupsUseIt) {
  LagMemory memory;
  GroupSnapshot group = billing();
  memory.complete_group(group, kStart);
  MonoTime now = kStart;
  for (int i = 0; i < 3; ++i) {
    now = now + LagMemory::kUnusedKept;
    memory.forget_unused(now);
    group = billing("It is down.");
    memory.complete_group(group, now);
  }
  EXPECT_TRUE(group.is_stale);
  EXPECT_EQ(group.commits, billing().commits);
  EXPECT_EQ(group.failure,
            "It is down. The members and committed offsets are those of 30 min ago.");
  EXPECT_TRUE(sum_up_lag({group, {measured(0, 10, 150, 7)}}).topics.at(0).is_incomplete);
  memory.forget_unused(now + LagMemory::kUnusedKept + Duration::seconds(1));
  EXPECT_TRUE(memory.group_names().empty());
}

struct Lines final : MetricSink {
  void gauge(std::string_view, std::string_view, const Labels&, double) override {}
  void sample(std::string_view, std::string_view attribute, std::string_view,
              double value) override {
    text += std::string(attribute) + "=" + std::to_string(static_cast<int>(value)) + " ";
  }
  std::string text;
};

std::string series_of(const LagReport& report, bool is_outdated = false, bool is_reported = true) {
  Lines lines;
  write_lag_metrics(
      report, is_outdated, [is_reported](const GroupLag&) { return is_reported; }, lines);
  return lines.text;
}

TEST(LagMetrics, MarkWhatIsIncomplete) {
  const LagReport whole{{sum_up_lag({billing(), {measured(0, 10, 150, 7)}})}, ""};
  EXPECT_EQ(series_of(whole),
            "members=1 lag=140 lag_seconds=7 lag_incomplete=0 list_incomplete=0 ");
  EXPECT_EQ(series_of(whole, true),
            "members=1 lag=140 lag_seconds=7 lag_incomplete=1 list_incomplete=1 ");
  EXPECT_EQ(series_of(whole, false, false), "list_incomplete=0 ");
  EXPECT_EQ(series_of({{sum_up_lag({billing(), {unknown(0, 10)}})}, ""}),
            "members=1 lag_incomplete=1 list_incomplete=0 ");
  const LagReport many{std::vector<GroupLag>(kLagSeriesMax + 1, whole.groups[0]), ""};
  EXPECT_TRUE(series_of(many).ends_with("members=1 list_incomplete=1 "));
}

std::string reporters(const std::vector<int32_t>& live, int32_t leader,
                      const std::vector<int32_t>& replicas) {
  PartitionView partition;
  partition.leader = BrokerId(leader);
  for (const int32_t each : replicas) partition.replicas.emplace_back(each);
  ClusterUpdate update;
  for (const int32_t each : live) update.brokers.push_back({BrokerId(each), {}, std::nullopt});
  ViewHolder view;
  view.apply(update);
  std::string text;
  for (const BrokerId each : lag_reporters(*view.get(), partition))
    text += std::to_string(each.value);
  return text;
}

TEST(GroupPlacement, TheLeaderReportsAndOthersStandBy) {
  EXPECT_EQ(reporters({1, 2, 3, 4}, 3, {2, 3, 4}), "324");
  EXPECT_EQ(reporters({1, 2, 4}, -1, {2, 3, 4}), "24");
  EXPECT_EQ(reporters({1, 2, 3}, 3, {3}), "31");
  EXPECT_EQ(reporters({1, 2}, -1, {3}), "1");
  EXPECT_EQ(reporters({1}, 1, {1}), "1");
  EXPECT_EQ(reporters({}, -1, {1}), "");
}

TEST(GroupPlacement, AGroupWithoutCoordinatorIsNotCalledMissing) {
  ViewHolder view;
  EXPECT_FALSE(explain_missing_coordinator(*view.get(), "billing"));
  PartitionView offline;
  offline.index = PartitionIndex(0);
  view.apply(
      {BrokerId(1), ControllerEpoch(1), {}, {{std::string(kGroupMetadataTopic), {}, {offline}}}});
  const Problem problem = explain_missing_coordinator(*view.get(), "billing").value();
  EXPECT_NE(problem.cause.find("__consumer_offsets-0 has no leader"), std::string::npos);
}

}  // namespace
}  // namespace quokka::group_lags_test
