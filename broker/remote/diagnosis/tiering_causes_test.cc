#include "broker/remote/diagnosis/tiering_causes.h"

#include <gmock/gmock.h>

namespace quokka::tiering_causes_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Broker 1 leads orders-0, which has two segments that were closed a moment ago.
class TieringCausesTest : public testing::Test {
 protected:
  TieringCausesTest() {
    facts_.broker = BrokerId(1);
    facts_.task_interval = Duration::seconds(30);
    orders_.partition = {"orders", PartitionIndex(0)};
    orders_.log_directory = "/data";
    orders_.is_leader = true;
    orders_.lag_segments = 2;
    orders_.lag_bytes = 64 << 20;
    orders_.lag_time = Duration::seconds(90);
  }

  std::vector<std::string> found(std::string_view query = "") const {
    std::vector<std::string> lines;
    for (const Problem& each : explain(facts_, *parse_question(query), WallTime{1'000'000}))
      lines.push_back(std::string(name(each.severity)) + " " + each.kind + ": " + each.cause);
    return lines;
  }

  TieringFacts facts_;
  PartitionTiering& orders_ = facts_.partitions.emplace_back();
};

TEST_F(TieringCausesTest, AHealthyPartitionIsOnlyDescribedOnRequest) {
  orders_.log_start = Offset(0);
  orders_.remote_end = Offset(50);
  EXPECT_THAT(found(), IsEmpty());
  EXPECT_THAT(directories_with_backlog(facts_), IsEmpty());
  EXPECT_THAT(found("topic=orders"), ElementsAre(HasSubstr("offsets 0 to 49")));
}

TEST_F(TieringCausesTest, AnOutageIsOneProblemWithItsCauseAndAForecast) {
  facts_.store.error = orders_.error = orders_.read_error = invalid_config("no such bucket");
  facts_.forecasts["/data"] = {600'000, 1000};
  EXPECT_THAT(
      found(),
      ElementsAre(AllOf(HasSubstr("no such bucket."), HasSubstr("2 segments (64 MiB) and 90 s")),
                  AllOf(HasSubstr("error remote-disk"), HasSubstr("about 10 min"))));
  EXPECT_THAT(found("topic=other"), IsEmpty());
}

TEST_F(TieringCausesTest, AFullStoreIsOneProblemWhicheverWriteFoundIt) {
  for (std::optional<Error>* where : {&facts_.store.full, &facts_.store.error, &orders_.error}) {
    *where = Error{kFullStoreCode, "QuotaExceeded"};
    EXPECT_THAT(found(), ElementsAre(AllOf(HasSubstr("error remote-store-full"),
                                           HasSubstr("QuotaExceeded"))));
    where->reset();
  }
}

TEST_F(TieringCausesTest, AnOutageExplainsWhyThePreferredReplicaDoesNotLead) {
  orders_.is_leader = false;
  facts_.led_elsewhere = {orders_.partition};
  EXPECT_THAT(found(), IsEmpty());
  facts_.store.error = invalid_config("no such bucket");
  EXPECT_THAT(found(),
              ElementsAre(HasSubstr("does not lead orders-0, although it is the preferred")));
}

TEST_F(TieringCausesTest, NamesTheBlockerOfUploads) {
  orders_.lag_time = Duration::seconds(600);
  EXPECT_THAT(found(), ElementsAre(HasSubstr("warning remote-uploads-behind")));
  EXPECT_THAT(directories_with_backlog(facts_), ElementsAre("/data"));
  orders_.waits_for_transaction = true;
  EXPECT_THAT(found(), ElementsAre(HasSubstr("open transaction")));
  orders_.is_paused = true;
  EXPECT_THAT(found(), ElementsAre(HasSubstr("notice remote-uploads-paused")));
  orders_.error = invalid_config("access denied");
  EXPECT_THAT(found(), ElementsAre(HasSubstr("fails on broker 1: access denied")));
  orders_.awaits_manifest = true;
  EXPECT_THAT(found(), ElementsAre(HasSubstr("error remote-manifest-awaited")));
}

TEST_F(TieringCausesTest, AThrottleIsReportedAtOnceAndReplacesTheForecast) {
  facts_.forecasts["/data"] = {1 << 30, 1 << 20};
  EXPECT_THAT(found("client=shop"), ElementsAre());
  orders_.produce_quota = 50 << 20;
  const auto throttle =
      AllOf(HasSubstr("warning remote-producers-throttled"), HasSubstr("to 50 MiB a second"));
  EXPECT_THAT(found(), ElementsAre(throttle, HasSubstr("remote-uploads-behind")));
  EXPECT_THAT(found("client=shop"), ElementsAre(throttle));
}

TEST_F(TieringCausesTest, NamesFailingReadsAndBrokersWithoutTiering) {
  orders_.read_error = invalid_config("the object is missing");
  facts_.obstacles = {"broker 3 runs Apache Kafka"};
  EXPECT_THAT(found(), ElementsAre(HasSubstr("the object is missing"), HasSubstr("broker 3 runs")));
  facts_.disabled.swap(facts_.partitions);
  EXPECT_THAT(found(), IsEmpty());
}

TEST(DiskGrowthTest, FollowsTheLastFiveMinutes) {
  DiskGrowth growth;
  const auto seconds_left = [&](int64_t second, int64_t bytes) {
    const auto forecast = growth.on_sample(MonoTime() + Duration::seconds(second), bytes, 6000);
    return forecast ? forecast->seconds_until_full() : -1;
  };
  EXPECT_EQ(seconds_left(0, 500), -1);
  EXPECT_EQ(seconds_left(100, 1500), 600);
  EXPECT_EQ(seconds_left(200, 1500), 1200);
  EXPECT_EQ(seconds_left(350, 1500), -1);
}

}  // namespace
}  // namespace quokka::tiering_causes_test
