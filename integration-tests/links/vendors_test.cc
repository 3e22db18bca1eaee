// Links from imitations of other vendors' brokers. Only the link uses the proxy's listener.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <chrono>

#include "integration-tests/links/site_pair.h"
#include "integration-tests/links/vendor_proxy.h"

namespace quokka::link_tests::vendors {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class LinkVendorsTest : public SitePair {
 public:
  static void SetUpTestSuite() {
    proxy_port = free_port();
    const int hidden_port = free_port();
    proxy = std::make_unique<VendorProxy>(proxy_port, hidden_port);
    east = std::make_unique<Site>(1, BrokerKeys(), [hidden_port](int, int port) {
      const std::string stem = fmt::format("PLAINTEXT://127.0.0.1:{},VENDOR://127.0.0.1:", port);
      return BrokerKeys{{"listeners", stem + std::to_string(hidden_port)},
                        {"advertised.listeners", stem + std::to_string(proxy_port)},
                        {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,VENDOR:PLAINTEXT"}};
    });
    west = std::make_unique<Site>();
  }
  static void TearDownTestSuite() {
    SitePair::TearDownTestSuite();
    proxy.reset();
  }

 protected:
  // Creates a topic with two records, and returns the command that mirrors it.
  static std::string prepare(const std::string& name, VendorQuirks quirks) {
    proxy->imitate(std::move(quirks));
    east->create_topic(name);
    write_numbered(*east, name, "v", 2);
    return create_command(name, fmt::format("127.0.0.1:{}", proxy_port)) +
           fmt::format(" --group '{}.*' --execute --wait --timeout 60", name);
  }

  static inline int proxy_port = 0;
  static inline std::unique_ptr<VendorProxy> proxy;
};

TEST_F(LinkVendorsTest, ALinkUsesTheApiVersionsOfItsSource) {
  using enum ApiKey;
  const std::map<std::string, std::map<ApiKey, int16_t>> sources{
      {"redpanda", {{METADATA, 8}, {FETCH, 11}, {LIST_OFFSETS, 4}, {OFFSET_FETCH, 7}}},
      {"event-hubs", {{METADATA, 5}, {FETCH, 6}, {OFFSET_FETCH, 5}}},
      {"oldest",
       {{METADATA, 4},
        {FETCH, 4},
        {LIST_OFFSETS, 2},
        {OFFSET_FETCH, 2},
        {LIST_GROUPS, 0},
        {DESCRIBE_CONFIGS, 1}}}};
  for (auto [name, versions] : sources) {
    SCOPED_TRACE(name);
    versions[DESCRIBE_CLUSTER] = versions[DESCRIBE_SHARE_GROUP_OFFSETS] = -1;
    west->run(prepare(name, {versions}));
    write(*east, name);
    commit(*east, name + "-a", name, {1});
    commit(*east, name + "-b", name, {3});
    if (name == "oldest") west->run("link promote --execute --timeout 60 --name " + name);
    EXPECT_TRUE(becomes_identical(*east, *west, name));
    EXPECT_TRUE(gets_offset(*west, name + "-a", name, {1}));
    EXPECT_TRUE(gets_offset(*west, name + "-b", name, {3}));
    west->delete_links();
  }
  EXPECT_THAT(west->run_rejected(prepare("too-old", {{{FETCH, 3}}})), HasSubstr("Fetch"));
  EXPECT_EQ(west->run("link status"), "This cluster has no links.\n");
}

// Redpanda describes a topic like this unless it removes tombstones.
TEST_F(LinkVendorsTest, AMirrorKeepsTombstonesIfItsSourceNeverRemovesThem) {
  west->run(prepare("tombstones", {.config_values = {{"delete.retention.ms", "-1"}}}));
  west->run("link status --check");
  EXPECT_TRUE(becomes_identical(*east, *west, "tombstones"));
  EXPECT_THAT(west->run("kafka-configs --describe --topic tombstones"),
              HasSubstr("delete.retention.ms=3153600000000"));
}

// WarpStream builds the batches for each fetch. In Redpanda, internal batches take offsets.
TEST_F(LinkVendorsTest, NewBatchBoundariesAndUnusedOffsetsSurviveACrash) {
  east->create_topic("encoded-gap");
  write(*east, "encoded-gap", {"first"});
  west->run(prepare("encoded", {.encodes_again = true}));
  ASSERT_EQ(batches_of(*west, 1, "encoded").size(), 1U);
  for (const char* value : {"hidden", "payment"}) write(*east, "encoded-gap", {value});
  ASSERT_TRUE(eventually(kWaitMs, [] { return bounds_of(*west, "encoded-gap").second == 3; }));
  west->servers().kill_broker(1);
  for (const char* topic : {"encoded", "encoded-gap"}) write(*east, topic, {"later"});
  west->start_broker(1);
  west->run("link promote --name encoded --execute --timeout 60");
  EXPECT_THAT(consume(*west, "encoded"), ElementsAre("0:v0", "1:v1", "2:later"));
  EXPECT_THAT(consume(*west, "encoded-gap"), ElementsAre("0:first", "2:payment", "3:later"));
}

TEST_F(LinkVendorsTest, AThrottledResponseProvesNothingAndDelaysTheNextFetch) {
  constexpr int32_t kThrottleMs = 500;
  const auto now_ms = [] {
    return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  };
  east->create_topic("quota-lost");
  west->run(prepare("quota", {}));
  proxy->imitate({.throttle_ms = kThrottleMs});
  const int64_t throttled_at_ms = now_ms();
  for (const char* topic : {"quota", "quota-lost"}) write(*east, topic);
  const links::MirrorReport mirror = west->await_state("quota", "quota", "stalled");
  EXPECT_NE(mirror.lag_records, 0);
  EXPECT_THAT(west->run_rejected("link status --check"), HasSubstr("throttles the link"));
  // Each partition may have its own connection.
  const int fetches = proxy->request_count(ApiKey::FETCH);
  EXPECT_LE(fetches, 2 * ((now_ms() - throttled_at_ms) / kThrottleMs + 2));
  west->run("link failover --name quota --topic quota-lost --execute");
  const links::Promotion promotion =
      mirror_in(west->status("quota"), "quota-lost").promotion.value();
  EXPECT_TRUE(promotion.lag_records != 0 || promotion.lag_at_ms < throttled_at_ms + 3000);

  proxy->imitate({});
  EXPECT_TRUE(becomes_identical(*east, *west, "quota"));
  west->await_state("quota", "quota", "mirroring");
}

TEST_F(LinkVendorsTest, AThrottledResponseDoesNotRestartAComparison) {
  west->run(prepare("compared", {}));
  west->run("link pause --name compared --execute --wait");
  proxy->imitate({.throttle_ms = 100});
  west->run("link resume --name compared --execute");
  const links::MirrorReport mirror = west->await_state("compared", "compared", "stalled");
  EXPECT_THAT(mirror.problem, HasSubstr("throttles the link"));
  EXPECT_LE(proxy->request_count(ApiKey::LIST_OFFSETS), 4) << "Each check sends two.";
  proxy->imitate({});
  west->await_state("compared", "compared", "mirroring");
}

TEST_F(LinkVendorsTest, AnEmptyMirrorWithoutEpochsWaitsForTheAgeOfTheSourcesRecords) {
  Site north(1, {{"log.retention.check.interval.ms", "100"}, {"log.initial.task.delay.ms", "0"}});
  const std::map<ApiKey, int16_t> without_epochs{{ApiKey::METADATA, 5}, {ApiKey::FETCH, 6}};
  north.run(prepare("expired", {without_epochs}) + " --follow-deletions false");
  north.run("link pause --name expired --execute --wait");
  north.run("kafka-configs --alter --topic expired --add-config retention.ms=100");
  ASSERT_TRUE(reaches(north, "expired", {2, 2}));

  proxy->imitate({.versions_max = without_epochs, .fails_timestamp_lookups = true});
  north.run("link resume --name expired --execute");
  EXPECT_THAT(north.await_state("expired", "expired", "stalled").problem,
              HasSubstr("waits for ListOffsets by timestamp"));
  proxy->imitate({without_epochs});
  north.await_state("expired", "expired", "mirroring");
}

TEST_F(LinkVendorsTest, ManyGroupsShareARequestIfTheSourceAllowsIt) {
  constexpr int kGroups = 500;
  const auto group = [](int number) { return fmt::format("many-{}", number); };
  const std::string create = prepare("many", {});
  BlockingClient source = client_of(*east), destination = client_of(*west);
  for (int i = 0; i < kGroups; ++i) commit(source, group(i), "many", {i % 3});
  west->run(create + " --prefix new.");
  const int requests = proxy->request_count(ApiKey::OFFSET_FETCH);
  EXPECT_LE(requests, 3 * proxy->request_count(ApiKey::LIST_GROUPS));
  west->delete_links();
  proxy->imitate({{{ApiKey::OFFSET_FETCH, 7}}});
  west->run(create + " --prefix old.");
  west->delete_links();
  for (const char* topic : {"new.many", "old.many"})
    for (int i = 0; i < kGroups; ++i)
      ASSERT_EQ(committed(destination, group(i), topic).offset, i % 3)
          << group(i) << " on " << topic;
}

}  // namespace
}  // namespace quokka::link_tests::vendors
