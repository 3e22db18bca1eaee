// Runs the balancer in a cluster that has Apache Kafka brokers.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include "integration-tests/faults/fault_run.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/mixed/mixed_fixture.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::balancer_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class MixedBalancerTest : public MixedFixture {};

TEST_P(MixedBalancerTest, KafkaBrokersTakePartAndTheirThrottlesAreRemoved) {
  constexpr int kPartitions = 6, kRecords = 600;
  Scene scene(options_);
  const std::string servers = scene.cluster().bootstrap();
  const auto quokka = [&](const std::string& words) {
    return shell(fmt::format("timeout 120 {} {} --bootstrap-server {}",
                             shell_quoted(built_programs_directory() + "/quokka-tools"), words,
                             servers));
  };
  const auto configs = [&] {
    return scene.znodes().text("/config/topics/moved").value_or("") +
           scene.znodes().text(fmt::format("/config/brokers/{}", one_of_kafka())).value_or("");
  };
  scene.move_controller(one_of_kafka());
  for (const char* words : {"balance --execute", "balance --status"}) {
    const ShellResult result = quokka(words);
    EXPECT_EQ(result.status, 1);
    EXPECT_THAT(result.output, HasSubstr("runs Apache Kafka"));
  }

  scene.move_controller(one_of_quokka());
  KafkaAdmin(servers).create_topic_and_wait("moved", kPartitions, 1, {});
  KafkaProducer producer(servers, {{"acks", "all"}, {"batch.size", "16000"}});
  for (int i = 0; i < kRecords; ++i)
    producer.send("moved", i % kPartitions, std::string(40'000, 'x'));
  producer.flush_all_delivered();
  const ShellResult started =
      quokka("replication-factor --topic moved --to 3 --throttle 20000 --execute");
  ASSERT_EQ(started.status, 0) << started.output;
  EXPECT_TRUE(eventually(30'000, [&] {
    const std::string now = configs();
    return now.contains(R"("follower.replication.throttled.rate":"20000")") &&
           now.contains("follower.replication.throttled.replicas");
  })) << configs();

  scene.move_controller(one_of_kafka());
  scene.move_controller(one_of_quokka());
  const ShellResult finished = quokka("balance --resume --throttle 50000000 --execute --wait");
  ASSERT_EQ(finished.status, 0) << finished.output;
  eventually(30'000, [&] { return !configs().contains("throttled"); });
  EXPECT_THAT(configs(), Not(HasSubstr("throttled")));
  for (int32_t partition = 0; partition < kPartitions; ++partition)
    EXPECT_EQ(scene.znodes().partition_state("moved", partition).value().isr.size(), 3u);
  EXPECT_EQ(records_of(servers, "moved", kPartitions).size(), size_t{kRecords});
}

INSTANTIATE_TEST_SUITE_P(OneQuokkaTwoKafka, MixedBalancerTest, one_quokka_two_kafka);

}  // namespace
}  // namespace quokka::balancer_test
