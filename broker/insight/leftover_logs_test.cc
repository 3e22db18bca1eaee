#include "broker/insight/leftover_logs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/disk/testing/memory_disk.h"

namespace quokka::leftover_logs_test {
namespace {

using ::testing::HasSubstr;

class StrayFindingsTest : public ::testing::Test {
 protected:
  std::string add(int partition, StrayReason reason, std::string_view records = "records") {
    std::string path = "/d/t-" + std::to_string(partition) + "." + std::string(32, 'a') + "-stray";
    EXPECT_TRUE(disk_.make_directories(path).ok());
    EXPECT_TRUE(disk_.replace_file(path + "/0.log", bytes_of(records)).ok());
    const std::string note = encode_stray_note({reason, {5}});
    EXPECT_TRUE(disk_.replace_file(path + "/" + std::string(kStrayNoteFile), bytes_of(note)).ok());
    return path;
  }
  Problems findings(int64_t seconds = 0) {
    listing_ = refresh_strays(disk_, "/d", listing_, MonoTime() + Duration::seconds(seconds));
    std::vector<const StrayFacts*> strays;
    for (const StrayFacts& each : listing_.strays) strays.push_back(&each);
    return explain_strays(BrokerId(1), strays);
  }

  MemoryDisk disk_;
  StrayListing listing_;
};

TEST_F(StrayFindingsTest, ListsPossibleOnlyCopiesFirstAndCountsTheRest) {
  for (int i = 0; i < 20; ++i) add(i, StrayReason::topic_replaced);
  add(98, StrayReason::unknown, "");
  const std::string path = add(99, StrayReason::committed_truncated);
  const Problems found = findings();
  ASSERT_EQ(found.size(), kLeftoversListedMax + 1);
  EXPECT_EQ(found[0].severity, Severity::warning);
  EXPECT_THAT(found[0].cause, HasSubstr(path + ": the leader lacked these committed records"));
  EXPECT_EQ(found[1].severity, Severity::notice);
  EXPECT_THAT(found.back().cause, HasSubstr("of 22 stray directories are listed. In all, 1 may"));
}

TEST_F(StrayFindingsTest, ARemovalShowsBeforeTheListingExpires) {
  const std::string path = add(0, StrayReason::unknown);
  EXPECT_EQ(findings().size(), 1u);
  ASSERT_TRUE(disk_.remove_tree(path).ok());
  add(1, StrayReason::unknown);
  EXPECT_EQ(findings().size(), 0u);
  EXPECT_EQ(findings(1).size(), 1u);
}

TEST(UnassignedLogFindings, AppearAfterAMinute) {
  const BrokerId self(1);
  const TopicPartition partition{"t", PartitionIndex(0)};
  EXPECT_FALSE(is_log_unassigned(ClusterView(), self, partition));
  const UnassignedLogs logs{{partition, {"/d", MonoTime()}}};
  Question question;
  const auto count_after = [&](int64_t seconds) {
    const MonoTime now = MonoTime() + Duration::seconds(seconds);
    return explain_unassigned_logs(self, logs, question, now).size();
  };
  EXPECT_EQ(count_after(59), 0u);
  EXPECT_EQ(count_after(60), 1u);
  question.topic = "other";
  EXPECT_EQ(count_after(60), 0u);
}

}  // namespace
}  // namespace quokka::leftover_logs_test
