#include "tools/commands/remote/topic_restore.h"

#include <gmock/gmock.h>

#include <sstream>

#include "coord/topics/restored_topic.h"
#include "tools/commands/remote/partition_copy.h"
#include "tools/commands/remote/store_verification.h"
#include "tools/commands/remote/testing/sample_store.h"
#include "tools/commands/remote/testing/scripted_cluster.h"

namespace quokka {
namespace {

void mark_as_new(MemoryObjectStore& store) {
  const std::string marker = encode_store_marker({Uuid{9, 9}, "new"});
  EXPECT_TRUE(store.put(remote_layout::kMarkerKey, body_of(bytes_of(marker))).ok());
}

class TopicRestore : public ::testing::Test, public SampleStore {
 protected:
  TopicRestore() {
    mark_as_new(own);
    cluster.served = {{Offset(0), Offset(4)}, {Offset(0), Offset(0)}};
    cluster.on_create = [this](const TopicDefinition& wanted, bool validate_only) -> Status {
      restored = *parse_restored_topic(wanted.configs.at(kRestoreConfig));
      if (!accepted) return Error{kClusterHasNoStore, "no store"};
      if (accepted != restored.store_id) return Error{kClusterHasOtherStore, "other store"};
      if (validate_only) return {};
      created = wanted;
      created.configs.erase(kRestoreConfig);
      cluster.id = restored.id;
      return {};
    };
  }
  Status restore_into(ObjectStore& target) {
    return restore_topics(cluster, store, target, order, out);
  }
  void expect_rejected(MemoryObjectStore& target, const std::string& advice) {
    const auto before = target.objects();
    const Status status = restore_into(target);
    ASSERT_FALSE(status.ok());
    EXPECT_THAT(status.error().message, ::testing::HasSubstr(advice));
    EXPECT_EQ(target.objects(), before);
  }

  MemoryObjectStore own;
  std::optional<Uuid> accepted = Uuid{9, 9};  // the store id that the brokers have
  ScriptedCluster cluster;
  RestoreOrder order;
  RestoredTopic restored;
  TopicDefinition created;
  std::ostringstream out;
};

TEST_F(TopicRestore, ACopyLeavesTheSourceUnchangedAndIsMadeOnce) {
  order.new_store_id = Uuid{5, 5};
  const auto before = store.objects();
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(store.objects(), before);
  EXPECT_EQ(own.objects().size(), before.size());
  EXPECT_EQ(cluster.id, topic.id);
  EXPECT_GT(restored.first_leader_epoch, manifest.leader_epoch);

  const auto copied = own.objects();
  append(batch());
  EXPECT_TRUE(restore_into(own).ok());
  EXPECT_EQ(own.objects(), copied);
}

TEST_F(TopicRestore, ATakeOverNeedsItsOptionAndWaitsForTheBrokers) {
  accepted.reset();
  expect_rejected(store, "--take-over");
  order.new_store_id = Uuid{5, 5};
  auto expected = store.objects();
  order.is_dry_run = true;
  ASSERT_TRUE(restore_into(store).ok());
  EXPECT_EQ(store.objects(), expected);

  order.is_dry_run = false;
  cluster.on_pause = [&] { accepted = read_store_marker(store)->marker.store_id; };
  ASSERT_TRUE(restore_into(store).ok());
  expected[remote_layout::kMarkerKey] = encode_store_marker({Uuid{5, 5}, "new"});
  EXPECT_EQ(store.objects(), expected);
}

TEST_F(TopicRestore, AClusterWithAnotherStoreAtTheSameUrlTakesNothingOver) {
  order.new_store_id = Uuid{5, 5};
  expect_rejected(store, "--target-url");
  cluster.id = topic.id;
  expect_rejected(store, "takes no store over");
}

TEST_F(TopicRestore, ExpiredRecordsNeedAnExplicitRetention) {
  cluster.wall_time = {kTimestamp + 5001};
  expect_rejected(own, "retention.ms=-1");
  order.overrides.configs["retention.ms"] = "5000";
  EXPECT_TRUE(restore_into(own).ok());
}

TEST_F(TopicRestore, ConfigsAreMergedAndOverridden) {
  topic.configs = {{"quokka.remote.recall", "true"},
                   {"leader.replication.throttled.replicas", "0:1"},
                   {"segment.ms", "1"}};
  topic.inherited_configs["local.retention.ms"] = "9000";
  put_topic(topic);
  order.overrides = {{{"segment.ms", "2"}}, int16_t{1}};
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(created.replication_factor, 1);
  EXPECT_EQ(created.configs, (Properties{{"remote.storage.enable", "true"},
                                         {"segment.ms", "2"},
                                         {"retention.ms", "5000"},
                                         {"local.retention.ms", "-2"}}));
}

TEST_F(TopicRestore, ANameMustBeFreeAndUnambiguous) {
  cluster.id = Uuid{4, 4};
  expect_rejected(own, "another topic named t");
  cluster.id.reset();
  const TopicId first = std::exchange(topic.id, Uuid{3, 3});
  put_topic(topic);
  expect_rejected(own, "--topic-id");
  order.topics = {{"t"}, first};
  EXPECT_TRUE(restore_into(own).ok());
  order.topics = {};
  EXPECT_TRUE(restore_into(own).ok());
  EXPECT_EQ(cluster.id, first);
}

TEST_F(TopicRestore, ADamagedSourceCreatesNoTopic) {
  put(key_at(3), std::string(batch().size(), '?'));
  EXPECT_EQ(restore_into(own).code(), ErrorCode::CORRUPT_MESSAGE);
  remove(key_at(3));
  EXPECT_EQ(restore_into(own).code(), kMissingObject);
  remove(remote_layout::manifest_key(folder));
  expect_rejected(own, "manifest.json is missing");
  EXPECT_FALSE(read_manifest(own, folder)->exists());
  EXPECT_FALSE(cluster.id);
}

TEST_F(TopicRestore, APartitionThatEndsBelowItsManifestIsNoSuccess) {
  cluster.served[0].end = Offset(0);
  EXPECT_EQ(restore_into(own).code(), ErrorCode::REQUEST_TIMED_OUT);
}

TEST_F(TopicRestore, AnOlderCopyDoesNotReplaceANewerManifest) {
  ASSERT_TRUE(copy_partition(store, own, folder, out).ok());
  append(batch());
  EXPECT_FALSE(copy_partition(own, store, folder, out).ok());
  EXPECT_EQ(read_manifest(store, folder)->manifest, manifest);
}

TEST_F(TopicRestore, ARehearsalCopyDoesNotReplaceRecordsThatItLacks) {
  const Manifest rehearsed = manifest;
  append(batch());
  ASSERT_TRUE(copy_partition(store, own, folder, out).ok());
  expire_and_upload();
  EXPECT_TRUE(check_partition_copy(store, own, folder).ok()) << "a copy may be resumed";
  order.overrides.configs["retention.ms"] = "-1";
  for (const Manifest& lacking : {rehearsed, manifest, Manifest()}) {
    manifest = lacking;
    manifest.sequence += 100;
    manifest.leader_epoch = LeaderEpoch(7 + kEpochsSkipped);
    commit();
    for (const bool is_dry_run : {true, false}) {
      order.is_dry_run = is_dry_run;
      expect_rejected(own, "has records that");
    }
  }
}

TEST_F(TopicRestore, ARecalledTopicIsNotRestoredEmpty) {
  topic.configs = {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}};
  put_topic(topic);
  expect_rejected(own, "no topics to restore");
}

TEST_F(TopicRestore, AnInterruptedCopyContinues) {
  own.set_fault([](std::string_view operation, const std::string&) {
    using Fault = MemoryObjectStore::Fault;
    return operation == "put" ? Fault::lose_response : Fault::none;
  });
  // Each run stores one more object.
  for (size_t runs = 0; !restore_into(own); ++runs) {
    ASSERT_LT(runs, store.objects().size());
    ASSERT_FALSE(read_manifest(own, folder)->exists());
  }
  EXPECT_EQ(*verify_store(own, {}, VerifyDepth::content, out), 0);
}

TEST(PartitionCopy, FollowsRetentionAtAnyMoment) {
  bool has_acted = true;
  for (int call = 0; std::exchange(has_acted, false); ++call) {
    SampleStore source, target;
    for (const auto& [key, content] : target.store.objects())
      if (key.starts_with(target.folder)) target.remove(key);
    source.before_call(call, [&] {
      has_acted = true;
      source.expire_and_upload();
    });
    std::ostringstream out;
    EXPECT_GE(copy_partition(source.store, target.store, source.folder, out)->end, Offset(4));
    EXPECT_EQ(*verify_store(target.store, {}, VerifyDepth::content, out), 0) << out.str();
  }
}

}  // namespace
}  // namespace quokka
