// quokka remote and the deletion of tiered topics, with real brokers and librdkafka.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <filesystem>

#include "coord/remote/layout.h"
#include "coord/topics/restored_topic.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"
#include "integration-tests/tiering/s3_server.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/remote/store_catalog.h"

namespace quokka::remote_commands {
namespace {

using ::testing::HasSubstr;
using Values = std::vector<std::string>;

constexpr int kWaitMs = 60'000;

std::string run_tool(const std::string& words, int expected_status = 0) {
  const ShellResult result = shell(fmt::format(
      "timeout 120 {} {}", shell_quoted(built_programs_directory() + "/quokka-tools"), words));
  if (result.status == expected_status) return result.output;
  throw std::runtime_error(
      fmt::format("{} exited with {}:\n{}", words, result.status, result.output));
}

void await(const std::string& expectation, const std::function<bool()>& condition) {
  if (!eventually_slowly(kWaitMs, condition)) throw std::runtime_error("Timed out: " + expectation);
}

// A cluster with tiered storage. Its topic is named t, and has two partitions.
struct Site {
  Site(int brokers, const StoreConfigs& configs)
      : servers({.brokers = brokers, .keys = keys_with(configs)}),
        store(*open_object_store(configs)) {}

  static BrokerKeys keys_with(BrokerKeys keys) {
    keys.insert({{"remote.log.storage.system.enable", "true"},
                 {"remote.log.manager.task.interval.ms", "100"},
                 {"remote.log.manager.task.retry.backoff.ms", "100"},
                 {"remote.log.manager.task.retry.backoff.max.ms", "200"},
                 {"transaction.state.log.num.partitions", "1"},
                 {"transaction.state.log.replication.factor", "1"},
                 {"transaction.state.log.min.isr", "1"},
                 {"auto.create.topics.enable", "false"}});
    return keys;
  }

  std::string tool(const std::string& words, int expected_status = 0) const {
    return run_tool(words + " --bootstrap-server " + servers.bootstrap(), expected_status);
  }

  void create_topic() const {
    KafkaAdmin admin(servers.bootstrap());
    const ClientKeys configs{{"remote.storage.enable", "true"},
                             {"segment.bytes", "1024"},
                             {"local.retention.ms", "100"}};
    await("the topic is created", [&] {
      const auto replicas = static_cast<int>(servers.broker_ids().size());
      return admin.create_topic("t", 2, replicas, configs) == RdKafka::ERR_NO_ERROR;
    });
  }

  // Every second transaction is aborted. Each takes three offsets of each partition.
  void write(int transactions, Values& committed) const {
    TransactionalClient producer(servers.bootstrap(), "writer");
    for (int i = 0; i < transactions; ++i) {
      const bool commits = i % 2 == 0;
      producer.begin();
      for (const int32_t partition : {0, 0, 1, 1}) {
        const auto value = fmt::format("{:<150}", commits ? std::ssize(committed) : -1);
        producer.send("t", partition, value);
        if (commits) committed.push_back(value);
      }
      producer.flush();
      commits ? producer.commit() : producer.abort();
    }
  }

  // Waits until no replica has a local segment below `end`.
  void await_remote_only(int64_t end) const {
    const std::string active = fmt::format("{:020}.log", end);
    for (const int id : servers.broker_ids()) {
      for (const char* partition : {"/t-0", "/t-1"}) {
        await("the local segments are deleted", [&] {
          std::error_code ignored;
          Values logs;
          const std::string directory = servers.data_directory(id) + partition;
          for (const auto& file : std::filesystem::directory_iterator(directory, ignored))
            if (file.path().extension() == ".log") logs.push_back(file.path().filename());
          return logs == Values{active};
        });
      }
    }
  }

  Values fill() const {
    Values committed;
    create_topic();
    write(6, committed);
    await_remote_only(18);
    return committed;
  }

  void expect_values(const Values& committed) const {
    EXPECT_THAT(await_committed_values(servers.bootstrap(), "t", 2, committed.size()),
                ::testing::UnorderedElementsAreArray(committed));
  }

  LocalCluster servers;
  const std::shared_ptr<ObjectStore> store;
};

StoreConfigs directory_store(const ConfigFiles& files) {
  return {{kStoreUrlKey, "file://" + files.directory()}};
}

// The producer reset takes one offset.
void expect_restored(const Site& site, const std::string& output, Values committed) {
  EXPECT_THAT(output, ::testing::ContainsRegex("\n0 +0 +19 *\n1 +0 +19 *\n"));
  site.expect_values(committed);
  EXPECT_EQ(all_values(site.servers.bootstrap(), "t", 2).size(), 24u);
  site.write(2, committed);
  site.await_remote_only(25);
  site.expect_values(committed);
  EXPECT_THAT(run_tool("remote verify --deep --config " + site.servers.properties_file(1)),
              HasSubstr("Found 0 problems in 1 topic"));
}

TEST(RemoteRestore, ATopicOutlivesItsClusterAsACopyAndByATakeOver) {
  const ConfigFiles files, first, second;
  std::optional<S3Server> s3;
  if (S3Server::is_installed()) s3.emplace();
  const StoreConfigs source = s3 ? s3->configs("old") : directory_store(first);
  std::string properties;
  for (const auto& [key, value] : source) properties += key + "=" + value + "\n";
  const std::string config = " --config " + files.write("store.properties", properties);

  const Values committed = Site(1, source).fill();
  const std::string listing = run_tool("remote list" + config);
  {
    const Site site(1, s3 ? s3->configs("copy") : directory_store(second));
    await("the store has its marker", [&] { return read_store_marker(*site.store).ok(); });
    expect_restored(site, site.tool("remote restore --all" + config), committed);
  }
  Site site(2, source);
  const std::string restore = "remote restore --topic t" + config;
  EXPECT_THAT(site.tool(restore, 1), HasSubstr("--take-over"));
  EXPECT_THAT(site.tool(restore + " --take-over --replication-factor 3", 1),
              HasSubstr("--replication-factor"));
  EXPECT_THAT(site.tool(restore + " --take-over --topic-config no.such.key=1", 1),
              HasSubstr("no.such.key"));
  EXPECT_EQ(run_tool("remote list" + config), listing);

  expect_restored(site, site.tool(restore + " --take-over --replication-factor 2"), committed);
  EXPECT_THAT(site.tool(restore), HasSubstr("already has topic t"));
  const RestoredTopic twin{read_store_marker(*site.store)->marker.store_id,
                           read_catalog(*site.store, {})->at(0).id, LeaderEpoch(1)};
  EXPECT_EQ(KafkaAdmin(site.servers.bootstrap())
                .create_topic("twin", 1, 1,
                              {{"remote.storage.enable", "true"},
                               {kRestoreConfig, encode_restored_topic(twin)}}),
            RdKafka::ERR_INVALID_REQUEST);
  ClusterZnodes znodes(site.servers.zookeeper_connect());
  EXPECT_THAT(*znodes.text("/config/topics/t"), ::testing::Not(HasSubstr("restore")));
}

TEST(RemoteRestore, ATopicThatZookeeperHasLostKeepsTheRecordsOfBothTiers) {
  const ConfigFiles files;
  Site site(2, directory_store(files));
  KafkaAdmin admin(site.servers.bootstrap());
  const ClientKeys configs{{"remote.storage.enable", "true"}, {"local.retention.ms", "100"}};
  // With one replica, only the right assignment finds the records that are not uploaded.
  await("the topic is created",
        [&] { return admin.create_topic("t", 2, 1, configs) == RdKafka::ERR_NO_ERROR; });
  Values committed;
  site.write(1, committed);
  const std::string verify = "remote verify --url " + site.store->url();
  await("the store has its marker", [&] { return read_store_marker(*site.store).ok(); });
  await("both partitions are uploaded", [&] {
    return ::testing::Value(run_tool("remote list --url " + site.store->url()),
                            ::testing::ContainsRegex("\n0 +0 +3 .*\n1 +0 +3 "));
  });
  site.tool("kafka-configs --alter --topic t --add-config local.retention.ms=3600000");
  site.write(1, committed);

  ClusterZnodes znodes(site.servers.zookeeper_connect());
  const auto leaders = [&] {
    return std::pair(znodes.partition_state("t", 0)->leader,
                     znodes.partition_state("t", 1)->leader);
  };
  const auto before = leaders();
  for (const int id : site.servers.broker_ids()) site.servers.stop_broker(id);
  for (const char* path : {"/partitions/0/state", "/partitions/0", "/partitions/1/state",
                           "/partitions/1", "/partitions", ""})
    znodes.remove(std::string("/brokers/topics/t") + path);
  znodes.remove("/config/topics/t");
  const std::string manifest =
      remote_layout::manifest_key(read_catalog(*site.store, {})->at(0).folder(1));
  ASSERT_TRUE(site.store->remove({&manifest, 1}).ok());
  EXPECT_THAT(run_tool(verify, 2), HasSubstr("quokka remote repair --topic t"));
  EXPECT_THAT(run_tool("remote repair --url " + site.store->url(), 2), HasSubstr("--execute"));
  site.servers.start_all_brokers();

  EXPECT_THAT(site.tool("remote restore --topic t --url " + site.store->url()),
              HasSubstr("still have its logs"));
  EXPECT_EQ(leaders(), before);
  site.expect_values(committed);
  run_tool(verify);
}

TEST(RemoteRecall, EveryReplicaServesAllRecordsWithoutTheStore) {
  const ConfigFiles files;
  Site site(2, directory_store(files));
  const Values committed = site.fill();
  ClusterZnodes znodes(site.servers.zookeeper_connect());

  site.servers.stop_broker(2);
  EXPECT_THAT(site.tool("remote recall --topic t --timeout 1", 1), HasSubstr("Timed out"));
  site.servers.start_broker(2);
  site.servers.wait_until_ready(2);
  site.tool("remote recall --topic t");
  EXPECT_EQ(znodes.text("/config/topics/t"), R"({"version":1,"config":{"segment.bytes":"1024"}})");
  const CatalogTopic topic = read_catalog(*site.store, {})->at(0);
  for (const int32_t index : {0, 1})
    EXPECT_TRUE(list_segment_objects(*site.store, topic.folder(index))->empty());

  std::filesystem::remove_all(files.directory());
  site.servers.stop_broker(2);
  site.expect_values(committed);
  site.servers.start_broker(2);
  site.servers.wait_until_ready(2);
  await("broker 2 is in sync", [&] { return znodes.all_in_sync("t"); });
  site.servers.stop_broker(1);
  site.expect_values(committed);
}

TEST(RemoteDeletion, ObjectsGoDespiteCrashesAndTheNextTopicSeesNone) {
  const ConfigFiles files;
  Site site(2, directory_store(files));
  site.fill();
  const CatalogTopic old = read_catalog(*site.store, {})->at(0);
  ClusterZnodes znodes(site.servers.zookeeper_connect());

  // Each broker leads one partition. The deletion cannot finish while one of them is down.
  const int controller = znodes.controller();
  site.servers.kill_broker(3 - controller);
  znodes.write("/admin/delete_topics/t", "");
  await("the deletion begins", [&] { return znodes.partition_state("t", 0)->leader.value < 0; });
  site.servers.kill_broker(controller);
  site.servers.start_all_brokers();
  await("the topic is deleted", [&] { return !znodes.text("/admin/delete_topics/t"); });

  site.create_topic();
  Values committed;
  site.write(1, committed);
  site.await_remote_only(3);
  await("the deletion record is removed",
        [&] { return znodes.children(std::string(remote_layout::kDeletedTopicsZnode)).empty(); });
  EXPECT_TRUE(read_catalog(*site.store, {.id = old.id})->empty());
  site.expect_values(committed);

  const std::string verify = "remote verify --url " + site.store->url();
  run_tool(verify);
  const std::string folder = read_catalog(*site.store, {})->at(0).folder(1);
  const std::string key = list_segment_objects(*site.store, folder)->begin()->first;
  ASSERT_TRUE(site.store->remove({&key, 1}).ok());
  EXPECT_THAT(run_tool(verify, 2), HasSubstr(key + " is missing"));
}

}  // namespace
}  // namespace quokka::remote_commands
