#include "broker/group/deleted_topic_offsets.h"

#include <gtest/gtest.h>

#include "broker/group/testing/group_core_harness.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

class DeletedTopicOffsetsTest : public testing::Test {
 protected:
  static constexpr TopicId kOld{7, 1}, kNew{7, 2};

  void SetUp() override {
    put_in_view(std::string(kGroupMetadataTopic), {7, 9});
    put_in_view("t", kOld);
    deleted_.on_loaded();
  }
  void put_in_view(const std::string& topic, TopicId id, BrokerId leader = BrokerId(1)) {
    ClusterUpdate update;
    PartitionView partition;
    partition.index = PartitionIndex(0);
    partition.leader = leader;
    update.topics.push_back({topic, id, {partition}});
    view_.apply(update);
  }
  void delete_topic() {
    put_in_view("t", kOld, kLeaderDuringDelete);
    deleted_.on_partitions_deleted({partition_});
  }
  // With a producer, the offset belongs to an open transaction.
  void commit(int64_t offset, TopicId id, ProducerId producer = ProducerId()) {
    OffsetRecord record;
    record.offset = offset;
    record.commit_timestamp_ms = kCommittedAtMs;
    record.topic_id = id;
    groups_.core.apply({"g", partition_, record, std::nullopt}, Offset(offset), producer,
                       groups_.now());
  }
  void zookeeper_has(TopicId id, int64_t created_ms) { znode_ = TopicZnode{true, id, created_ms}; }
  int64_t offset_after_check() {
    deleted_.check_all();
    loop_.run_ready();
    return offset();
  }
  int64_t offset() const { return groups_.fetch("g", partition_); }
  size_t tombstones() const { return groups_.log.size(); }

  static constexpr int64_t kCommittedAtMs = 1'700'000'000'000;
  const TopicPartition partition_{"t", PartitionIndex(0)};
  ManualLoop loop_;
  ViewHolder view_;
  GroupHarness groups_;
  DeletionHold hold_;
  std::optional<TopicZnode> znode_;  // of topic t; nullopt: the read fails
  DeletedTopicOffsets deleted_{
      loop_,
      view_,
      [this](const std::set<std::string>&, Function<void(TopicZnodes)> done) {
        done(znode_ ? TopicZnodes{{"t", *znode_}} : TopicZnodes());
      },
      hold_,
      groups_.core.offsets(),
      [this](GroupEffects effects) { groups_.perform(std::move(effects)); }};
};

TEST_F(DeletedTopicOffsetsTest, AnOffsetIsHiddenUntilItsTombstoneCanBeWritten) {
  commit(60, TopicId());
  groups_.fate = GroupHarness::Fate::refused;
  delete_topic();
  put_in_view("t", kNew);
  loop_.advance(Duration::seconds(100));
  EXPECT_EQ(offset(), -1);
  EXPECT_TRUE(groups_.core.fetch_offsets("g", std::nullopt, false).empty());
  EXPECT_EQ(tombstones(), 0u);
  groups_.fate = GroupHarness::Fate::committed;
  loop_.advance(Duration::seconds(30));
  EXPECT_EQ(tombstones(), 1u);
}

TEST_F(DeletedTopicOffsetsTest, ARetrySparesCommitsForTheNewTopic) {
  commit(60, kOld);
  groups_.fate = GroupHarness::Fate::refused;
  delete_topic();
  put_in_view("t", kNew);
  groups_.fate = GroupHarness::Fate::committed;
  commit(61, kNew, ProducerId(5));
  loop_.advance(Duration::seconds(100));
  groups_.core.apply_marker(ProducerId(5), true);
  loop_.advance(Duration::seconds(100));
  EXPECT_EQ(offset(), 61);
  EXPECT_EQ(tombstones(), 0u);
}

TEST_F(DeletedTopicOffsetsTest, ADeletionDuringTheLoadIsAppliedAfterIt) {
  deleted_.on_unloaded();
  delete_topic();
  put_in_view("t", kNew);
  commit(60, TopicId());
  deleted_.on_loaded();
  EXPECT_EQ(offset(), -1);
}

TEST_F(DeletedTopicOffsetsTest, AnUnreportedDeletionIsFoundInZookeeper) {
  commit(60, TopicId());
  put_in_view("t", kOld, kLeaderDuringDelete);
  zookeeper_has(kOld, 0);
  EXPECT_EQ(offset_after_check(), 60) << "the view may lag";
  znode_ = TopicZnode();
  loop_.advance(Duration::seconds(30));
  EXPECT_EQ(tombstones(), 1u);
}

TEST_F(DeletedTopicOffsetsTest, AnotherTopicIdCountsOnlyIfZookeeperHasANewerTopic) {
  commit(60, kOld);
  put_in_view("t", kNew);
  EXPECT_EQ(offset_after_check(), 60) << "ZooKeeper is unavailable";
  std::optional<bool> is_known;
  deleted_.resolve({"t"}, [&](bool known, const TopicZnodes&) { is_known = known; });
  loop_.run_ready();
  EXPECT_EQ(is_known, false);
  zookeeper_has(kOld, kCommittedAtMs);
  EXPECT_EQ(offset_after_check(), 60) << "the view is wrong";
  zookeeper_has(kNew, kCommittedAtMs - 3'600'000);
  EXPECT_EQ(offset_after_check(), 60) << "the same znode got a new id";
  zookeeper_has(kNew, kCommittedAtMs + 1);
  EXPECT_EQ(offset_after_check(), -1);
  EXPECT_EQ(tombstones(), 1u);
}

TEST_F(DeletedTopicOffsetsTest, AnOffsetSurvivesIfItsTopicComesBackDuringAHold) {
  commit(60, kOld);
  hold_.set(DeletionHold::State::unconfirmed);
  delete_topic();
  znode_ = TopicZnode();
  EXPECT_EQ(offset_after_check(), 60);
  EXPECT_TRUE(deleted_.removable()["g"].topics.contains("t"));
  put_in_view("t", kOld);
  EXPECT_TRUE(deleted_.removable()["g"].topics.empty());
  hold_.set(DeletionHold::State::released);
  EXPECT_EQ(offset_after_check(), 60);
  EXPECT_EQ(tombstones(), 0u);
}

TEST_F(DeletedTopicOffsetsTest, AnOffsetOfAnotherTopicIdIsHiddenButKeptUntilTheHoldEnds) {
  commit(60, kOld);
  hold_.set(DeletionHold::State::unconfirmed);
  const auto served_with = [&](TopicId id, BrokerId leader) {
    put_in_view("t", id, leader);
    zookeeper_has(id, kCommittedAtMs + 1);
    std::optional<int64_t> served;
    deleted_.resolve({"t"}, [&](bool is_known, const TopicZnodes& znodes) {
      auto fetched = groups_.core.fetch_offsets("g", std::nullopt, false);
      deleted_.hide_replaced(fetched, znodes);
      if (is_known) served = fetched.at(0).offset;
    });
    loop_.advance(Duration::seconds(100));
    return served;
  };
  EXPECT_EQ(served_with(kNew, BrokerId()), std::nullopt);
  EXPECT_EQ(served_with(kNew, BrokerId(1)), -1);
  EXPECT_EQ(served_with(kOld, BrokerId(1)), 60);
  EXPECT_EQ(served_with(kNew, BrokerId(1)), -1);
  EXPECT_EQ(tombstones(), 0u);
  hold_.set(DeletionHold::State::released);
  loop_.advance(Duration::seconds(30));
  EXPECT_EQ(tombstones(), 1u);
}

TEST_F(DeletedTopicOffsetsTest, ADeletionDuringAShortHoldIsNotForgotten) {
  commit(60, TopicId());
  hold_.set(DeletionHold::State::checking);
  delete_topic();
  put_in_view("t", kNew);
  loop_.advance(Duration::seconds(2));
  EXPECT_EQ(tombstones(), 0u);
  hold_.set(DeletionHold::State::released);
  loop_.advance(Duration::seconds(3));
  EXPECT_EQ(tombstones(), 1u);
}

TEST(OffsetTopicId, LeavesKeyAndValueAsKafkaWritesThem) {
  StoredGroupRecord record{"g", TopicPartition{"t", PartitionIndex(0)}, OffsetRecord(),
                           std::nullopt};
  const JournalEntry without = encode_group_record(record);
  record.offset->topic_id = {1, 2};
  const JournalEntry with = encode_group_record(record);
  EXPECT_EQ(with.key, without.key);
  EXPECT_EQ(with.value, without.value);
  EXPECT_EQ(decode_group_record(with.key, Bytes(*with.value), with.header_views()).value(), record);
}

}  // namespace
}  // namespace quokka
