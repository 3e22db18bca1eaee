// Finds, copies and removes the records that a running broker has set aside.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/explanations/explained_cluster.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka::stray_records_test {
namespace {

using ::testing::HasSubstr;

TEST(StrayRecords, AreListedCopiedAcrossAFailureAndRemoved) {
  const LocalCluster cluster(ClusterOptions{.brokers = 1});
  KafkaAdmin admin(cluster.bootstrap());
  admin.create_topic_and_wait("orders", 1, 1, {{"retention.ms", "-1"}});
  admin.create_topic_and_wait("small", 3, 1,
                              {{"retention.ms", "-1"}, {"max.message.bytes", "1000"}});
  KafkaProducer producer(cluster.bootstrap());
  std::vector<KafkaRecord> sent;
  for (int i = 0; i < 50; ++i) {
    sent.push_back({0, i, 1000 + i, std::to_string(i), std::nullopt, {{"a", "b"}, {"c", {}}}});
    if (i > 0) sent.back().value = std::string(i == 30 ? 2000 : 50, 'v');
    producer.send("orders", sent.back());
  }
  producer.flush_all_delivered();
  const std::string log = cluster.data_directory(1) + "/orders-0";
  const std::string stray = log + "." + std::string(32, '0') + "-stray";
  std::filesystem::create_directory(stray);
  std::filesystem::copy(log + "/00000000000000000000.log", stray);
  EXPECT_THAT(await_problem(cluster, 1, "stray-directory", "orders-0", "only copy").advice,
              HasSubstr(stray));

  const std::string tool = program_directory() + "/quokka-tools stray --directory " + stray;
  const std::string copy = tool + " --bootstrap-server " + cluster.bootstrap() + " --copy-to ";
  EXPECT_THAT(shell(copy + "missing --execute").output, HasSubstr("missing does not exist"));
  EXPECT_THAT(shell(copy + "small --partition 3").output, HasSubstr("small-3 does not exist"));
  EXPECT_THAT(shell_or_throw(copy + "small"), HasSubstr("append 50 records to small-0"));
  admin.create_topic_and_wait("brief", 1, 1, {{"retention.ms", "60000"}});
  EXPECT_THAT(shell(copy + "brief --execute").output, HasSubstr("Nothing was copied"));
  shell_or_throw(copy + "brief --execute --force");
  const ShellResult failed = shell(copy + "small --execute");
  EXPECT_NE(failed.status, 0);
  EXPECT_THAT(failed.output, HasSubstr("--from-offset 30."));
  shell_or_throw(program_directory() + "/quokka-tools kafka-configs --bootstrap-server " +
                 cluster.bootstrap() + " --alter --topic small --delete-config max.message.bytes");
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return shell(copy + "small --from-offset 30 --execute").status == 0;
  }));
  const std::vector<KafkaRecord> copied = records_of(cluster.bootstrap(), "small");
  ASSERT_EQ(copied.size(), sent.size());
  const auto content = [](const KafkaRecord& each) {
    return std::tie(each.partition, each.timestamp_ms, each.key, each.value, each.headers);
  };
  for (size_t i = 0; i < sent.size(); ++i) EXPECT_EQ(content(copied[i]), content(sent[i]));

  shell_or_throw(tool + " --remove --execute");
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    return !problem_told_by(cluster, 1, "stray-directory", "orders-0");
  }));
}

}  // namespace
}  // namespace quokka::stray_records_test
