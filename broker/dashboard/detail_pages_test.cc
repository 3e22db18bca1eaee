#include "broker/dashboard/detail_pages.h"

#include <gmock/gmock.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "broker/log/testing/test_log.h"
#include "broker/peers/testing/scripted_leader.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/list_offsets.h"

namespace quokka {
namespace {

// Broker 2 leads orders-0 and is played by the test. Broker 3 has the only in-sync replica of
// orders-1 and is down.
class DetailPagesTest : public ::testing::Test {
 protected:
  using Response = std::shared_ptr<LateAnswer>;

  DetailPagesTest() {
    set_cluster(SecurityProtocol::PLAINTEXT);
    zookeeper_.put("/config/topics/orders",
                   R"({"version":1,"config":{"min.insync.replicas":"2","a.secret":"hunter2"}})");
    zookeeper_.put("/brokers/topics/orders", R"({"version":2,"partitions":{"0":[2,3],"1":[3,2]},)"
                                             R"("adding_replicas":{"0":[3]}})");
    loop_.run_ready();
    start({{"quokka.admin.records.enable", "true"}, {"log.retention.hours", "1"}});
  }

  void set_cluster(SecurityProtocol second_listener) {
    const BrokerId two(2), three(3);
    TopicView orders{"orders", {}, {}};
    orders.partitions.push_back({PartitionIndex(0), two, {}, {}, {}, {two}, {two, three}, {}});
    orders.partitions.push_back(
        {PartitionIndex(1), kNoLeader, {}, {}, {}, {three}, {three, two}, {}});
    const std::vector<Endpoint> endpoints{
        {"INTERNAL", "b2", 1, 0}, {"OUTSIDE", "b2", 2, static_cast<int16_t>(second_listener)}};
    view_.apply({two, ControllerEpoch(1), {{two, endpoints, std::nullopt}}, {orders}});
  }
  void start(Properties file, Authorizer::Settings acls = {}, const std::string& principal = "") {
    detail_pages_.reset();
    ConfigSnapshot snapshot;
    snapshot.sources.fixed = std::move(file);
    configuration_.set(std::move(snapshot));
    authorizer_.emplace(std::move(acls));
    LinkSettings link{"INTERNAL", "test"};
    link.request_timeout = ClusterQueries::kTimeout;
    link.user = principal;
    detail_pages_.emplace(PagePorts{loop_, pool_, leader_, view_, session_, *authorizer_,
                                    configuration_, topic_configs_},
                          link);
    detail_pages_->add_to(pages_, private_pages_);
  }

  Response settled(const AdminAnswer& answer) {
    run_all(pool_, loop_);
    return answer.late;
  }
  Response get(const std::string& path, const std::string& query) {
    return settled(pages_.at(path)(query));
  }
  Response get_records(const std::string& query = "topic=orders&partition=0",
                       std::optional<std::string> password = std::nullopt) {
    return settled(private_pages_.at("/api/records")({query, "10.0.0.1", std::move(password)}));
  }
  // The status and the body, or "pending".
  std::string text(const Response& response) {
    run_all(pool_, loop_);
    const std::optional<AdminAnswer> answer = response->take();
    return answer ? std::to_string(answer->status) + " " + answer->body : "pending";
  }
  boost::json::value json_of(const Response& response) {
    return boost::json::parse(text(response).substr(4));
  }
  static std::string part(const boost::json::value& page, const char* pointer) {
    return boost::json::serialize(page.at_pointer(pointer));
  }

  // Responds to the pending ListOffsets requests for a log with the offsets 10 to 19, and to
  // DescribeLogDirs. With an `error`, both fail as they do when they are denied.
  void respond(ErrorCode error = ErrorCode::NONE) {
    while (leader_.unanswered() > 0) {
      if (leader_.requests().front().key == ApiKey::DESCRIBE_LOG_DIRS) {
        using Directory = DescribeLogDirsResponse::DescribeLogDirsResult;
        Directory::DescribeLogDirsTopic::DescribeLogDirsPartition replica{PartitionIndex(0), 700};
        Directory::DescribeLogDirsTopic hosted{"orders", {&replica, 1}};
        std::vector<Directory> directories{{ErrorCode::NONE, "/a", {&hosted, 1}},
                                           {ErrorCode::KAFKA_STORAGE_ERROR, "/b", {}}};
        DescribeLogDirsResponse response;
        if (error == ErrorCode::NONE) response.results = directories;
        leader_.answer(response);
        continue;
      }
      if (leader_.requests().front().key != ApiKey::LIST_OFFSETS) return;
      const int64_t timestamp =
          leader_.expect<ListOffsetsRequest>().topics[0].partitions[0].timestamp;
      using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
      Topic::ListOffsetsPartitionResponse listed;
      listed.partition_index = PartitionIndex(0);
      listed.error_code = error;
      if (timestamp < 0) listed.offset = Offset(timestamp == OffsetLookup::kEarliest ? 10 : 20);
      Topic orders{"orders", {&listed, 1}};
      leader_.answer(ListOffsetsResponse{0, {&orders, 1}});
    }
  }

  ManualLoop loop_;
  testing::ManualPool pool_;
  testing::ScriptedLeader leader_{loop_};
  FakeZookeeper zookeeper_{loop_};
  FakeSession session_{zookeeper_, loop_};
  ViewHolder view_;
  std::optional<Authorizer> authorizer_;
  Configuration configuration_{{}};
  TopicConfigs topic_configs_{{}};
  std::optional<DetailPages> detail_pages_;
  std::map<std::string, AdminEndpoint::Page> pages_;
  std::map<std::string, AdminEndpoint::PrivatePage> private_pages_;
};

using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST_F(DetailPagesTest, TheTopicPageShowsWhatIsKnownAndMarksTheRest) {
  const Response response = get("/api/topic", "topic=orders");
  respond();
  const auto page = json_of(response);
  EXPECT_EQ(part(page, "/records"), "10");
  EXPECT_EQ(part(page, "/bytes"), "700");
  EXPECT_EQ(part(page, "/is_incomplete"), "true");
  EXPECT_EQ(part(page, "/records_access"), R"("open")");
  EXPECT_EQ(part(page, "/partitions/0/state"), R"("offline")");
  EXPECT_EQ(part(page, "/partitions/0/log_end"), "null");
  EXPECT_EQ(part(page, "/partitions/1/state"), R"("under-min-isr")");
  EXPECT_EQ(part(page, "/partitions/1/offline_replicas"), "[3]");
  EXPECT_EQ(part(page, "/partitions/1/is_reassigning"), "true");
  EXPECT_EQ(
      part(page, "/configs"),
      R"([{"name":"min.insync.replicas","value":"2","default":"1","source":"topic"},)"
      R"({"name":"retention.ms","value":"3600000","default":"604800000","source":"broker"}])");
}

TEST_F(DetailPagesTest, PagesDoNotWaitForALeaderThatHangsOrForZooKeeper) {
  session_.disconnect();
  const Response of_topic = get("/api/topic", "topic=orders"),
                 of_broker = get("/api/broker", "broker=2");
  loop_.advance(ClusterQueries::kTimeout);
  const auto page = json_of(of_topic);
  for (const char* unknown : {"/records", "/bytes", "/configs", "/partitions/1/is_reassigning"})
    EXPECT_EQ(part(page, unknown), "null") << unknown;
  EXPECT_EQ(part(page, "/records_access"), R"("off")");
  EXPECT_THAT(text(of_broker), HasSubstr("Broker 2 did not respond"));
}

TEST_F(DetailPagesTest, TheBrokerPageServesOldBrokersAndThoseThatAreDown) {
  const Response response = get("/api/broker", "broker=2");
  leader_.answer(ApiVersionsResponse());
  EXPECT_EQ(leader_.version(), 1);
  respond();
  const auto page = json_of(response);
  EXPECT_EQ(part(page, "/log_dirs/0/bytes"), "700");
  EXPECT_EQ(part(page, "/log_dirs/0/total_bytes"), "null");
  EXPECT_EQ(part(page, "/log_dirs/1/bytes"), "null");
  EXPECT_EQ(part(page, "/topics"),
            R"([{"topic":"orders","replicas":2,"leaders":1,"out_of_sync":1,"bytes":700}])");
  const auto down = json_of(get("/api/broker", "broker=3"));
  EXPECT_EQ(part(down, "/log_dirs"), "null");
  EXPECT_EQ(part(down, "/topics/0/out_of_sync"), "2");
}

TEST_F(DetailPagesTest, RejectsBadQueriesWithoutAskingABroker) {
  EXPECT_THAT(text(get("/api/topic", "topic=other")), StartsWith("404"));
  EXPECT_THAT(text(get("/api/topic", "topic=%zz")), StartsWith("400 The parameter topic has"));
  EXPECT_THAT(text(get("/api/broker", "broker=9")), StartsWith("404"));
  EXPECT_THAT(text(get("/api/broker", "broker=4294967298")), StartsWith("400"));
  for (const char* query : {"", "&partition=-1", "&partition=0&offset=x", "&partition=0&time_ms=-2",
                            "&partition=0&offset=1&time_ms=1"})
    EXPECT_THAT(text(get_records(std::string("topic=orders") + query)), StartsWith("400")) << query;
  EXPECT_THAT(text(get_records("topic=orders&partition=2")), StartsWith("404"));
  EXPECT_THAT(text(get_records("topic=orders&partition=1")), HasSubstr("has no leader"));
  EXPECT_EQ(leader_.connections(), 0u);
}

TEST_F(DetailPagesTest, ExplainsOffsetsOutsideTheLog) {
  const auto read = [&](const std::string& from) {
    const Response response = get_records("topic=orders&partition=0&" + from);
    respond();
    return text(response);
  };
  EXPECT_EQ(read("offset=9"), "400 Offset 9 is out of range: orders-0 has the offsets 10 to 19.\n");
  EXPECT_THAT(read("offset=21"), StartsWith("400"));
  EXPECT_THAT(read("offset=20"), HasSubstr(R"("records":[])"));
  EXPECT_THAT(read("time_ms=5"), HasSubstr(R"("next_offset":20)"));
}

TEST_F(DetailPagesTest, LimitsConcurrentReadsAndFreesThemAfterATimeout) {
  std::vector<Response> reads(RecordsPage::kReadsMax);
  for (Response& each : reads) each = get_records();
  EXPECT_THAT(text(get_records()), StartsWith("429"));
  respond();
  loop_.advance(ClusterQueries::kFetchTimeout);
  for (const Response& each : reads) EXPECT_THAT(text(each), StartsWith("503 Broker 2 did not"));
  EXPECT_EQ(text(get_records()), "pending");
}

TEST_F(DetailPagesTest, RecordsAreOffByDefaultAndObeyThePassword) {
  start({});
  EXPECT_THAT(text(get_records()), StartsWith("403 Records are turned off"));
  start({{"quokka.admin.records.enable", "true"}, {"quokka.admin.records.password", "a+ü"}});
  EXPECT_THAT(text(get_records()), StartsWith("403 Records need"));
  EXPECT_THAT(text(get_records("topic=other", "%")),
              StartsWith("403 The records password is wrong"));
  EXPECT_EQ(leader_.connections(), 0u);
  set_cluster(SecurityProtocol::SSL);
  EXPECT_EQ(text(get_records("topic=orders&partition=0", "a%2B%C3%BC")), "pending");
}

TEST_F(DetailPagesTest, SecurityThatAppearsLaterClosesTheRecords) {
  set_cluster(SecurityProtocol::SASL_SSL);
  EXPECT_THAT(text(get_records()), StartsWith("403 Records are closed because broker 2 has"));
  set_cluster(SecurityProtocol::PLAINTEXT);

  ConfigSnapshot secured;
  secured.config.listeners.bound.push_back({"ADDED", SecurityProtocol::SSL, "", 1});
  configuration_.set(secured);
  EXPECT_THAT(text(get_records()), HasSubstr("this broker has the SSL listener ADDED"));
  configuration_.set({});

  zookeeper_.put("/kafka-acl/Topic", "");
  EXPECT_THAT(text(get_records()), HasSubstr("has or had an authorizer"));
  zookeeper_.erase("/kafka-acl/Topic");
  session_.disconnect();
  EXPECT_THAT(text(get_records()), StartsWith("503 Records are closed until ZooKeeper"));
  EXPECT_EQ(leader_.connections(), 0u);
}

TEST_F(DetailPagesTest, SendsNoRequestThatTheAclsDeny) {
  start({{"quokka.admin.records.enable", "true"}, {"quokka.admin.records.password", "p"}},
        {.enabled = true, .super_users = {}}, "User:broker");
  EXPECT_THAT(text(get("/api/topic", "topic=orders")), HasSubstr(R"("records":null)"));
  EXPECT_EQ(text(get_records("topic=orders&partition=0", "p")),
            "503 The brokers' principal User:broker lacks the permission Read on topic orders.\n");
  EXPECT_EQ(leader_.connections(), 0u);
}

TEST_F(DetailPagesTest, RepeatsADeniedRequestOnlyAfterAWhile) {
  get("/api/topic", "topic=orders");
  respond(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  get("/api/topic", "topic=orders");
  EXPECT_EQ(leader_.unanswered(), 0u);
  loop_.advance(BrokerPermissions::kDenialKept);
  get("/api/topic", "topic=orders");
  EXPECT_EQ(leader_.unanswered(), 3u);
}

}  // namespace
}  // namespace quokka
