// The quota of producers whose uploads are behind.
#include "broker/remote/upload_throttle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "protocol/base/testing/log_capture.h"

namespace quokka::testing {
namespace {

constexpr int64_t kMegabyte = 1'000'000, kGigabyte = 1000 * kMegabyte;

struct UploadThrottleTest : ::testing::Test {
  static PartitionTiering behind(int32_t index, int64_t lag_bytes, int64_t room_bytes) {
    PartitionTiering partition;
    partition.partition = {"t", PartitionIndex(index)};
    partition.log_directory = "/data";
    partition.lag_bytes = lag_bytes;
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
  throttle.update(all);
  EXPECT_EQ(throttle.charge(all[0].partition, 100 * kMegabyte, now), Duration());
  EXPECT_EQ(throttle.charge(all[1].partition, 200 * kMegabyte, now), Duration::seconds(2));
  EXPECT_EQ(throttle.charge(all[2].partition, kGigabyte, now), Duration());
  EXPECT_EQ(throttle.charge(all[3].partition, kGigabyte, now), Duration());

  throttle.update(all);
  EXPECT_EQ(throttle.charge(all[0].partition, 100 * kMegabyte, now), Duration::seconds(3));
  all[1].lag_bytes = kGigabyte;
  throttle.update(all);
  EXPECT_EQ(throttle.charge(all[0].partition, kGigabyte, now), Duration());
}

TEST_F(UploadThrottleTest, OnlyWorkingUploadsOnADiskOfKnownSizeCount) {
  std::array<PartitionTiering, 5> all;
  for (int32_t i = 0; i < 5; ++i) all.at(static_cast<size_t>(i)) = behind(i, kGigabyte, kMegabyte);
  all[0].is_paused = true;
  all[1].waits_for_transaction = true;
  all[2].error = Error{ErrorCode::NETWORK_EXCEPTION, "the store is down"};
  all[3].conflict = tiering_conflict("objects are missing", "put them back");
  all[4].room_bytes.reset();
  throttle.update(all);
  for (const PartitionTiering& each : all) EXPECT_FALSE(throttle.quota_of(each.partition));
}

// The producer offers 400 MB/s. Uploads take 100 MB/s, and free their space 90 seconds later.
TEST_F(UploadThrottleTest, ASaturatingProducerSettlesAtTheRateOfTheUploads) {
  constexpr int64_t kSteps = 100, kSeconds = 3600, kDeletionSeconds = 90;
  std::array all{behind(0, 0, 100 * kGigabyte)};
  int64_t room = 100 * kGigabyte, least_room = room, produced = 0;
  MonoTime muted_until;
  for (int64_t second = 0; second < kSeconds; ++second) {
    for (int64_t step = 0; step < kSteps; ++step, now = now + Duration::millis(1000 / kSteps)) {
      if (now < muted_until) continue;
      constexpr int64_t kRequestBytes = 400 * kMegabyte / kSteps;
      muted_until = now + throttle.charge(all[0].partition, kRequestBytes, now);
      all[0].lag_bytes += kRequestBytes;
      room -= kRequestBytes;
      if (second >= kSeconds / 2) produced += kRequestBytes;
    }
    all[0].lag_bytes -= 100 * kMegabyte;
    if (second >= kDeletionSeconds) room += 100 * kMegabyte;
    least_room = std::min(least_room, room);
    all[0].room_bytes = room;
    throttle.update(all);
  }
  EXPECT_GT(least_room, 10 * kGigabyte);
  const int64_t megabytes_per_second = produced / kMegabyte / (kSeconds / 2);
  EXPECT_GE(megabytes_per_second, 98);
  EXPECT_LE(megabytes_per_second, 102);
}

}  // namespace
}  // namespace quokka::testing
