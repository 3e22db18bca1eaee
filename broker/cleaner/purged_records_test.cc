#include <gtest/gtest.h>

#include "broker/cleaner/testing/test_cleaner.h"

namespace quokka {
namespace {

TEST(PurgedRecordsTest, ExpiredTombstonesAndMarkersGoBelowTheLimitAndAreRecordedDurably) {
  MemoryDisk disk;
  LogConfig config = testing::compacted();
  config.delete_retention_ms = 0;
  {
    testing::CompactedLife life(disk, config);
    life.put("deleted", "value");
    life.remove("deleted");
    life.end_transaction(ProducerId(7), true);
    PurgedRecords& purged = life.log().compaction().purged();
    const auto purged_end_with_limit = [&](int64_t limit) {
      purged.set_limit(Offset(limit));
      life.put("filler", "value");
      life.clean();
      return purged.end().value;
    };
    EXPECT_EQ(purged_end_with_limit(100), 0) << "the first cleaning only sets the delete horizon";
    EXPECT_EQ(purged_end_with_limit(1), 0);
    EXPECT_EQ(purged_end_with_limit(2), 2);
    EXPECT_EQ(purged_end_with_limit(3), 3);
    EXPECT_EQ(purged_end_with_limit(100), 3);
    EXPECT_EQ(purged.generation(), 2u);
    // After a crash, any gap above these offsets would count as a purge.
    LogTable& logs = life.directories.logs();
    for (const Checkpoint which : {Checkpoint::high_watermark, Checkpoint::recovery_point})
      ASSERT_TRUE(logs.write_checkpoint(logs.directory_of(life.partition->health()), which));
  }
  disk.lose_power();
  testing::CompactedLife life(disk, config);
  EXPECT_EQ(life.log().compaction().purged().end(), Offset(3));
}

}  // namespace
}  // namespace quokka
