#include "broker/recovery/pending_deletions.h"

#include <gmock/gmock.h>

#include "broker/cleaner/testing/test_cleaner.h"

namespace quokka::pending_deletions_test {
namespace {

using ::testing::HasSubstr;

TEST(PendingDeletions, ShowsTheRecordsThatRetentionDeletesAfterTheHold) {
  for (const auto limit : {&LogConfig::retention_ms, &LogConfig::retention_bytes}) {
    MemoryDisk disk;
    LogConfig config;
    config.*limit = 0;
    testing::CompactedLife life(disk, config);
    life.directories.deletion_hold().set(DeletionHold::State::unconfirmed);
    for (int i = 0; i < 5; ++i) {
      life.put("k", "v");
      if (i < 4) life.seal();
    }
    const WallTime now{testing::kNow.ms + 1000};
    LogRetention& retention = life.log().retention();
    EXPECT_FALSE(retention.raise_log_start_past_expired(now));
    ASSERT_TRUE(retention.raise_log_start(Offset(2)));
    const Problems found = pending_log_deletions(life.directories, BrokerId(1), now);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_THAT(found[0].cause, HasSubstr("up to 3 records"));
    EXPECT_THAT(found[0].advice, HasSubstr("--topic t "));
    const auto apply = [&] {
      const MutexLock lock(*life.partition->mutex);
      return retention.apply(now).value().segments;
    };
    EXPECT_EQ(apply(), 2U);
    life.directories.deletion_hold().set(DeletionHold::State::released);
    EXPECT_EQ(apply(), 3U);
    EXPECT_TRUE(pending_log_deletions(life.directories, BrokerId(1), now).empty());
  }
}

TEST(PendingDeletions, NamesCompactedTopics) {
  MemoryDisk disk;
  testing::CompactedLife life(disk);
  life.put("k", "v");
  const Problems found = pending_log_deletions(life.directories, BrokerId(1), testing::kNow);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_THAT(found[0].cause, HasSubstr("each key, for t."));
}

TEST(PendingDeletions, NamesTheLargestLossesAndSumsUpTheRest) {
  std::map<std::string, ExpiredRecords> topics;
  for (int i = 0; i <= 12; ++i) topics[std::to_string(i)] = {i, i, std::make_shared<LogConfig>()};
  const Problems found = pending_remote_deletions(topics, {}, BrokerId(1));
  ASSERT_EQ(found.size(), kPendingDeletionsShownMax + 1);
  EXPECT_EQ(found.front().subject, "topic 12");
  EXPECT_THAT(found.back().cause, HasSubstr("up to 3 records (3 bytes)"));
}

}  // namespace
}  // namespace quokka::pending_deletions_test
