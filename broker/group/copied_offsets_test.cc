// Tests the conditional commits with which a link copies offsets.
#include <gtest/gtest.h>

#include "broker/group/group_records.h"
#include "broker/group/testing/group_core_harness.h"

namespace quokka {
namespace {

class CopiedOffsets : public ::testing::Test {
 protected:
  FetchedOffset stored() {
    return on_.core.fetch_offsets("g", std::vector{partition_}, false).at(0);
  }
  ErrorCode copy(int64_t offset, const FetchedOffset& expected) {
    OffsetCommit commit;
    commit.group = "g";
    commit.partitions.push_back(
        {partition_, {offset, -1, "", on_.now().wall.ms, std::nullopt, topic_id_, true}, expected});
    GroupCore::Committed committed = on_.core.on_offset_commit(commit, on_.now());
    on_.perform(std::move(committed.effects));
    return committed.partitions.at(0);
  }
  void add_member() {
    on_.join("g", "A");
    on_.wait_ms(10'000);
    on_.sync("g", "A", {{"A", "all"}});
  }

  GroupHarness on_;
  TopicPartition partition_{"t", PartitionIndex(0)};
  TopicId topic_id_{1, 1};
};

TEST_F(CopiedOffsets, AnyCommitSinceTheFetchWins) {
  ASSERT_EQ(copy(5, {}), ErrorCode::NONE);
  EXPECT_EQ(copy(6, {}), ErrorCode::UNSTABLE_OFFSET_COMMIT);
  EXPECT_TRUE(stored().is_copied);
  // These change only is_copied, only the offset, and only the commit time.
  for (const auto& [offset, wait_ms] : {std::pair{5, 0}, {4, 0}, {4, 1}}) {
    const FetchedOffset before = stored();
    on_.wait_ms(wait_ms);
    on_.commit("g", "-", partition_, offset);
    EXPECT_EQ(copy(6, before), ErrorCode::UNSTABLE_OFFSET_COMMIT);
    EXPECT_EQ(stored().offset, offset);
  }
  EXPECT_EQ(copy(6, stored()), ErrorCode::NONE);
  topic_id_ = {2, 2};
  EXPECT_EQ(copy(1, {}), ErrorCode::NONE) << "the stored offset is of a replaced topic";
}

TEST_F(CopiedOffsets, AnOpenTransactionWins) {
  on_.core.apply({"g", partition_, OffsetRecord(), std::nullopt}, Offset(0), ProducerId(7),
                 on_.now());
  EXPECT_EQ(copy(5, stored()), ErrorCode::UNSTABLE_OFFSET_COMMIT);
}

TEST_F(CopiedOffsets, ConsumersBlockOnlyTheirTopics) {
  add_member();
  EXPECT_EQ(copy(5, {}), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  partition_.topic = "u";
  EXPECT_EQ(copy(5, {}), ErrorCode::NONE);
  EXPECT_EQ(on_.commit("g", "-", partition_, 6), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST_F(CopiedOffsets, MembersOfAnotherProtocolBlockAllTopics) {
  on_.protocol_type = "connect";
  add_member();
  partition_.topic = "u";
  EXPECT_EQ(copy(5, {}), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
}

TEST_F(CopiedOffsets, AFreshCopyDoesNotExpireInAGroupThatIsLongEmpty) {
  add_member();
  on_.leave("g", "A");
  on_.wait_ms(2000);
  ASSERT_EQ(copy(5, {}), ErrorCode::NONE);
  EXPECT_TRUE(on_.core.find("g")->expired_offsets(on_.now(), 1000).empty());
}

TEST_F(CopiedOffsets, OnlyAHeaderHasTheMark) {
  StoredGroupRecord record{"g", partition_, OffsetRecord(), std::nullopt};
  const JournalEntry without = encode_group_record(record);
  record.offset->is_copied = true;
  const JournalEntry with = encode_group_record(record);
  EXPECT_EQ(with.value, without.value);
  EXPECT_EQ(decode_group_record(with.key, Bytes(*with.value), with.header_views()).value(), record);
}

}  // namespace
}  // namespace quokka
