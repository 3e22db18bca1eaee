// Kills one of three brokers under traffic, and checks what an operator then finds in the logs, the
// metrics and the dashboard.
#include <algorithm>
#include <string>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/dashboard/browser_fixture.h"
#include "integration-tests/faults/workload.h"

namespace quokka {
namespace {

class OutageTest : public BrowserFixture<OutageTest> {
 public:
  static ClusterOptions options() { return coordinator_options({}); }

 protected:
  static constexpr const char* kLag =
      R"(kafka_consumergroup_lag{consumergroup="billing",topic="scratch"} 270)";
  static constexpr const char* kIncomplete =
      R"(kafka_consumergroup_lag_incomplete{consumergroup="billing",topic="scratch"} )";

  // Each broker leads one partition of each topic. The loss of a broker takes a partition of
  // "scratch" offline, makes "payments" reject writes, and leaves "clicks" working.
  static void create_topics_and_a_group() {
    KafkaAdmin admin(bootstrap());
    admin.create_topic_and_wait("clicks", 3, 3);
    admin.create_topic_and_wait("payments", 3, 3, {{"min.insync.replicas", "3"}});
    admin.create_topic_and_wait("scratch", 3, 1);
    KafkaProducer producer(bootstrap(), {{"enable.idempotence", "true"}});
    for (int32_t i = 0; i < 300; ++i) producer.send("scratch", i % 3, "x");
    producer.flush_all_delivered();
    commit("billing", "scratch", 3, 10);
  }

  // Waits until a running broker has `text` in its metrics or its log.
  static bool scrape_has(const std::string& text) {
    return any_broker_has(text, [](int id) { return cluster().page(id, "/metrics?names=jmx"); });
  }
  static bool log_has(const std::string& text) {
    return any_broker_has(text, [](int id) { return cluster().broker(id).output(); });
  }

  // Returns the points of the plot "Records in" as a JSON list of [time, rate], up to the moment
  // `until_ms`.
  static std::string plotted_rates(const std::string& until_ms) {
    return browser().run(R"(
      return Promise.all([import('/dashboard/known.js'), import('/dashboard/figures.js')])
        .then(([{known}, {together}]) => together(known.histories, known.interval)
          .filter((point) => point.at_ms <= )" +
                         until_ms + R"()
          .map((point) => [point.at_ms, Math.round(point.records_in)])))");
  }

 private:
  template <class Read>
  static bool any_broker_has(const std::string& text, const Read& read) {
    return eventually_slowly(2 * client_timeout_ms, [&] {
      return std::ranges::any_of(cluster().broker_ids(), [&](int id) {
        return cluster().broker(id).runs() && read(id).contains(text);
      });
    });
  }
};

TEST_F(OutageTest, LogsMetricsAndTheDashboardTellWhatHappened) {
  create_topics_and_a_group();
  WorkloadOptions load;
  load.bootstrap = bootstrap();
  load.topic = "clicks";
  load.partitions = 3;
  load.producers = 1;
  const Workload traffic(load);
  EXPECT_TRUE(log_has("Topic payments created"));
  EXPECT_TRUE(scrape_has(kLag));
  EXPECT_TRUE(scrape_has(kIncomplete + std::string("0")));
  open(1);
  EXPECT_TRUE(shows_no_outage());

  // A sample that is 20 seconds old has been copied to the neighbours of its broker.
  std::string until_ms;
  ASSERT_TRUE(eventually_slowly(4 * client_timeout_ms, [&] {
    until_ms = browser().run(R"(return import('/dashboard/known.js').then(({known}) => {
      const lists = [...known.histories.values()];
      const isReady = lists.length === 3 && lists.every((samples) => samples.length >= 3);
      return isReady ? Math.min(...lists.map((samples) => samples.at(-3).at_ms)) : null;
    }))");
    return until_ms != "null" && plotted_rates(until_ms) != "[]";
  }));
  const std::string past = plotted_rates(until_ms);
  const auto plots_show_the_same_past = [&] {
    return eventually_slowly(client_timeout_ms, [&] { return plotted_rates(until_ms) == past; });
  };
  cluster().kill_broker(3);

  open(2);
  EXPECT_TRUE(shows("#health.error #verdict", "Broker 3 is down"));
  EXPECT_TRUE(shows("#health .effects .error", "cannot be read or written: scratch"));
  EXPECT_TRUE(shows("#health .effects .error", "reject writes with acks=all: payments"));
  EXPECT_TRUE(shows("#health .effects .warning", "still available: clicks"));
  EXPECT_TRUE(shows("#topics tr.broken", "3 rejecting acks=all"));
  EXPECT_TRUE(shows("#brokers tr.broken", "Broker 3 down\t" + cluster().address(3)));
  EXPECT_TRUE(shows("#groups", "≥ 270"));
  EXPECT_TRUE(plots_show_the_same_past()) << plotted_rates(until_ms) << " instead of " << past;

  EXPECT_TRUE(scrape_has(kIncomplete + std::string("1")));
  EXPECT_TRUE(scrape_has(kLag));
  EXPECT_TRUE(
      scrape_has(R"(kafka_cluster_partition_underminisr{topic="payments",partition="0"} 1)"));
  EXPECT_TRUE(log_has("Partition payments-0: "));
  EXPECT_TRUE(log_has("Shrinking ISR from "));
  EXPECT_TRUE(log_has("Leader changed from 3 to "));
  EXPECT_TRUE(log_has("Went offline and has no leader"));
  EXPECT_TRUE(log_has("Cause: the ZooKeeper session of broker 3 ended"));

  browser().follow_link("scratch");
  EXPECT_TRUE(shows("#topic-partitions tr.broken", "offline"));
  EXPECT_TRUE(shows("#topic-facts", "records: ≥ 200"));
  EXPECT_TRUE(shows("#verdict", "Broker 3 is down"));
  browser().follow_link("Records");
  EXPECT_TRUE(shows("#records", "The record viewer is off"));

  start_all_in_sync({"clicks", "payments"});
  open(3);
  EXPECT_TRUE(shows_no_outage());
  EXPECT_TRUE(log_has("Expanding ISR"));
  EXPECT_TRUE(scrape_has(kIncomplete + std::string("0")));
  EXPECT_TRUE(plots_show_the_same_past()) << plotted_rates(until_ms) << " instead of " << past;
}

class SuspectTest : public BrowserFixture<SuspectTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted;
    // The paused broker must stay registered.
    wanted.session_timeout_ms = 60'000;
    wanted.keys = {{"quokka.failover.silence.ms", "3000"}};
    return wanted;
  }
};

TEST_F(SuspectTest, TheDashboardShowsTheSuspectItsWitnessesAndTheFailover) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("clicks", 3, 3);
  cluster().broker(3).pause();
  open(1);
  EXPECT_TRUE(shows("#verdict", "Broker 3 is suspected to have failed"));
  EXPECT_TRUE(shows("#health .effects .warning", "still available: clicks"));
  EXPECT_TRUE(shows("#brokers tr.broken", "Broker 3 suspected"));
  EXPECT_TRUE(shows("#findings", "Failover in the last hour: broker 3"));

  open(1, "broker=3");
  EXPECT_TRUE(shows("#broker-facts", "suspected"));
  EXPECT_TRUE(shows("#broker-failovers", "failed: it does not respond to brokers 1 and 2"));
  cluster().broker(3).resume();
  EXPECT_TRUE(shows("#broker-facts", "up"));
  EXPECT_TRUE(shows("#broker-failovers", "The controller failed over from broker 3"));
}

}  // namespace
}  // namespace quokka
