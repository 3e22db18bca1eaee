// The quota of producers whose uploads are behind.
#include "broker/remote/upload_throttle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>

#include "protocol/base/testing/log_capture.h"

namespace quokka::testing {
namespace {

constexpr int64_t kMegabyte = 1'000'000, kGigabyte = 1000 * kMegabyte;

struct UploadThrottleTest : ::testing::Test {
  static PartitionTiering behind(int32_t index, int64_t overdue_bytes, int64_t room_bytes) {
    PartitionTiering partition;
    partition.partition = {"t", PartitionIndex(index)};
    partition.log_directory = "/data";
    partition.overdue_bytes = overdue_bytes;
    partition.room_bytes = room_bytes;
    return partition;
  }

  LogCapture log;
  UploadThrottle throttle;
  MonoTime now;
};

TEST_F(UploadThrottleTest, ThePartitionsOfADirectoryShareTheQuota) {
  std::array all{behind(0, 7 * kGigabyte, 12 * kGigabyte), behind(1, 6 * kGigabyte, 12 * kGigabyte),
                 behind(2, 0, 12 * kGigabyte), behind(3, 11 * kGigabyte, 12 * kGigabyte)};
  all[3].log_directory = "/other";
  throttle.update(all, true, now);
  EXPECT_EQ(throttle.charge(all[0].partition, 100 * kMegabyte, now), Duration());
  EXPECT_EQ(throttle.charge(all[1].partition, 200 * kMegabyte, now), Duration::seconds(2));
  EXPECT_EQ(throttle.charge(all[2].partition, kGigabyte, now), Duration());
  EXPECT_EQ(throttle.charge(all[3].partition, kGigabyte, now), Duration());

  throttle.update(all, true, now);
  EXPECT_EQ(throttle.charge(all[0].partition, 100 * kMegabyte, now), Duration::seconds(3));
  all[1].overdue_bytes = kGigabyte;
  throttle.update(all, true, now);
  EXPECT_EQ(throttle.charge(all[0].partition, kGigabyte, now), Duration());
}

TEST_F(UploadThrottleTest, BlockedUploadsNeitherStartNorEndAThrottle) {
  std::array<PartitionTiering, 4> working;
  for (int32_t i = 0; i < 4; ++i)
    working.at(static_cast<size_t>(i)) = behind(i, kGigabyte, kMegabyte);
  std::array blocked = working;
  blocked[0].is_paused = true;
  blocked[1].waits_for_transaction = true;
  blocked[2].error = Error{ErrorCode::NETWORK_EXCEPTION, "the store is down"};
  blocked[3].conflict = tiering_conflict("objects are missing", "put them back");
  const auto throttled_after = [&](std::span<const PartitionTiering> all, bool has_store) {
    throttle.update(all, has_store, now);
    return std::ranges::count_if(
        all, [&](const PartitionTiering& each) { return throttle.has_quota(each.partition); });
  };
  EXPECT_EQ(throttled_after(blocked, true), 0);
  EXPECT_EQ(throttled_after(working, false), 0);
  EXPECT_EQ(throttled_after(working, true), 4);
  EXPECT_EQ(throttled_after(blocked, false), 4);
  for (PartitionTiering& each : working) each.room_bytes.reset();
  EXPECT_EQ(throttled_after(working, true), 0);
}

TEST_F(UploadThrottleTest, AQuotaIsReportedOnlyWhileItDelaysProducers) {
  const std::array all{behind(0, 13 * kGigabyte, 12 * kGigabyte)};
  throttle.update(all, true, now);
  throttle.charge(all[0].partition, kMegabyte, now);
  EXPECT_FALSE(throttle.enforced_quota(all[0].partition, now));
  throttle.charge(all[0].partition, 200 * kMegabyte, now);
  EXPECT_EQ(throttle.enforced_quota(all[0].partition, now), 100 * kMegabyte);
  EXPECT_FALSE(throttle.enforced_quota(all[0].partition, now + Duration::seconds(60)));
}

// Each connection offers 400 MB/s. Uploads take 100 MB/s, and free their space 90 seconds later.
TEST_F(UploadThrottleTest, SaturatingProducersSettleAtTheRateOfTheUploads) {
  constexpr int64_t kSteps = 100, kSeconds = 1200, kDeletionSeconds = 90;
  constexpr int64_t kRequestBytes = 400 * kMegabyte / kSteps;
  for (const int32_t connections : {1, 300}) {
    SCOPED_TRACE(connections);
    throttle.update({}, true, now);
    std::array all{behind(0, 100 * kGigabyte, 50 * kGigabyte)};
    const TopicPartition& name = all[0].partition;
    int64_t room = 50 * kGigabyte, least_room = room, produced = 0;
    std::multiset<MonoTime> muted_until;
    for (int32_t i = 0; i < connections; ++i) muted_until.insert(now);
    for (int64_t second = 0; second < kSeconds; ++second) {
      all[0].room_bytes = room;
      throttle.update(all, true, now);
      for (int64_t step = 0; step < kSteps; ++step, now = now + Duration::millis(1000 / kSteps)) {
        while (*muted_until.begin() < now) {
          muted_until.erase(muted_until.begin());
          const int64_t bytes = throttle.rejects(name, now) ? 0 : kRequestBytes;
          muted_until.insert(now + throttle.charge(name, bytes, now));
          room -= bytes;
          if (second >= kSeconds * 3 / 4) produced += bytes;
        }
      }
      if (second >= kDeletionSeconds) room += 100 * kMegabyte;
      least_room = std::min(least_room, room);
    }
    EXPECT_GT(least_room, 10 * kGigabyte);
    const int64_t megabytes_per_second = produced / kMegabyte / (kSeconds / 4);
    EXPECT_GE(megabytes_per_second, 98);
    EXPECT_LE(megabytes_per_second, 102);
    EXPECT_EQ(throttle.charge(name, kRequestBytes, now + Duration::seconds(7)), Duration());
  }
}

}  // namespace
}  // namespace quokka::testing
