#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/insight/lag_metrics.h"
#include "broker/queues/diagnosis/delivery_history.h"
#include "broker/queues/diagnosis/share_figures.h"
#include "broker/queues/diagnosis/share_metrics.h"

namespace quokka::share_monitor_test {
namespace {

using testing::HasSubstr;
using testing::Not;

SharePartitionStatus jobs(int32_t partition) {
  SharePartitionStatus status;
  status.key = {"workers", Uuid(), PartitionIndex(partition)};
  status.topic = "jobs";
  return status;
}

std::string rendered(const Collector& collector) {
  Registry registry;
  registry.collect(collector);
  return registry.render();
}

TEST(ShareMetrics, AreBoundedAndKeepThePartitionsThatAnAlertNeeds) {
  ShareStatus status;
  for (int32_t i = 0; i <= static_cast<int32_t>(kSharePartitionsInMetricsMax); ++i)
    status.partitions.push_back(jobs(i));
  status.partitions.back().archiving = 3;
  status.partitions.back().dead_letter_error = "The topic does not exist.";
  status.counts.released = 5;
  const std::string text = rendered([&](MetricSink& sink) { write_share_metrics(status, sink); });
  for (const char* line :
       {R"("FailedDeadLetters",group="workers",topic="jobs",partition="1000"} 3)",
        R"(name="OmittedSharePartitions"} 1)",
        R"(name="RecordAcknowledgementsPerSec",ackType="Release"} 5)"})
    EXPECT_NE(text.find(line), std::string::npos) << line;
  EXPECT_EQ(text.find(R"(partition="999")"), std::string::npos);
}

TEST(ShareMetrics, TheBacklogLeavesOutFinishedAndDeletedRecords) {
  MeasuredGroup group;
  group.snapshot.group = "workers";
  const TopicPartition name{"jobs", PartitionIndex(0)};
  group.snapshot.commits[name] = Offset(10);
  group.snapshot.share.emplace().backlogs[name] = 4;
  group.positions = positions_of(group.snapshot, ReadPosition::AgeWanted::no);
  ReadPosition& position = group.positions.at(0);
  position.end = Offset(20);
  position.is_end_current = true;
  const std::string text = rendered([&](MetricSink& sink) {
    write_lag_metrics({{sum_up_lag(group)}, ""}, false, [](const GroupLag&) { return true; }, sink);
  });
  EXPECT_THAT(text, HasSubstr(R"(kafka_sharegroup_backlog{group="workers",topic="jobs"} 4)"));
  EXPECT_THAT(text, Not(HasSubstr("kafka_consumergroup_lag")));
  position.start = Offset(19);
  EXPECT_EQ(unread_count(position), 1);
}

TEST(DeliveryHistory, ForgetsOldCountsAndEndedFailures) {
  DeliveryHistory history;
  ShareStatus status;
  SharePartitionStatus& partition = status.partitions.emplace_back(jobs(0));
  const auto facts_at = [&](int64_t seconds) {
    history.update(status, MonoTime{} + Duration::seconds(seconds), WallTime{seconds * 1000});
    return history.facts_of(partition);
  };
  partition.counts.delivered = partition.counts.released = 8;
  partition.state_error = "timed out";
  EXPECT_EQ(facts_at(1).recent.released, 8);
  EXPECT_EQ(facts_at(61).state_failure->since.ms, 1000);
  partition.state_error.clear();
  partition.counts.delivered = partition.counts.released = 9;
  EXPECT_EQ(facts_at(121).recent.released, 1);
  EXPECT_FALSE(facts_at(122).state_failure);
  partition.counts.delivered = partition.counts.released = 2;  // reloaded
  EXPECT_EQ(facts_at(123).recent.released, 2);
  partition.counts.abandoned = 3;
  EXPECT_EQ(facts_at(124).recent.released, 5);
}

TEST(ShareFigures, SurviveTheWayBetweenBrokers) {
  const std::pair sent(TopicPartition{"jobs", PartitionIndex(3)},
                       ShareFigures{1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
  Problem notice = notice_of_figures(sent.first, sent.second);
  notice.cause += ",from_a_later_release=1";
  EXPECT_TRUE(figures_in(notice) == sent);
  notice.cause = "sessions=1";
  EXPECT_FALSE(figures_in(notice));

  const Result<Question> question = parse_question("group=a%26b&figures=share");
  ASSERT_TRUE(question && question->wants_figures);
  EXPECT_EQ(query_of(*question), "group=a%26b&figures=share");
  EXPECT_FALSE(parse_question("figures=share"));
}

}  // namespace
}  // namespace quokka::share_monitor_test
