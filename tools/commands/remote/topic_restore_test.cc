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

Result<RepairPlan> copied(ObjectStore& from, ObjectStore& to, const std::string& folder) {
  ManifestRepair source(from, folder, {});
  std::ostringstream out;
  return copy_partition(source, to, false, {}, out);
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
      if (loses_creation) return invalid_request("interrupted");
      created = wanted;
      created.configs.erase(kRestoreConfig);
      cluster.configs = created.configs;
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
  bool loses_creation = false;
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

  const auto first = own.objects();
  EXPECT_TRUE(restore_into(own).ok());
  EXPECT_EQ(own.objects(), first);
}

TEST_F(TopicRestore, ASecondRestoreNamesTheRecordsThatTheFirstDidNotCopy) {
  ASSERT_TRUE(restore_into(own).ok());
  append(batch());
  append(batch());
  cluster.served[0].end = Offset(9);
  for (const bool is_dry_run : {true, false}) {
    order.is_dry_run = is_dry_run;
    expect_rejected(own, "at the offsets 4 to 5. ");
  }
}

TEST_F(TopicRestore, AnExistingTopicIsNotChangedAndHoldsUpNoOther) {
  mark_as_new(store);
  RemoteTopic lost = topic;
  lost.name = "u";
  lost.id = Uuid{3, 3};
  put_topic(lost);
  cluster.other_ids["t"] = topic.id;
  cluster.configs = topic.configs;
  order.accepts_gaps = true;
  remove(key_at(2));
  const auto before = store.objects();
  ASSERT_TRUE(restore_into(store).ok());
  EXPECT_EQ(store.objects(), before);
  EXPECT_THAT(out.str(), ::testing::HasSubstr("Topic t is in the cluster"));

  cluster.id.reset();
  put(remote_layout::manifest_key(folder), "?");
  expect_rejected(store, "manifest.json");
  EXPECT_EQ(cluster.id, lost.id);
}

TEST_F(TopicRestore, AnUnusableUploadAfterAnOldManifestIsAGap) {
  upload(name_at(4), batch());
  store.set_archived(key_at(4));
  expect_rejected(own, "lacks the offsets 4. ");
  store.set_archived(key_at(4), false);
  put(key_at(4), "?");
  expect_rejected(own, "lacks the offsets 4. ");
  EXPECT_FALSE(ManifestRepair(store, folder, {}).plan({})->is_needed());
  order.accepts_gaps = true;
  cluster.served[0].end = Offset(5);
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(read_manifest(own, folder)->manifest.end, Offset(5));
}

TEST_F(TopicRestore, PartitionsWithoutALogOnARunningBrokerAreNamed) {
  mark_as_new(store);
  order.is_dry_run = true;
  ASSERT_TRUE(restore_into(store).ok());
  EXPECT_THAT(out.str(), ::testing::HasSubstr("No running broker has a log of t-1."));
  cluster.unassigned[BrokerId(1)] = {
      {{"t", PartitionIndex(0)}, topic.id, LeaderEpoch(7), Offset(9)}};
  order.is_dry_run = false;
  expect_rejected(store, "only some partitions");
  order.accepts_gaps = true;
  EXPECT_TRUE(restore_into(store).ok());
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
  order.topics = {{"t"}};
  EXPECT_FALSE(restore_into(own).ok()) << "the operator may mean the other topic";
}

TEST_F(TopicRestore, MissingOffsetsAreNamedAndNeedTheOption) {
  remove(key_at(3));
  expect_rejected(own, "lacks the offsets 3. ");
  order.is_dry_run = true;
  expect_rejected(own, "--accept-gaps");
  order.is_dry_run = false;
  order.accepts_gaps = true;
  const auto before = store.objects();
  loses_creation = true;
  ASSERT_FALSE(restore_into(own).ok());
  loses_creation = false;
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(store.objects(), before);
  EXPECT_EQ(read_manifest(own, folder)->manifest.segments.back(),
            gap_segment(Offset(3), Offset(4)));
  EXPECT_EQ(*verify_store(own, {{}, VerifyDepth::content, true}, out), 0) << out.str();
}

TEST_F(TopicRestore, DamageThatOnlyTheCopyFindsIsHandledInTheSameWay) {
  put(key_at(0), std::string(batch().size(), '?'));
  put(key_at(3, remote_layout::kTimeIndex), "?");
  EXPECT_THAT(restore_into(own).error().message, ::testing::HasSubstr("lacks the offsets 0. "));
  EXPECT_FALSE(read_manifest(own, folder)->exists());
  EXPECT_FALSE(cluster.id);
  order.accepts_gaps = true;
  cluster.served[0].start = Offset(1);
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(*verify_store(own, {{}, VerifyDepth::content, true}, out), 0) << out.str();
}

TEST_F(TopicRestore, AnOldOrMissingManifestIsRepairedFirst) {
  const Manifest old = manifest;
  append(batch());
  cluster.served[0].end = Offset(5);
  remove(remote_layout::manifest_key(folder));
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(read_manifest(own, folder)->manifest.end, Offset(5));

  mark_as_new(store);
  cluster.id.reset();
  put(remote_layout::manifest_key(folder), encode_manifest(old));
  ASSERT_TRUE(restore_into(store).ok());
  EXPECT_EQ(read_manifest(store, folder)->manifest.end, Offset(5));
}

TEST_F(TopicRestore, SupersededAndUnlistedRecordsComeBack) {
  const RemoteName name{Offset(0), Offset(4), LeaderEpoch(8), 1};
  put(remote_layout::object_key(folder, name, remote_layout::kSuperseded),
      encode_manifest(manifest));
  const RemoteSegment wanted = manifest.segments.back();
  manifest.superseded.push_back({name, Offset(0), Offset(3)});
  manifest.leader_epoch = LeaderEpoch(8);
  manifest.end = Offset(3);
  manifest.segments.back() = upload({Offset(3), Offset(4), LeaderEpoch(8), 2}, batch(99));
  manifest.end = Offset(4);
  commit();
  order.superseded = name_at(77);
  expect_rejected(own, "verify prints the names");
  for (const RemoteName& each : {name, wanted.name}) {
    MemoryObjectStore target;
    mark_as_new(target);
    cluster.id.reset();
    order.superseded = each;
    ASSERT_TRUE(restore_into(target).ok());
    EXPECT_EQ(read_manifest(target, folder)->manifest.segments.back(), wanted);
    EXPECT_EQ(*verify_store(target, {{}, VerifyDepth::content}, out), 0) << out.str();
    EXPECT_TRUE(restore_into(target).ok()) << "a second run checks the topic";
  }
  mark_as_new(store);
  expect_rejected(store, "at the offsets 3. ");
}

TEST_F(TopicRestore, TheMostCompleteRemainingLogLeads) {
  const auto log = [&](const TopicId& id, int epoch, int64_t end) {
    return std::vector<UnassignedLog>{
        {{"t", PartitionIndex(0)}, id, LeaderEpoch(epoch), Offset(end)}};
  };
  cluster.unassigned = {{BrokerId(1), log(Uuid{8, 8}, 99, 99)},
                        {BrokerId(2), log(topic.id, 7, 50)},
                        {BrokerId(3), log(topic.id, 9, 20)},
                        {BrokerId(4), log(topic.id, 9, 30)}};
  order.accepts_gaps = true;
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(created.assignment.at(0), (std::vector{BrokerId(4), BrokerId(3), BrokerId(2)}));
  EXPECT_EQ(created.assignment.at(1).size(), 3U);
  EXPECT_EQ(restored.first_leader_epoch, LeaderEpoch(9 + kEpochsSkipped));
}

TEST_F(TopicRestore, TheLongerOfTwoStoredRetentionsIsUsed) {
  cluster.wall_time = {kTimestamp + 5001};
  manifest.retention = {1, 9000, -1};
  commit();
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(created.configs.at("retention.ms"), "9000");
}

TEST_F(TopicRestore, APartitionThatDoesNotServeItsRecordsIsNoSuccessInAnyRun) {
  const auto expect_failure = [&](const std::string& reason) {
    cluster.id.reset();
    for (int run = 0; run < 2; ++run)
      EXPECT_THAT(restore_into(own).error().message, ::testing::HasSubstr(reason));
  };
  cluster.served[0] = {Offset(0), Offset(0)};
  expect_failure("ends at offset 0");
  cluster.served[0] = {Offset(4), Offset(4)};
  expect_failure("starts at offset 4");
  cluster.served[0] = {Offset(0), Offset(4)};
  cluster.is_readable = false;
  expect_failure("cannot be read");
}

TEST_F(TopicRestore, AnOlderCopyDoesNotReplaceANewerManifest) {
  ASSERT_TRUE(copied(store, own, folder).ok());
  append(batch());
  EXPECT_FALSE(copied(own, store, folder).ok());
  EXPECT_EQ(read_manifest(store, folder)->manifest, manifest);
}

TEST_F(TopicRestore, ARehearsalCopyDoesNotReplaceRecordsThatItLacks) {
  const Manifest rehearsed = manifest;
  append(batch());
  ASSERT_TRUE(copied(store, own, folder).ok());
  expire_and_upload();
  ManifestRepair resumed(store, folder, {});
  EXPECT_TRUE(check_partition_copy(resumed, *resumed.plan({}), own).ok())
      << "a copy may be resumed";
  put(std::string(remote_layout::kMarkerKey), encode_store_marker({Uuid{6, 6}, "rehearsal"}));
  order.overrides.configs["retention.ms"] = "-1";
  for (const Manifest& lacking : {manifest, rehearsed, Manifest()}) {
    manifest = lacking;
    for (const auto& [key, content] : store.objects())
      if (key.starts_with(folder) && key >= key_at(lacking.end.value, "")) remove(key);
    manifest.sequence += 100;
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

  manifest = Manifest();
  commit();
  EXPECT_EQ(*verify_store(store, {.now = {3'600'000}}, out), 0);
  EXPECT_THAT(out.str(),
              ::testing::HasSubstr("--superseded " + remote_layout::name_text(name_at(3))));
  order.superseded = name_at(3);
  ASSERT_TRUE(restore_into(own).ok());
  EXPECT_EQ(read_manifest(own, folder)->manifest.segment_count(), 4);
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
  EXPECT_EQ(*verify_store(own, {{}, VerifyDepth::content}, out), 0);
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
    EXPECT_GE(copied(source.store, target.store, source.folder)->manifest.end, Offset(4));
    EXPECT_EQ(*verify_store(target.store, {{}, VerifyDepth::content}, out), 0) << out.str();
  }
}

}  // namespace
}  // namespace quokka
