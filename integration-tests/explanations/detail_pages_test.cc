// Tests /api/topic, /api/broker and /api/records against real brokers.
#include <gmock/gmock.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

// Returns the status, a blank and the body.
std::string detail_page(const LocalCluster& cluster, int broker, const std::string& target,
                        const std::string& password = "") {
  const Result<HttpResponse> response =
      send_http({"http://" + cluster.admin_address(broker) + target,
                 nullptr,
                 Duration::seconds(30),
                 {"Quokka-Records-Password: " + password}});
  return response ? std::to_string(response->status) + " " + response->body
                  : response.error().message;
}

// Waits until the page contains `text`, and returns the last response.
std::string await_detail_page(const LocalCluster& cluster, int broker, const std::string& target,
                              const std::string& text, const std::string& password = "") {
  std::string page;
  const bool has_text = eventually(30'000, [&] {
    page = detail_page(cluster, broker, target, password);
    return page.contains(text);
  });
  EXPECT_TRUE(has_text) << target << " lacks " << text << ": " << page;
  return page;
}

std::string detail_field(const std::string& page, const char* pointer) {
  return boost::json::serialize(boost::json::parse(page.substr(4)).at_pointer(pointer));
}

TEST(DetailPages, AnyBrokerShowsRecordsUntilTheClusterGetsSecurity) {
  ClusterOptions options;
  options.keys = {{"quokka.admin.records.enable", "true"},
                  {"transaction.state.log.num.partitions", "1"}};
  LocalCluster cluster(options);
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("orders", 1, 3, {{"retention.ms", "-1"}});
  {
    KafkaProducer producer(cluster.bootstrap(),
                           {{"compression.type", "zstd"}, {"enable.idempotence", "true"}});
    for (const int64_t time_ms : {1000, 2000})
      producer.send("orders",
                    {0, -1, time_ms, "key", std::string(300, 'v'), {{"h", std::nullopt}}});
    producer.flush_all_delivered();
    TransactionalClient transactions(cluster.bootstrap(), "writer");
    transactions.begin();
    transactions.send("orders", 0, "aborted");
    transactions.flush();
    transactions.abort();
  }

  const std::string records = "/api/records?topic=orders&partition=0";
  for (const int broker : cluster.broker_ids()) {
    const std::string newest =
        await_detail_page(cluster, broker, records + "&limit=1", R"("next_offset":4,"aborted":1)");
    EXPECT_EQ(detail_field(newest, "/records/0/offset"), "1");
    EXPECT_EQ(detail_field(newest, "/records/0/key"), R"({"base64":"a2V5","size":3})");
    EXPECT_EQ(detail_field(newest, "/records/0/headers/0/value"), "null");
    const std::string topic =
        await_detail_page(cluster, broker, "/api/topic?topic=orders", R"("is_incomplete":false)");
    EXPECT_EQ(detail_field(topic, "/partitions/0/log_end"), "4");
    EXPECT_THAT(topic, testing::HasSubstr(R"({"name":"retention.ms","value":"-1")"));
  }
  await_detail_page(cluster, 1, records + "&time_ms=1500", R"("records":[{"offset":1,)");
  const std::string broker =
      await_detail_page(cluster, 1, "/api/broker?broker=2", R"("is_incomplete":false)");
  EXPECT_EQ(detail_field(broker, "/is_quokka"), "true");
  EXPECT_NE(detail_field(broker, "/log_dirs/0/usable_bytes"), "null");
  EXPECT_TRUE(eventually(10'000, [&] {
    return cluster.broker(1).output().contains("127.0.0.1 reads records of orders-0");
  }));

  cluster.start_broker(4, {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                           {"super.users", "User:ANONYMOUS"},
                           {"quokka.admin.records.password", "hunter 2"}});
  cluster.wait_until_ready(4);
  await_detail_page(cluster, 1, records, "403 Records are closed");
  EXPECT_THAT(detail_page(cluster, 4, records), testing::StartsWith("403"));
  EXPECT_THAT(detail_page(cluster, 4, records, "hunter"), testing::StartsWith("403"));
  await_detail_page(cluster, 4, records, R"("records":[{"offset":0,)", "hunter%202");
  EXPECT_THAT(cluster.broker(4).output(), testing::Not(testing::HasSubstr("hunter")));
}

}  // namespace
}  // namespace quokka
