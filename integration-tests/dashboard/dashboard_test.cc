// Tests the dashboard in a real browser, with group and topic names that would do harm if they were
// interpreted as markup.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <librdkafka/rdkafkacpp.h>

#include <memory>
#include <string>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/dashboard/browser.h"

namespace quokka {
namespace {

using ::testing::IsEmpty;

void commit(const std::string& bootstrap, const std::string& group, const std::string& topic,
            int64_t offset) {
  std::string error;
  const std::unique_ptr<RdKafka::Conf> keys(RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL));
  keys->set("bootstrap.servers", bootstrap, error);
  keys->set("group.id", group, error);
  const std::unique_ptr<RdKafka::KafkaConsumer> consumer(
      RdKafka::KafkaConsumer::create(keys.get(), error));
  ASSERT_TRUE(consumer) << error;
  const std::unique_ptr<RdKafka::TopicPartition> place(
      RdKafka::TopicPartition::create(topic, 0, offset));
  std::vector<RdKafka::TopicPartition*> places{place.get()};
  ASSERT_EQ(consumer->commitSync(places), RdKafka::ERR_NO_ERROR);
  consumer->close();
}

class DashboardTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (!Browser::is_installed()) return;
    ClusterOptions options;
    options.brokers = 2;
    options.keys = {{"offsets.topic.num.partitions", "1"},
                    {"offsets.topic.replication.factor", "2"}};
    cluster = std::make_unique<LocalCluster>(options);
    browser = std::make_unique<Browser>(cluster->directory());
  }
  static void TearDownTestSuite() {
    browser.reset();
    cluster.reset();
  }
  void SetUp() override {
    if (!Browser::is_installed())
      GTEST_SKIP() << "Chromium is not installed: apt-get install chromium-driver";
    ASSERT_TRUE(browser) << "the browser did not start";
  }

  static std::string url() { return "http://" + cluster->admin_address(1) + "/"; }
  static bool shows(const std::string& text) {
    return eventually(client_timeout_ms,
                      [&] { return browser->text().find(text) != std::string::npos; });
  }

  static inline std::unique_ptr<LocalCluster> cluster;
  static inline std::unique_ptr<Browser> browser;
};

TEST_F(DashboardTest, ShowsMarkupInTopicAndGroupNamesAsText) {
  const std::string topic(249, 'x'),
      group = R"(<img src=x onerror="document.title='owned'"> & 'billing')";
  KafkaAdmin(cluster->bootstrap()).create_topic_and_wait(topic, 3, 2);
  KafkaProducer producer(cluster->bootstrap());
  for (int i = 0; i < 5; ++i) producer.send(topic, 0, "x");
  producer.flush_all_delivered();
  commit(cluster->bootstrap(), group, topic, 2);

  browser->resize(360, 740);
  browser->open(url());
  EXPECT_TRUE(shows("The cluster is healthy")) << browser->text();
  EXPECT_TRUE(shows(group)) << browser->text();
  EXPECT_TRUE(shows(topic)) << browser->text();
  EXPECT_EQ(browser->run("return document.title"), "\"Quokka\"");
  EXPECT_EQ(browser->run("return document.images.length"), "0");
  EXPECT_EQ(browser->run("return document.documentElement.scrollWidth"), "360")
      << "nothing is cut off on a phone";

  // Clicking a name opens its details, which stay open when the page is reloaded.
  for (const char* table : {"groups", "topics"})
    browser->run("document.querySelector('#" + std::string(table) + " button').click()");
  EXPECT_TRUE(shows("Coordinator")) << browser->text();
  EXPECT_TRUE(shows("Partition\tLeader\tReplicas")) << browser->text();
  browser->run("location.reload()");
  EXPECT_TRUE(shows("Partition\tLeader\tReplicas")) << browser->text();
  EXPECT_THAT(browser->errors(), IsEmpty());
}

TEST_F(DashboardTest, ShowsProblemsAndThatTheBrokerDoesNotAnswer) {
  browser->resize(1280, 900);
  browser->open(url());
  EXPECT_TRUE(shows("The cluster is healthy")) << browser->text();
  cluster->kill_broker(2);
  EXPECT_TRUE(shows("Broker 2 is down") || shows("no leader")) << browser->text();
  EXPECT_THAT(browser->errors(), IsEmpty());
  cluster->broker(1).pause();
  EXPECT_TRUE(shows("has not responded since")) << browser->text();
  cluster->broker(1).resume();
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return browser->text().find("has not responded since") == std::string::npos;
  })) << browser->text();
  cluster->start_broker(2);
  cluster->wait_until_ready(2);
  EXPECT_TRUE(shows("The cluster is healthy")) << browser->text();
}

// Calls the page's JavaScript module that formats values for display.
TEST_F(DashboardTest, FormatsNumbersSizesAndTimes) {
  browser->open(url());
  const auto written = browser->run(R"(return import('/dashboard/words.js').then((words) => [
    words.amount(0), words.amount(999.7), words.amount(12345), words.bytes(1536),
    words.bytesPerSecond(2.5e9), words.percent(12.34),
    words.milliseconds(0.04), words.milliseconds(1500), words.count(1234567),
    words.duration(0.42), words.duration(119), words.duration(7200),
    words.counted(1, 'broker'), words.counted(2, 'broker')]))");
  EXPECT_EQ(written, R"(["0","1 k","12.3 k","1.54 kB","2.5 GB/s","12.3 %","0.04 ms","1.5 s",)"
                     R"("1,234,567","0.4 s","119 s","2 h","1 broker","2 brokers"])");
}

TEST_F(DashboardTest, AddsUpBrokersThatTakeSamplesAtDifferentMoments) {
  browser->open(url());
  const auto sums = browser->run(R"(return import('/dashboard/figures.js').then(({ together }) => {
    const samples = (from, records, time) => [0, 1, 2, 3]
      .map((i) => ({ at_ms: from + 10000 * i, records_in: records, produce_ms_p99: time }));
    return together([samples(103000, 10, 5), samples(107000, 1, null)], 10000)
      .map((each) => [each.at_ms, each.records_in, each.produce_ms_p99]);
  }))");
  EXPECT_EQ(sums, "[[110000,11,5],[120000,11,5],[130000,11,5]]");
}

}  // namespace
}  // namespace quokka
