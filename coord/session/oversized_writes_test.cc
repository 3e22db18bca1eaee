// Tests which writes OversizedWrites rejects, and for how long.
#include "coord/session/oversized_writes.h"

#include <gtest/gtest.h>

namespace quokka::oversized_writes_test {
namespace {

constexpr MonoTime kStart{1'000'000};

OversizedWrites after_losses(int count, size_t bytes) {
  OversizedWrites writes(1000);
  for (int i = 0; i < count; ++i) {
    writes.on_connected();
    writes.on_connection_loss(bytes, kStart);
  }
  return writes;
}

TEST(OversizedWrites, OnlyASizeThatKeepsLosingTheConnectionIsRejected) {
  EXPECT_FALSE(after_losses(10, 1000).rejects(2000, kStart));
  EXPECT_FALSE(after_losses(2, 2000).rejects(2000, kStart));
  EXPECT_TRUE(after_losses(3, 2000).rejects(2000, kStart));
  EXPECT_FALSE(after_losses(3, 2000).rejects(1999, kStart));
}

TEST(OversizedWrites, OneLostConnectionCountsOnce) {
  OversizedWrites writes(1000);
  for (int i = 0; i < 5; ++i) writes.on_connection_loss(2000, kStart);
  EXPECT_FALSE(writes.rejects(2000, kStart));
}

TEST(OversizedWrites, OneAttemptLaterFindsOutWhetherTheLimitWasRaised) {
  const MonoTime later = kStart + OversizedWrites::kRejectFor;
  OversizedWrites writes = after_losses(3, 2000);
  EXPECT_FALSE(writes.rejects(2000, later));
  writes.on_response(1500);
  writes.on_connection_loss(2000, later);
  EXPECT_TRUE(writes.rejects(2000, later));
  writes.on_response(2000);
  writes.on_connection_loss(2000, later);
  EXPECT_FALSE(writes.rejects(2000, later));
}

}  // namespace
}  // namespace quokka::oversized_writes_test
