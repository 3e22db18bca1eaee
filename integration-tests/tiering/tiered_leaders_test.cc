// The controller's part in tiered storage: who leads a tiered partition, and in which leader epoch.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>

#include "integration-tests/clients/cluster_fixture.h"

namespace quokka::tiered_leaders_test {
namespace {

namespace fs = std::filesystem;

constexpr int kWaitMs = 60'000;

void set_epoch_of_manifest(const fs::path& store, int epoch) {
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(store)) {
    const fs::path& path = entry.path();
    if (path.filename() != "manifest.json") continue;
    const std::string text(std::istreambuf_iterator<char>(std::ifstream(path).rdbuf()), {});
    std::ofstream(path) << std::regex_replace(text, std::regex(R"("leader_epoch": ?[0-9]+)"),
                                              R"("leader_epoch":)" + std::to_string(epoch),
                                              std::regex_constants::format_first_only);
  }
}

TEST(TieredLeaders, OneWithoutTheStoreHandsOverAndTheNextOvertakesTheEpochOfTheManifest) {
  LocalCluster cluster({.brokers = 2, .start_brokers = false});
  const std::string store = cluster.directory() + "/store";
  const auto mount_of = [&](int id) { return store + "-" + std::to_string(id); };
  fs::create_directory(store);
  for (const int id : {1, 2}) {
    fs::create_directory_symlink(store, mount_of(id));
    cluster.start_broker(id, {{"remote.log.storage.system.enable", "true"},
                              {"quokka.remote.storage.url", "file://" + mount_of(id)},
                              {"remote.log.manager.task.interval.ms", "100"}});
  }
  cluster.start_all_brokers();
  ClusterZnodes znodes(cluster.zookeeper_connect());
  KafkaAdmin admin(cluster.bootstrap());
  admin.create_topic_and_wait("archive", 1, 2,
                              {{"remote.storage.enable", "true"}, {"local.retention.ms", "100"}});
  admin.create_topic_and_wait("plain", 2, 2);
  const int first = znodes.partition_state("archive", 0)->leader.value, second = 3 - first;
  KafkaProducer producer(cluster.bootstrap());
  const auto uploads = [&](int leader, const char* segment) {
    producer.send("archive", 0, "record");
    producer.flush_all_delivered();
    return eventually_slowly(kWaitMs, [&] {
      return !fs::exists(cluster.data_directory(leader) + "/archive-0/" + segment);
    });
  };
  ASSERT_TRUE(uploads(first, "00000000000000000000.log"));

  fs::remove(mount_of(first));
  set_epoch_of_manifest(store, 500);
  ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
    return znodes.partition_state("archive", 0)->leader_epoch > LeaderEpoch(500);
  })) << cluster.explanation();
  EXPECT_EQ(znodes.partition_state("archive", 0)->leader, BrokerId(second));
  EXPECT_TRUE(uploads(second, "00000000000000000001.log")) << cluster.explanation();
  EXPECT_TRUE(eventually_slowly(kWaitMs, [&] {
    return testing::Value(cluster.explanation(),
                          testing::ContainsRegex("although\\s+it\\s+is\\s+the\\s+preferred"));
  })) << cluster.explanation();
  for (const int32_t partition : {0, 1})
    EXPECT_EQ(znodes.partition_state("plain", partition)->leader_epoch, LeaderEpoch(0));
}

}  // namespace
}  // namespace quokka::tiered_leaders_test
