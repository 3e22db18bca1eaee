#include "coord/state_change/state_change_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coord/state_change/observed_changes.h"
#include "coord/state_change/partition_ranges.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Ids = std::vector<int32_t>;

std::vector<BrokerId> brokers_of(const Ids& ids) {
  std::vector<BrokerId> brokers;
  for (const int32_t id : ids) brokers.emplace_back(id);
  return brokers;
}

StateChange change_of(const std::string& topic, int32_t index, int32_t leader_before,
                      int32_t leader, const Ids& isr_before, const Ids& isr) {
  return {{topic, PartitionIndex(index)}, BrokerId(leader_before), BrokerId(leader),
          brokers_of(isr_before),         brokers_of(isr),         "a test"};
}

std::vector<StateChange> shrinks(int32_t first, int32_t end) {
  std::vector<StateChange> changes;
  for (int32_t i = first; i < end; ++i) changes.push_back(change_of("t", i, 1, 1, {1, 2}, {1}));
  return changes;
}

class StateChangeLogTest : public testing::Test {
 protected:
  std::vector<std::string> lines_of(std::vector<StateChange> changes) {
    log_->add(std::move(changes));
    loop_.run_ready();
    return capture_.drain();
  }

  LogCapture capture_{LogLevel::info};
  ManualLoop loop_;
  std::optional<StateChangeLog> log_{std::in_place, loop_};
};

TEST_F(StateChangeLogTest, NamesThePartitionBothStatesAndTheCause) {
  StateChange unclean = change_of("t", 4, -1, 2, {1}, {2});
  unclean.kind = StateChange::Kind::unclean_election;
  StateChange stored = change_of("t", 5, 1, 1, {1, 2}, {1});
  stored.kind = StateChange::Kind::stored_for_leader;
  EXPECT_THAT(
      lines_of({change_of("t", 0, 3, 1, {3, 1}, {1}), change_of("t", 1, 1, 1, {1}, {1, 2}),
                change_of("t", 2, 3, -1, {3}, {3}), change_of("t", 3, -1, 3, {3}, {3}), unclean,
                stored}),
      ElementsAre(
          "INFO [state_change] Partition t-0: Leader changed from 3 to 1. Shrinking ISR "
          "from 3,1 to 1. Cause: a test.",
          "INFO [state_change] Partition t-1: Expanding ISR from 1 to 1,2. Cause: a test.",
          "WARN [state_change] Partition t-2: Went offline and has no leader (the leader "
          "was 3, the ISR is 3). Cause: a test.",
          "INFO [state_change] Partition t-3: Came back online with leader 3. Cause: a test.",
          "WARN [state_change] Partition t-4: Unclean leader election, committed records "
          "may be lost. Came back online with leader 2. ISR changed from 1 to 2. Cause: a "
          "test.",
          "INFO [state_change] Partition t-5: ISR changed from 1,2 to 1. Cause: a test."));
}

TEST_F(StateChangeLogTest, ASummaryKeepsTheOrderOfAPartitionsChangesAndAWarningIsNotDelayed) {
  lines_of(shrinks(0, 5000));
  EXPECT_THAT(lines_of({change_of("u", 0, -1, 2, {2}, {2})}), ElementsAre());
  EXPECT_THAT(lines_of({change_of("u", 0, 2, -1, {2}, {2})}),
              ElementsAre(HasSubstr("Came back online"), HasSubstr("Went offline")));
}

TEST_F(StateChangeLogTest, SumsUpManyChangesWithWarningsFirst) {
  std::vector<StateChange> changes = shrinks(0, 5000);
  changes.erase(changes.begin() + 7);
  changes.push_back(change_of("u", 3, 2, -1, {2}, {2}));
  EXPECT_THAT(lines_of(changes),
              ElementsAre("WARN [state_change] 1 partition: Went offline and has no leader (the "
                          "leader was 2, the ISR is 2). Cause: a test. Partitions: u-3",
                          "INFO [state_change] 4999 partitions: Shrinking ISR from 1,2 to 1. "
                          "Cause: a test. Partitions: t-[0-6,8-4999]"));
}

TEST_F(StateChangeLogTest, HasEverySingleLineAtDebug) {
  set_log_level(LogLevel::debug);
  const std::vector<std::string> lines = lines_of(shrinks(0, 300));
  ASSERT_EQ(lines.size(), 301u);
  EXPECT_THAT(lines.back(), HasSubstr("DEBUG [state_change] Partition t-299: Shrinking ISR"));
}

TEST_F(StateChangeLogTest, SumsUpChangesThatArriveOneByOneUntilTheWindowEnds) {
  size_t single_lines = 0;
  for (int32_t i = 0; i < 1000; ++i) single_lines += lines_of(shrinks(i, i + 1)).size();
  EXPECT_EQ(single_lines, StateChangeLog::kSingleLinesMax);
  loop_.advance(StateChangeLog::kSummaryDelay);
  EXPECT_THAT(capture_.drain(), ElementsAre(HasSubstr("Partitions: t-[200-999]")));
  loop_.advance(StateChangeLog::kWindow);
  EXPECT_THAT(lines_of(shrinks(0, 1)), ElementsAre(HasSubstr("Partition t-0:")));
}

TEST_F(StateChangeLogTest, LogsPendingChangesWhenItIsDestroyed) {
  log_->add(shrinks(0, 1));
  log_.reset();
  loop_.run_ready();
  EXPECT_THAT(capture_.drain(), ElementsAre(HasSubstr("Partition t-0:")));
}

TEST_F(StateChangeLogTest, OmitsTheBrokersIfTheyWouldSplitTheSummary) {
  std::vector<StateChange> changes;
  changes.reserve(300);
  for (int32_t i = 0; i < 300; ++i)
    changes.push_back(change_of("t", i, 1, i + 2, {1, i + 2}, {i + 2}));
  EXPECT_THAT(lines_of(changes),
              ElementsAre("INFO [state_change] 300 partitions: Leader changed. Shrinking ISR. "
                          "Cause: a test. Partitions: t-[0-299]"));
}

TEST_F(StateChangeLogTest, LimitsTheLinesOfASummary) {
  std::vector<StateChange> changes = shrinks(0, StateChangeLog::kSummaryLinesMax + 5);
  for (StateChange& change : changes) change.cause = change.partition.str();
  const std::vector<std::string> lines = lines_of(changes);
  ASSERT_EQ(lines.size(), StateChangeLog::kSummaryLinesMax + 1);
  EXPECT_THAT(lines.back(), HasSubstr("The leader or ISR of 5 more partitions changed"));
}

TEST(PartitionLists, AreBoundedAndEachNamesItsTopic) {
  std::set<TopicPartition> partitions{{"scattered", PartitionIndex(INT32_MAX)}};
  for (int32_t i = 0; i < 5000; ++i) partitions.insert({"scattered", PartitionIndex(2 * i)});
  size_t count = 0;
  for (const PartitionList& list : partition_lists(partitions)) {
    EXPECT_TRUE(list.text.starts_with("scattered-["));
    EXPECT_LT(list.text.size(), kPartitionListBytesMax + 50);
    count += list.count;
  }
  EXPECT_EQ(count, partitions.size());
}

struct ObservedState {
  int32_t leader, epoch;
  Ids isr;
  Ids live = {1, 2, 3};
  Ids offline = {};
};

// Returns the cause that a broker infers for a change of a partition with the replicas 1, 2 and 3.
std::string observed_cause(const ObservedState& before, const ObservedState& after,
                           int32_t self = 2) {
  const auto update_of = [](const ObservedState& state) {
    ClusterUpdate update;
    for (const BrokerId id : brokers_of(state.live)) update.brokers.push_back({id, {}, {}});
    PartitionView partition;
    partition.index = PartitionIndex(0);
    partition.leader = BrokerId(state.leader);
    partition.leader_epoch = LeaderEpoch(state.epoch);
    partition.isr = brokers_of(state.isr);
    partition.replicas = brokers_of({1, 2, 3});
    partition.offline_replicas = brokers_of(state.offline);
    update.topics.push_back({"t", {}, {partition}});
    return update;
  };
  ViewHolder view;
  view.apply(update_of(before));
  const ClusterViewPtr old = view.get();
  const ViewChanges changed = view.apply(update_of(after));
  const auto changes = observed_changes(*old, *view.get(), changed.changed, BrokerId(self));
  return changes.empty() ? "none" : changes.front().cause;
}

TEST(ObservedChanges, InferTheCauseFromTheMetadata) {
  const ObservedState healthy{1, 0, {1, 2, 3}};
  EXPECT_EQ(observed_cause(healthy, {2, 1, {2, 3}, {2, 3}, {1}}),
            "the ZooKeeper session of broker 1 ended");
  EXPECT_EQ(observed_cause(healthy, {2, 1, {2, 3}, {1, 2, 3}, {1}}),
            "controlled shutdown of broker 1, or a log directory or a log of broker 1 failed");
  EXPECT_THAT(observed_cause(healthy, {2, 1, {2, 3}}), HasSubstr("reassignment"));
  EXPECT_THAT(observed_cause({2, 1, {2, 3, 1}}, {1, 2, {2, 3, 1}}), HasSubstr("preferred"));
  EXPECT_EQ(observed_cause({-1, 1, {1}}, {2, 2, {2}}), "no in-sync replica is available");
  EXPECT_EQ(observed_cause({-1, 1, {1}}, {1, 2, {1}}),
            "the replica on broker 1 is available again");
}

TEST(ObservedChanges, OmitWhatOtherBrokersLog) {
  const ObservedState healthy{1, 0, {1, 2, 3}};
  EXPECT_EQ(observed_cause(healthy, {1, 0, {1, 2}}), "none") << "the leader proposed it";
  EXPECT_EQ(observed_cause(healthy, {2, 1, {2, 3}}, 4), "none") << "broker 4 has no replica";
  EXPECT_EQ(observed_cause(healthy, {1, 1, {3, 2, 1}}), "none") << "only the epoch changed";
}

}  // namespace
}  // namespace quokka
