// Tests the pages of the dashboard in a real browser, with names and records that would do harm if
// they were interpreted as markup.
#include <string>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/dashboard/browser_fixture.h"

namespace quokka {
namespace {

constexpr const char* kMarkup = R"(<img src=x onerror="document.title='owned'"> & 'a+b#c')";

// The records are open on broker 1, and need a password on broker 2.
class DashboardTest : public BrowserFixture<DashboardTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted;
    wanted.brokers = 2;
    // A test pauses a broker, which must stay registered.
    wanted.session_timeout_ms = 60'000;
    wanted.keys = {{"offsets.topic.num.partitions", "1"},
                   {"offsets.topic.replication.factor", "2"},
                   {"group.initial.rebalance.delay.ms", "0"},
                   {"quokka.admin.records.enable", "true"}};
    wanted.keys_of = [](int id, int) {
      return id == 2 ? BrokerKeys{{"quokka.admin.records.password", "open 100%"}} : BrokerKeys{};
    };
    return wanted;
  }

 protected:
  // Creates a topic with one partition, whose record at offset i has the timestamp i + 1 seconds.
  static void fill(const std::string& topic, const std::vector<std::string>& values) {
    KafkaAdmin(bootstrap()).create_topic_and_wait(topic, 1, 2, {{"retention.ms", "-1"}});
    KafkaProducer producer(bootstrap(), {{"enable.idempotence", "true"}});
    int64_t timestamp_ms = 0;
    for (const std::string& value : values)
      producer.send(topic, {0, -1, timestamp_ms += 1000, "id", value, {{kMarkup, "trace"}}});
    producer.flush_all_delivered();
  }
  static void expect_that_it_fits_a_phone() {
    EXPECT_EQ(browser().run("return document.documentElement.scrollWidth"), "360");
    EXPECT_EQ(browser().run("return document.images.length"), "0");
  }
  // Runs `body` with the exports of one of the page's modules as `m`. A page must be open.
  static std::string call(const std::string& module, const std::string& body) {
    return browser().run("return import('/dashboard/" + module + ".js').then((m) => {" + body +
                         "})");
  }
};

TEST_F(DashboardTest, TheBalancePageShowsSharesAndMoves) {
  // One of the two brokers has to ask the controller.
  for (const int broker : {1, 2}) {
    open(broker);
    browser().follow_link("Balance");
    ASSERT_TRUE(shows("#balance-facts", "idle · mode: manual"));
    EXPECT_TRUE(shows("#balance-brokers", "Broker 2"));
  }
  // The page's next request gets a report with work.
  browser().resize(360, 800);
  browser().run(std::string("const markup = `") + kMarkup + R"(`;
    const realFetch = window.fetch;
    window.fetch = async (url, options) => {
      const response = await realFetch(url, options);
      if (!url.pathname.endsWith('/balance')) return response;
      const report = await response.json();
      const move = {topic: 'orders', partition: 3, reason: 'decommission'};
      report.notes = [markup];
      report.brokers[0].is_decommissioned = true;
      report.blocked = [{...move, message: markup}];
      report.moves = [{...move, from: [1], to: [2], is_running: true, bytes: 8, copied_bytes: 2,
                       stall: markup}];
      return new Response(JSON.stringify(report));
    };
    document.dispatchEvent(new Event('visibilitychange'));)");
  EXPECT_TRUE(shows("#balance-moves", "25 %"));
  for (const char* place : {"#balance-notes", "#balance-blocked", "#balance-moves"})
    EXPECT_TRUE(shows(place, kMarkup));
  EXPECT_TRUE(shows("#balance-brokers", "Broker 1 decommissioned"));
  expect_that_it_fits_a_phone();
}

// The page's next requests get the link `east`, with two mirrors. `change` is a script.
void imitate_link(Browser& browser, const std::string& change = "") {
  browser.run(std::string("const markup = `") + kMarkup + R"(`;
    const lag = {lag_records: 1234, lag_ms: 7000};
    const mirror = {...lag, source_topic: markup, partition_count: 1, problem: '',
                    protection: {risk: 'unknown', age_ms: -1, reason: ''}};
    const all = [{...mirror, topic: 'mirrored', state: 'stopped', problem: markup},
                 {...mirror, topic: 'other', state: 'mirroring', lag_records: -1}];
    const link = {...lag, name: 'east', state: 'active', source_cluster_id: markup,
                  options: {source_servers: 'source:9092'}, security: 'SSL', warnings: [],
                  syncs: [{name: 'configs', age_ms: 3000, has_succeeded: true},
                          {name: 'topics', age_ms: 0, has_succeeded: false}],
                  gaps: [{kind: 'link-sync', cause: markup}], is_protected: false,
                  mirrored_topics: ['mirrored', 'other'], fenced_topics: [], moved_groups: [],
                  mirrors_total: 5000, states: {mirroring: 4999, stopped: 1}};
    let hasController = true;
    const realFetch = window.fetch;
    window.fetch = async (url, options) => {
      if (!url.pathname.endsWith('/links')) return realFetch(url, options);
      if (!hasController && !url.searchParams.has('lag')) return new Response('', {status: 503});
      const wanted = url.searchParams.get('topic') ?? url.searchParams.get('search') ?? '';
      const mirrors = all.filter(({topic}) => topic.includes(wanted));
      return new Response(JSON.stringify({links: [{...link, mirrors}]}));
    };)" + change +
              "; document.dispatchEvent(new Event('visibilitychange'));");
}

TEST_F(DashboardTest, TheOverviewHasTheRoleAndOnlyTheReportedProtection) {
  fill("copy", {"a"});
  open(1);
  imitate_link(browser(), "link.is_protected = true; link.mirrored_topics = ['copy']");
  EXPECT_TRUE(shows("#roles", "Standby of source:9092 with 1 read-only mirror · protected"));
  EXPECT_TRUE(shows("#topics", "read-only mirror"));
  EXPECT_TRUE(shows("#standby-plots", "unknown"));
  imitate_link(browser(), "link.lag_records = link.lag_ms = 0");
  EXPECT_TRUE(shows("#roles", "not protected"));
  imitate_link(browser(), "hasController = false; link.fenced_topics = ['copy']");
  EXPECT_TRUE(shows("#roles", "protection unknown · Fenced: 1 read-only topic"));
  browser().follow_link("copy");
  EXPECT_TRUE(shows("#topic-mirror", "Link east has fenced this topic"));
}

TEST_F(DashboardTest, CommandsOfALinkAreQuotedAndNameTheTopicsOfTheSource) {
  open(1, "links");
  imitate_link(browser(), R"(
      link.options = {source_servers: "a'; $b:1", prefix: 'east.', source_prefix: ''};
      link.gaps = [{kind: 'link-split', topic: 'east.eu.orders', cause: 'Split.'}])");
  EXPECT_TRUE(shows(".commands",
                    R"(fence --bootstrap-server 'a'\''; $b:1' --name east --topic 'eu\.orders')"));
}

TEST_F(DashboardTest, LinksAndMirrorsAppearOnlyIfTheClusterHasThem) {
  fill("mirrored", {"a"});
  browser().resize(360, 800);
  open(1, "links");
  ASSERT_TRUE(shows("#links-none", "The cluster has no links."));
  EXPECT_EQ(browser().text("#links-entry"), "");
  imitate_link(browser());
  ASSERT_TRUE(shows("#links-list", "lag in records: 1,234 · lag in time: 7 s"));
  EXPECT_TRUE(shows("#links-entry", "Links"));
  EXPECT_TRUE(shows("#links-list", "Age of the syncs: configs 3 s, topics unknown"));
  EXPECT_TRUE(shows("#links-list", "mirroring, not protected\tunknown"));
  EXPECT_TRUE(shows("#links-list", "The table shows 2 of 5,000."));
  for (const char* place : {"#links-list .facts", "#links-list li", "#links-list tr.broken"})
    EXPECT_TRUE(shows(place, kMarkup));
  expect_that_it_fits_a_phone();

  browser().follow_link("mirrored");
  ASSERT_TRUE(shows("#topic-mirror", std::string("read-only mirror of ") + kMarkup));
  EXPECT_TRUE(shows("#topic-mirror", "stopped · lag in records: 1,234"));
  expect_that_it_fits_a_phone();
  browser().follow_link("east");
  EXPECT_TRUE(shows("#links-list", "The table shows 1 of"));
}

TEST_F(DashboardTest, LinksLeadToEveryPageAndNamesStayText) {
  const std::string topic(249, 'x');
  fill(topic, {"a", "b", "c", "d", kMarkup});
  commit(kMarkup, topic, 1, 2);
  browser().resize(360, 740);
  open(1);
  EXPECT_TRUE(shows_no_outage());
  EXPECT_TRUE(shows("#topics", topic));
  ASSERT_TRUE(shows("#groups", kMarkup));
  expect_that_it_fits_a_phone();
  EXPECT_EQ(browser().run("return getComputedStyle(document.querySelector('#topics a'))"
                          ".textDecorationLine"),
            R"("underline")");

  browser().follow_link(kMarkup);
  ASSERT_TRUE(shows("#group-partitions", topic + "-0"));
  EXPECT_TRUE(shows("#group-facts", "lag: 3"));
  browser().reload();
  ASSERT_TRUE(shows("#group-partitions", topic + "-0")) << "the URL names the group";
  expect_that_it_fits_a_phone();

  browser().follow_link(topic + "-0");
  EXPECT_TRUE(shows("#topic-configs", "retention.ms\t-1"));
  EXPECT_TRUE(shows("#topic-groups", kMarkup));
  ASSERT_TRUE(shows("#topic-partitions", "in sync"));
  expect_that_it_fits_a_phone();

  browser().follow_link("Records");
  EXPECT_TRUE(shows("#records-list dd", kMarkup));
  EXPECT_TRUE(shows("#records-list dt", kMarkup));
  expect_that_it_fits_a_phone();

  browser().run("history.back()");
  ASSERT_TRUE(shows("#topic-partitions", "in sync"));
  browser().follow_link("2");
  EXPECT_TRUE(shows("#broker-topics", topic));
  EXPECT_TRUE(shows("#broker-directories", cluster().data_directory(2)));
  expect_that_it_fits_a_phone();
}

TEST_F(DashboardTest, ShowsTheMembersAndRebalancesOfAGroup) {
  KafkaAdmin(bootstrap()).create_topic_and_wait("invoices", 4, 2);
  const GroupMember member(bootstrap(), "billing", "invoices", {{"client.id", "biller"}});
  open(2, "group=billing");
  EXPECT_TRUE(shows("#group-members", "invoices 0–3"));
  EXPECT_TRUE(shows("#group-partitions", "invoices-3\tbiller"));
  EXPECT_TRUE(shows("#group-rebalances", "biller"));
}

TEST_F(DashboardTest, SaysThatATopicDoesNotExist) {
  open(1, "topic=typo");
  EXPECT_TRUE(shows(".failure", "topic"));
  EXPECT_EQ(browser().text("#topic-content"), "");
}

TEST_F(DashboardTest, ShowsRecordsFromAnOffsetOrATime) {
  std::vector<std::string> values;
  for (int i = 0; i < 50; ++i) values.push_back(R"({"n":)" + std::to_string(i) + "}");
  fill("events", values);
  const std::string first = "#records-list li:first-child";
  open(1, "topic=events&view=records");
  EXPECT_TRUE(shows("#records-list li:last-child", R"({"n":49})"));
  open(1, "topic=events&view=records&offset=7&format=json");
  ASSERT_TRUE(shows(first, "{\n  \"n\": 7\n}"));
  browser().follow_link("Newer");
  EXPECT_TRUE(shows(first, "Offset 27"));
  browser().follow_link("Older");
  EXPECT_TRUE(shows("#records-list li:last-child", "Offset 26"));
  EXPECT_TRUE(shows(first, "Offset 7 "));
  open(1, "topic=events&view=records&time=9500&format=hex");
  EXPECT_TRUE(shows(first, "7b 22 6e 22 3a 39 7d"));
}

TEST_F(DashboardTest, AsksForTheRecordsPassword) {
  fill("salaries", {"confidential"});
  open(2, "topic=salaries&view=records&partition=0&format=text");
  ASSERT_TRUE(shows("#records-form", "Records password"));
  const auto submit = [](const std::string& password) {
    browser().run("const form = document.forms[0]; form.password.value = '" + password +
                  "'; form.requestSubmit()");
  };
  submit("open 100%");
  EXPECT_TRUE(shows("#records-list", "confidential"));
  EXPECT_THAT(browser().run("return location.href"), ::testing::Not(::testing::HasSubstr("open")));
  submit("wrong");
  EXPECT_TRUE(shows("#records .failure", "password"));
  EXPECT_EQ(browser().text("#records-list"), "");
}

TEST_F(DashboardTest, DoesNotCallTheClusterHealthyWhileItsBrokerHangs) {
  open(1);
  EXPECT_TRUE(shows_no_outage());
  cluster().broker(1).pause();
  EXPECT_TRUE(shows("#health.error", "The state of the cluster is unknown"));
  EXPECT_TRUE(shows("#health", "Broker 1, which serves this page, has not responded since"));
  cluster().broker(1).resume();
  EXPECT_TRUE(shows_no_outage());
}

TEST_F(DashboardTest, FormatsNumbersSizesAndTimes) {
  open(1);
  EXPECT_EQ(call("words", R"(return [
    m.amount(0), m.amount(999.7), m.amount(12345), m.bytes(1536), m.bytesPerSecond(2.5e9),
    m.percent(12.34), m.milliseconds(0.04), m.milliseconds(1500), m.count(1234567),
    m.duration(0.42), m.duration(119), m.duration(7200), m.counted(1, 'broker'),
    m.counted(2, 'broker'), m.ranges([7, 1, 0, 2]), m.listed([1, 2, 3], 2), m.dateAndTime(9e18)])"),
            R"(["0","1 k","12.3 k","1.54 kB","2.5 GB/s","12.3 %","0.04 ms","1.5 s",)"
            R"("1,234,567","0.4 s","119 s","2 h","1 broker","2 brokers","0–2, 7",)"
            R"("1, 2 and 1 more","9000000000000000000 ms"])");
}

TEST_F(DashboardTest, FormatsRecordsWithoutChangingThem) {
  open(1);
  const auto formatted = [](const std::string& arguments) {
    return call("record_formats",
                "const format = (bytes, as, size = bytes.length) => "
                "Object.values(m.formatField({base64: btoa(bytes), size}, as, 2));"
                "return format(" +
                    arguments + ")");
  };
  EXPECT_EQ(formatted(R"('{"id":9007199254740993, "1":[ ],"s":"a, {b}"}', 'json')"),
            R"(["{\n  \"id\": 9007199254740993,\n  \"1\": [],\n  \"s\": \"a, {b}\"\n}",""])");
  EXPECT_EQ(formatted("'{a', 'json'"), R"(["{a","not JSON"])");
  EXPECT_EQ(formatted(R"('a\xffb', 'text')"), R"(["0000  61 ff  a.\n0002  62     b","not UTF-8"])");
  EXPECT_EQ(formatted(R"('a\x00\xe2\x80\xae', 'text')"), R"(["a\\u0000\\u202e",""])");
  EXPECT_EQ(formatted(R"('caf\xc3', 'text', 9)"), R"(["caf","the first 4 of 9 bytes"])");
}

TEST_F(DashboardTest, AddsUpBrokersAndKeepsThePastWhenOneStops) {
  open(1);
  const std::string sums = call("figures", R"(
    const samples = (from, count, records, time) => Array.from({length: count},
      (_, i) => ({at_ms: from + 10000 * i, records_in: records, produce_ms_p99: time}));
    const histories = new Map([[1, samples(103000, 5, 10, 5)], [2, samples(107000, 2, 1, null)]]);
    return m.together(histories, 10000)
      .map((each) => [each.at_ms, each.records_in, each.produce_ms_p99, each.absent]))");
  EXPECT_EQ(sums,
            "[[100000,11,5,[]],[110000,11,5,[]],[120000,10,5,[2]],[130000,10,5,[2]],"
            "[140000,10,5,[2]]]");
}

TEST_F(DashboardTest, PutsErrorsFirstAndWarnsOfAFullDisk) {
  open(1);
  EXPECT_EQ(call("findings", R"(
    const problem = (kind, severity, subject) => ({kind, severity, subject, cause: '', advice: ''});
    return m.findingsOf({
      report: {incidents: [], problems: [
        problem('group-behind', 'notice', 'group a'), problem('group-behind', 'notice', 'group b'),
        {...problem('offline', 'error', 't-1'), is_part_of_incident: true},
        problem('disk-filling', 'warning', 'broker 2'),
        problem('transaction-hanging', 'error', 't-0')]},
    }).map(({title}) => title))"),
            R"(["Hanging transaction: t-0","A disk is filling up: broker 2",)"
            R"("Consumer lag: group a and 1 more"])");
}

}  // namespace
}  // namespace quokka
