// A store that is full, or that fails the probe, when the broker starts.
#include "broker/remote/store_monitor.h"

#include "broker/remote/testing/tiered_broker.h"
#include "coord/session/testing/fake_zookeeper.h"

namespace quokka::testing {
namespace {

struct StoreMonitorTest : ::testing::Test, TieredCluster {
  StoreMonitorTest() { zookeeper.put("/cluster", ""); }

  void check_again() {
    a.on.loop.advance(a.parts->context.settings.interval);
    monitor.poll();
    a.run();
  }

  StoreIdentity& identity = a.parts->identity;
  FakeZookeeper zookeeper{a.on.loop};
  FakeSession session{zookeeper, a.on.loop, 600'000};
  StoreMonitor monitor{a.parts->context, session, a.parts->downloads};
};

TEST_F(StoreMonitorTest, AFullStoreIsUsableButNotWritableUntilTheProbeHasPassed) {
  store.set_full(true);
  check_again();
  EXPECT_TRUE(monitor.is_usable());
  EXPECT_TRUE(monitor.status().full);
  EXPECT_EQ(identity.check_writable().code(), kStoreFull);
  const size_t writes = store.calls("put_if");
  EXPECT_TRUE(identity.check());
  EXPECT_EQ(store.calls("put_if"), writes);

  store.set_full(false);
  disturb("put_if", "");
  check_again();
  EXPECT_FALSE(monitor.is_usable());
  EXPECT_FALSE(identity.check());
  EXPECT_FALSE(identity.check_writable());
  heal();
  check_again();
  EXPECT_TRUE(identity.check_writable());
  EXPECT_FALSE(monitor.status().full);
}

TEST_F(StoreMonitorTest, AFullStoreWithoutTheMarkerIsNotUsable) {
  remove(remote_layout::kMarkerKey);
  store.set_full(true);
  check_again();
  EXPECT_FALSE(monitor.is_usable());
  EXPECT_EQ(identity.check().code(), ErrorCode::INVALID_CONFIG);
  EXPECT_FALSE(zookeeper.has(std::string(remote_layout::kStoreZnode)));
}

}  // namespace
}  // namespace quokka::testing
