// Takes the directory of a file:// store away from a broker, and checks its metrics and its pages.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "integration-tests/clients/cluster_fixture.h"

namespace quokka::store_outage_test {
namespace {

using testing::HasSubstr;

constexpr int kTimeoutMs = 90'000;

// One broker has the tiered topic "archive", whose first records are only in the store.
class StoreOutageTest : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directory(store_);
    cluster_.start_broker(1, {{"remote.log.storage.system.enable", "true"},
                              {"quokka.remote.storage.url", "file://" + store_},
                              {"remote.log.manager.task.interval.ms", "100"},
                              {"quokka.admin.records.enable", "true"}});
    cluster_.wait_until_ready(1);
    KafkaAdmin(cluster_.bootstrap())
        .create_topic_and_wait("archive", 1, 1,
                               {{"remote.storage.enable", "true"},
                                {"segment.bytes", "20000"},
                                {"local.retention.bytes", "1"}});
    producer_.emplace(cluster_.bootstrap());
    for (int i = 0; i < 3; ++i) produce_segment();
    const std::string first = cluster_.data_directory(1) + "/archive-0/00000000000000000000.log";
    ASSERT_TRUE(eventually(kTimeoutMs, [&] { return !std::filesystem::exists(first); }))
        << cluster_.explanation();
  }

  void produce_segment() {
    producer_->send("archive", 0, std::string(15'000, 'x'));
    producer_->flush_all_delivered();
  }
  bool shows(const std::string& path, const std::string& text) const {
    return cluster_.page(1, path).contains(text);
  }
  bool comes_to_show(const std::string& path, const std::string& text) const {
    return eventually_slowly(kTimeoutMs, [&] { return shows(path, text); });
  }
  std::optional<double> gauge(const std::string& name) const {
    return cluster_.metric(
        1, "kafka_server_BrokerTopicMetrics_Value{name=\"" + name + R"(",topic="archive"})");
  }

  LocalCluster cluster_{{.brokers = 1, .start_brokers = false}};
  const std::string store_ = cluster_.directory() + "/store";
  std::optional<KafkaProducer> producer_;
};

TEST_F(StoreOutageTest, IsExplainedAndMeasuredUntilTheDirectoryReturns) {
  EXPECT_GT(gauge("RemoteLogSizeBytes"), 15'000);
  EXPECT_TRUE(comes_to_show("/api/topic?topic=archive", R"("remote_bytes":)"));
  EXPECT_TRUE(comes_to_show("/api/records?topic=archive&partition=0&offset=0", R"("offset":0,)"));

  std::filesystem::rename(store_, store_ + "-away");
  ASSERT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    produce_segment();
    return shows("/api/problems", "remote-disk-filling");
  })) << cluster_.explanation();
  EXPECT_THAT(cluster_.page(1, "/api/problems"),
              testing::AllOf(HasSubstr("remote-store-unavailable"), HasSubstr(store_),
                             HasSubstr("Uploads are behind by")));
  EXPECT_GT(gauge("RemoteCopyLagBytes"), 15'000);
  for (const char* series : {"kafka_log_remote_remotelogmanager_storeavailable 0",
                             "kafka_log_remote_remotelogmanager_failingpartitions ",
                             "kafka_log_remote_remotelogmanager_secondsuntildiskfull{logDirectory=",
                             "kafka_server_brokertopicmetrics_remotecopylagseconds{topic="})
    EXPECT_TRUE(shows("/metrics?names=jmx", series)) << series;
  EXPECT_EQ(KafkaAdmin(cluster_.bootstrap())
                .create_topic("other", 1, 1, {{"remote.storage.enable", "true"}}),
            RdKafka::ERR_INVALID_CONFIG);

  std::filesystem::rename(store_ + "-away", store_);
  EXPECT_TRUE(eventually_slowly(kTimeoutMs, [&] {
    return gauge("RemoteCopyLagBytes") == 0 && !shows("/api/problems", "remote-");
  })) << cluster_.explanation();
}

TEST_F(StoreOutageTest, ABrokerWithoutTieringDoesNotStartAndLosesNothing) {
  const auto restart = [&](const char* value) {
    std::ofstream(cluster_.properties_file(1), std::ios::app)
        << "remote.log.storage.system.enable=" << value << "\n";
    cluster_.start_in_place(1, false);
  };
  cluster_.stop_broker(1);
  restart("false");
  ASSERT_TRUE(eventually(kTimeoutMs, [&] { return !cluster_.broker(1).runs(); }));
  EXPECT_THAT(cluster_.broker(1).last_lines(), HasSubstr("has tiered topics (archive)"));
  restart("true");
  cluster_.wait_until_ready(1);
  EXPECT_TRUE(comes_to_show("/api/records?topic=archive&partition=0&offset=0", R"("offset":0,)"));
}

}  // namespace
}  // namespace quokka::store_outage_test
