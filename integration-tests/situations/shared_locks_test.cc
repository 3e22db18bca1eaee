// Counts the locks that the produce and fetch requests of different partitions have in common.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/preload_path.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/fetch.h"
#include "protocol/records/batch_builder.h"
#include "tools/client/produce_call.h"

namespace quokka::shared_locks_test {
namespace {

constexpr int32_t kLoops = 16, kRounds = 200;
constexpr Duration kTimeout = Duration::seconds(60);

// One connection, which writes and reads one partition.
class Application {
 public:
  Application(const std::string& address, int32_t partition)
      : client_({.servers = *parse_servers(address)}, [](const std::string&) {}),
        connection_(*client_.any_broker().value()),
        partition_(partition) {}

  void produce_and_fetch(int32_t round) {
    const CompressionCodec codec = round % 2 == 0 ? CompressionCodec::NONE : CompressionCodec::LZ4;
    BatchFields fields;
    fields.compression.codec = codec;
    fields.producer_id = ProducerId(partition_.value);
    fields.producer_epoch = ProducerEpoch(0);
    fields.base_sequence = round;
    BatchBuilder builder(fields);
    builder.add(WaitingLoop().wall_now().ms, std::nullopt, bytes_of("record"));
    const std::vector<uint8_t> batch = builder.build();
    ProduceRequestBuilder produce("t", -1, kTimeout);
    produce.add(partition_, batch);
    const auto produced = connection_.call<ProduceResponse>(produce.build(), kTimeout).value();
    ASSERT_EQ(produce_result(produced.message, partition_).value(), Offset(round));

    FetchRequest::FetchTopic::FetchPartition wanted;
    wanted.partition = partition_;
    wanted.fetch_offset = Offset(round);
    wanted.partition_max_bytes = 1 << 20;
    FetchRequest::FetchTopic topic;
    topic.topic_id = topic_id_;
    topic.partitions = {&wanted, 1};
    FetchRequest fetch;
    fetch.topics = {&topic, 1};
    // Java's consumers use a fetch session, and librdkafka's do not.
    const bool has_session = partition_.value % 2 == 0;
    fetch.session_id = session_id_;
    fetch.session_epoch = has_session ? round : -1;
    const auto fetched = connection_.call<FetchResponse>(fetch, kTimeout).value();
    session_id_ = fetched.message.session_id;
    ASSERT_EQ(session_id_ != 0, has_session);
    ASSERT_EQ(fetched.message.responses.front().partitions.front().records.bytes->size(),
              batch.size());
  }

 private:
  BlockingClient client_;
  BlockingConnection& connection_;
  const PartitionIndex partition_;
  const TopicId topic_id_ =
      client_.metadata(std::vector<std::string>{"t"}, false)->message.topics.front().topic_id;
  int32_t session_id_ = 0;
};

TEST(SharedLocksTest, RequestsForDifferentPartitionsShareNoLock) {
  LocalCluster cluster({.brokers = 1, .start_brokers = false});
  const std::string counts = cluster.directory() + "/locks";
  cluster.start_broker(1,
                       {{"num.network.threads", std::to_string(kLoops)},
                        {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                        {"allow.everyone.if.no.acl.found", "true"}},
                       {{"LD_PRELOAD", preload_path("counted_locks")}, {"COUNTED_LOCKS", counts}});
  cluster.wait_until_ready(1);
  KafkaAdmin(cluster.bootstrap()).create_topic_and_wait("t", kLoops, 1);
  {
    std::map<int32_t, Application> applications;
    for (int32_t i = 0; i < kLoops; ++i) applications.try_emplace(i, cluster.address(1), i);
    for (int32_t round = 0; round < kRounds; ++round)
      for (auto& [partition, each] : applications)
        ASSERT_NO_FATAL_FAILURE(each.produce_and_fetch(round));
  }
  ASSERT_EQ(cluster.stop_broker(1), 0);

  std::map<std::string, std::set<std::string>> loops_of;
  std::map<std::string, std::string> callers_of;
  std::set<std::string> loops;
  std::ifstream file(counts);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    std::string loop, mutex;
    int64_t count = 0;
    words >> loop >> mutex >> count;
    if (count < kRounds / 2) continue;
    loops.insert(loop);
    loops_of[mutex].insert(loop);
    std::getline(words, callers_of[mutex]);
  }
  ASSERT_FALSE(loops.empty());
  if (std::ssize(loops) < kLoops / 2) GTEST_SKIP() << "a cgroup limits the number of loops";
  for (const auto& [mutex, users] : loops_of)
    EXPECT_EQ(users.size(), 1U) << "addr2line -fCe quokka-broker" << callers_of[mutex];
}

}  // namespace
}  // namespace quokka::shared_locks_test
