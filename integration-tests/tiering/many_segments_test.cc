// The cost of a partition with 100,000 remote segments.
#include <gtest/gtest.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <fstream>

#include "broker/remote/manifest_rules.h"
#include "coord/remote/layout.h"
#include "coord/remote/stored_documents.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "protocol/base/testing/config_files.h"
#include "protocol/objects/open_store.h"

namespace quokka::many_segments {
namespace {

constexpr int64_t kSegments = 100'000;

// CPU time stands for the duration of the start, because other tests share the machine.
struct StartCost {
  int64_t cpu_ms = 0, resident_bytes = 0;
};

// Starts the broker, and waits until it has written the manifest in its new leader epoch.
StartCost start(LocalCluster& cluster, ObjectStore& store, const std::string& folder) {
  const int64_t before = read_manifest(store, folder)->manifest.sequence;
  cluster.start_broker(1);
  cluster.wait_until_ready(1);
  EXPECT_TRUE(eventually_slowly(
      60'000, [&] { return read_manifest(store, folder)->manifest.sequence > before; }));
  const pid_t pid = cluster.broker(1).pid();
  clockid_t clock = 0;
  timespec used{};
  EXPECT_TRUE(clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &used) == 0);
  int64_t pages = 0, resident = 0, shared = 0;
  std::ifstream("/proc/" + std::to_string(pid) + "/statm") >> pages >> resident >> shared;
  EXPECT_GT(resident, 0);
  return {used.tv_sec * 1000 + used.tv_nsec / 1'000'000, (resident - shared) * getpagesize()};
}

// Only the manifest and its pages are written, since a start reads no segment.
void write_manifest(const std::string& directory) {
  std::filesystem::create_directories(remote_layout::segments_folder(directory));
  Manifest manifest;
  manifest.leader_epoch = LeaderEpoch(0);
  const std::vector<EpochStart> epochs{{LeaderEpoch(0), Offset(0)}};
  for (int64_t i = 0; i < kSegments; ++i) {
    if (manifest.segments.size() == manifest_edits::kInlineSegmentsMax) {
      const std::string page = encode_manifest_page(manifest_edits::spill(manifest, 0));
      std::ofstream(
          remote_layout::object_key(directory, manifest.pages.back().name, remote_layout::kPage))
          << page;
    }
    const RemoteName name{Offset(i), Offset(i + 1), LeaderEpoch(0), 0};
    EXPECT_TRUE(manifest_edits::append(manifest, {name, name.end, 1 << 30, i, i, 0, {}},
                                       manifest_rules::remote_epochs(epochs)));
  }
  std::ofstream(remote_layout::manifest_key(directory)) << encode_manifest(manifest);
}

TEST(ManyRemoteSegments, AddLessThanASecondAnd20MegabytesToTheStart) {
  const ConfigFiles files;
  const std::string root = files.expanded("@/store");
  std::filesystem::create_directory(root);
  const auto store = open_object_store({{kStoreUrlKey, "file://" + root}}).value();
  LocalCluster cluster(
      {.brokers = 1,
       .keys = {{"remote.log.storage.system.enable", "true"}, {kStoreUrlKey, store->url()}}});
  KafkaAdmin(cluster.bootstrap())
      .create_topic_and_wait(
          "years", 1, 1, {{"remote.storage.enable", "true"}, {"retention.ms", "9000000000000"}});
  std::string folder;
  ASSERT_TRUE(eventually_slowly(60'000, [&] {
    return store->list({"topics/years/"}, [&](const ListedObject& id) {
      folder = id.key + "0/";
      return false;
    }) && !folder.empty();
  }));
  cluster.stop_broker(1);
  const StartCost empty = start(cluster, *store, folder);
  cluster.stop_broker(1);
  write_manifest(root + "/" + folder);
  std::filesystem::remove_all(cluster.data_directory(1) + "/years-0");
  // The first start is a restore. It reads all pages.
  const StartCost restoring = start(cluster, *store, folder);
  const auto serves_all = [&] {
    return KafkaAdmin(cluster.bootstrap()).watermarks("years") == std::pair(int64_t{0}, kSegments);
  };
  ASSERT_TRUE(eventually_slowly(60'000, serves_all));
  cluster.stop_broker(1);
  const StartCost full = start(cluster, *store, folder);

  EXPECT_TRUE(serves_all());
  EXPECT_LT(restoring.resident_bytes - empty.resident_bytes, 20'000'000);
  std::cout << "The segments added " << full.cpu_ms - empty.cpu_ms << " ms of CPU time and "
            << full.resident_bytes - empty.resident_bytes << " bytes\n";
  EXPECT_LT(full.cpu_ms - empty.cpu_ms, 1000);
  EXPECT_LT(full.resident_bytes - empty.resident_bytes, 20'000'000);
}

}  // namespace
}  // namespace quokka::many_segments
