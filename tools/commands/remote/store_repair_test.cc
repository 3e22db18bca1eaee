#include "tools/commands/remote/store_repair.h"

#include <gmock/gmock.h>

#include <random>
#include <sstream>

#include "coord/remote/history_choice.h"
#include "coord/remote/manifest_assembly.h"
#include "coord/remote/manifest_edits.h"
#include "protocol/records/control_record.h"
#include "tools/commands/remote/store_verification.h"
#include "tools/commands/remote/testing/sample_store.h"

namespace quokka {
namespace {

class StoreRepairTest : public ::testing::Test, public SampleStore {
 protected:
  // Also checks that the plan alone changes nothing, and that no object is deleted.
  Result<int64_t> repair() {
    const auto before = store.objects();
    order.executes = false;
    EXPECT_TRUE(repair_store(store, order, {}, out).ok());
    EXPECT_EQ(store.objects(), before);
    order.executes = true;
    Result<int64_t> problems = repair_store(store, order, {}, out);
    const auto after = store.objects();
    for (const auto& [key, content] : before) EXPECT_TRUE(after.contains(key)) << key;
    return problems;
  }
  // Returns the entries as "base-end@writer", or "base-end" for a gap.
  std::string repaired() {
    const Result<int64_t> problems = repair();
    if (!problems) return problems.error().message;
    EXPECT_EQ(*verify_store(store, {{}, VerifyDepth::content, true}, out), 0) << out.str();
    const auto settled = store.objects();
    EXPECT_EQ(*repair(), 0);
    EXPECT_EQ(store.objects(), settled);
    std::string text;
    const FlatManifest flat = *flatten_manifest(store, folder, stored());
    for (const RemoteSegment& each : flat.segments) {
      text += std::to_string(each.name.base.value) + "-" + std::to_string(each.end.value);
      text += each.is_gap() ? " " : "@" + std::to_string(each.name.leader_epoch.value) + " ";
    }
    return text;
  }
  Manifest stored() { return read_manifest(store, folder)->manifest; }

  static std::string batch_at(int64_t offset, int epoch, ProducerId transaction = {}) {
    BatchBuilder builder({.base_offset = Offset(offset),
                          .leader_epoch = LeaderEpoch(epoch),
                          .producer_id = transaction,
                          .is_transactional = transaction.value >= 0});
    builder.add(kTimestamp, std::nullopt, bytes_of("value"));
    return std::string(text_of(builder.build()));
  }
  static std::string marker_at(int64_t offset, ProducerId id, ControlRecordType type) {
    auto marker = write_end_transaction_marker(id, ProducerEpoch(0), {type, 0}, kTimestamp);
    patch_base_offset(marker, Offset(offset));
    patch_leader_epoch(marker, LeaderEpoch(7));
    return std::string(text_of(marker));
  }
  // Uploads one batch for each of the leader epochs, without listing them.
  RemoteSegment upload_by(int writer, int64_t base, const std::vector<int>& epochs) {
    std::string log;
    int64_t end = base;
    for (const int epoch : epochs) log += batch_at(end++, epoch);
    return upload({Offset(base), Offset(end), LeaderEpoch(writer), 1}, log);
  }
  void list(const RemoteSegment& segment) {
    manifest.segments.push_back(segment);
    manifest.end = segment.end;
    commit();
  }

  const std::string intact = "0-1@7 1-2@7 2-3@7 3-4@7 ";
  const std::string manifest_key = remote_layout::manifest_key(folder);
  RepairOrder order{{{"t"}}};
  std::ostringstream out;
};

TEST_F(StoreRepairTest, AnIntactStoreStaysAsItIs) {
  const auto before = store.objects();
  order.is_deep = true;
  EXPECT_EQ(repaired(), intact);
  EXPECT_EQ(store.objects(), before);
}

TEST_F(StoreRepairTest, AnyDocumentOrIndexIsRebuilt) {
  order.is_deep = true;
  const auto original = store.objects();
  for (const auto& [key, content] : original) {
    if (key == remote_layout::kMarkerKey || key.ends_with(".log")) continue;
    for (const bool is_missing : {true, false}) {
      for (const auto& [each, ignored] : store.objects()) remove(each);
      for (const auto& [each, text] : original) put(each, text);
      is_missing ? remove(key) : put(key, "?");
      EXPECT_EQ(repaired(), intact) << key;
      EXPECT_EQ(stored().epochs, manifest.epochs);
    }
  }
}

TEST_F(StoreRepairTest, AnOldManifestIsExtendedAndKeptButItsStartStays) {
  manifest.pages.clear();
  manifest.start = manifest.epochs[0].start = Offset(2);
  manifest.unlisted.push_back({upload_by(7, 4, {7, 7}).name, 1});
  commit();
  upload_by(9, 6, {7, 8, 9});
  EXPECT_EQ(repaired(), "2-3@7 3-4@7 4-6@7 6-9@9 ");
  EXPECT_EQ(stored().epochs.back(), (RemoteEpoch{LeaderEpoch(9), Offset(8)}));
  EXPECT_EQ(stored().leader_epoch, LeaderEpoch(9));
  EXPECT_TRUE(stored().unlisted.empty());
  EXPECT_THAT(store.objects(),
              ::testing::Contains(::testing::Pair(::testing::EndsWith(".replaced.json"),
                                                  encode_manifest(manifest))));
}

TEST_F(StoreRepairTest, WithoutAManifestTheFirstObjectIsNoProofOfRetention) {
  const auto all = store.objects();
  const std::string second = remote_layout::key_before(folder, Offset(2));
  remove(manifest_key);
  for (const auto& [key, content] : all)
    if (key.starts_with(remote_layout::segments_folder(folder)) && key < second) remove(key);
  EXPECT_THAT(repaired(), ::testing::EndsWith("2-3@7 3-4@7 "));
  EXPECT_EQ(stored().start, Offset(0));
  for (const auto& [key, content] : all)
    if (key != manifest_key) put(key, content);
  EXPECT_EQ(repaired(), intact);
}

TEST_F(StoreRepairTest, TheLatestLeadersHistoryWinsAndTheOtherIsSuperseded) {
  list(upload_by(7, 4, {7, 7, 7}));
  list(upload_by(7, 7, {7, 7}));
  upload_by(7, 9, {7});
  upload_by(8, 5, {8, 8});
  const std::string expected = intact + "4-5@7 5-7@8 ";
  EXPECT_EQ(repaired(), expected);
  EXPECT_EQ(stored().superseded.at(0).kept_from, Offset(5));
  remove(manifest_key);
  EXPECT_EQ(repaired(), expected);

  // A second unclean election has brought the first history back.
  upload_by(9, 10, {7, 9});
  EXPECT_EQ(repaired(), intact + "4-7@7 7-9@7 9-10@7 10-12@9 ");
}

TEST_F(StoreRepairTest, ALongerHistoryWinsIfItContainsTheLatest) {
  upload_by(7, 4, {7, 7, 7});
  upload_by(7, 7, {7});
  upload_by(8, 4, {7, 7});
  EXPECT_EQ(repaired(), intact + "4-7@7 7-8@7 ");
}

TEST_F(StoreRepairTest, AnOlderHistoryDoesNotReplaceTheRecordsAfterARestore) {
  upload_by(7, 4, {7, 7});
  upload_by(7, 6, {7, 7});
  manifest.leader_epoch = LeaderEpoch(1007);
  manifest.epochs.push_back({LeaderEpoch(1007), Offset(4)});
  list(upload_by(1007, 4, {1007, 1007}));
  EXPECT_EQ(repaired(), intact + "4-6@1007 ");
}

// Leaders change cleanly and uncleanly, and abandon uploads. Then the manifest is lost or put back.
TEST_F(StoreRepairTest, RandomHistoriesAreRebuiltAsTheLastLeaderHasThem) {
  const auto original = store.objects();
  const Manifest first = manifest;
  const PageReader pages = [&](const RemoteName& name) {
    return read_manifest_page(store, folder, name);
  };
  for (uint32_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    for (const auto& [key, content] : store.objects()) remove(key);
    for (const auto& [key, content] : original) put(key, content);
    manifest = first;
    std::mt19937 random(seed);
    const auto below = [&](int64_t end) { return static_cast<int64_t>(random() >> 1) % end; };
    std::vector<int> log(4, 7);  // the leader epoch of each record
    Manifest backup = manifest;
    for (int step = 0, leader = 7; step < 12; ++step) {
      if (below(2) == 0) manifest.leader_epoch = LeaderEpoch(++leader);
      if (manifest.leader_epoch.value > log.back() && below(3) == 0) {
        manifest.leader_epoch = LeaderEpoch(++leader);
        log.resize(static_cast<size_t>(1 + below(std::ssize(log))));
        ASSERT_TRUE(manifest_edits::truncate(manifest, Offset(std::ssize(log)), pages));
      }
      const int64_t base = manifest.end.value, end = base + 1 + below(3);
      log.resize(std::max(log.size(), static_cast<size_t>(end + below(3))), leader);
      const std::vector<int> epochs(log.begin() + base, log.begin() + end);
      const RemoteSegment segment = upload_by(leader, base, epochs);
      if (step < 11 && below(4) == 0) continue;
      EXPECT_TRUE(manifest_edits::append(manifest, segment,
                                         scan_segment(store, folder, segment.name)->epochs));
      if (below(8) == 0) backup = manifest;
    }
    seed % 2 == 0 ? remove(manifest_key) : put(manifest_key, encode_manifest(backup));
    ManifestRepair rebuild(store, folder, {});
    const Result<RepairPlan> plan = repair_partition(rebuild, false, {});
    ASSERT_TRUE(plan) << plan.error().message;
    ASSERT_GE(plan->manifest.end, manifest.end);
    for (const RemoteSegment& segment : plan->segments) {
      const auto epochs = scan_segment(store, folder, segment.name)->epochs;
      for (Offset at = segment.name.base; at < std::min(segment.end, manifest.end);
           at = at.next()) {
        ASSERT_EQ(remote_epoch_at(epochs, at).value, log[static_cast<size_t>(at.value)]) << at;
        ASSERT_EQ(remote_epoch_at(plan->manifest.epochs, at), remote_epoch_at(epochs, at)) << at;
      }
    }
  }
}

TEST_F(StoreRepairTest, AGapNeedsConsentAndIsFilledWhenItsObjectsReturn) {
  const auto original = store.objects();
  remove(key_at(1));
  put(key_at(2), "?");
  upload_by(7, 6, {7});
  upload_by(3, 1, {3, 3});
  EXPECT_THAT(repaired(), ::testing::HasSubstr("lacks the offsets 1 to 2, 4 to 5. "));
  EXPECT_EQ(stored(), manifest);
  order.accepts_gaps = true;
  EXPECT_EQ(repaired(), "0-1@7 1-2 2-3 3-4@7 4-6 6-7@7 ");
  order.accepts_gaps = false;
  put(key_at(1), original.at(key_at(1)));
  upload_by(7, 4, {7, 7});
  EXPECT_EQ(repaired(), "0-1@7 1-2@7 2-3 3-4@7 4-6@7 6-7@7 ");
}

TEST_F(StoreRepairTest, AnEndOffsetBridgesTheLossOfTheLastObjectsOrOfAll) {
  order.partition = 0;
  order.end_min = Offset(9);
  EXPECT_THAT(repaired(), ::testing::HasSubstr("lacks the offsets 4 to 8. "));
  order.accepts_gaps = true;
  EXPECT_EQ(repaired(), intact + "4-9 ");
  EXPECT_FALSE(read_manifest(store, read_catalog(store, {})->at(0).folder(1))->exists());
  for (const auto& [key, content] : store.objects())
    if (key != remote_layout::kMarkerKey) remove(key);
  order.topics.id = topic.id;
  EXPECT_EQ(repaired(), "0-9 ");
}

TEST_F(StoreRepairTest, AnArchivedSegmentNeverBecomesAGap) {
  order.accepts_gaps = true;
  store.set_archived(key_at(3));
  EXPECT_THAT(repaired(), ::testing::HasSubstr("archived"));
  EXPECT_EQ(stored(), manifest);
}

TEST_F(StoreRepairTest, ALostTransactionIndexIsRebuiltFromLaterMarkers) {
  const ProducerId aborts(5), commits(6);
  const RemoteName name{Offset(4), Offset(6), LeaderEpoch(7), 1};
  const std::string key = remote_layout::object_key(folder, name, remote_layout::kTxnIndex);
  const std::vector<AbortedEntry> aborted{{aborts, Offset(4), Offset(7), Offset(0)}};
  list(upload(name, batch_at(4, 7, aborts) + batch_at(5, 7, commits), aborted));
  remove(key);
  EXPECT_THAT(repaired(), ::testing::HasSubstr("outcome of the transactions at offsets 4, 5"));
  list(upload({Offset(6), Offset(8), LeaderEpoch(7), 1},
              marker_at(6, commits, ControlRecordType::COMMIT) +
                  marker_at(7, aborts, ControlRecordType::ABORT)));
  for (const bool has_manifest : {true, false}) {
    remove(key);
    if (!has_manifest) remove(manifest_key);
    EXPECT_EQ(repaired(), intact + "4-6@7 6-8@7 ");
    EXPECT_EQ(store.objects()[key], encode_txn_index(aborted));
  }
}

TEST_F(StoreRepairTest, AnUnfinishedUploadWithAnOpenTransactionIsNotListed) {
  upload(name_at(4), batch_at(4, 7, ProducerId(5)));
  remove(key_at(4, remote_layout::kTimeIndex));
  EXPECT_EQ(repaired(), intact);
}

TEST_F(StoreRepairTest, OnlyATransactionIndexDecidesTheOpenTransactionOfTheLastUpload) {
  upload(name_at(4), batch_at(4, 7, ProducerId(5)));
  EXPECT_THAT(repaired(), ::testing::HasSubstr("outcome of the transactions at offsets 4"));
  put(key_at(4, remote_layout::kTxnIndex), "");
  EXPECT_EQ(repaired(), intact + "4-5@7 ");
  EXPECT_EQ(stored().segments.back().aborted_transactions, 0);
}

TEST_F(StoreRepairTest, ALaterCommitMarkerReplacesAnEmptyTransactionIndex) {
  upload(name_at(4), batch_at(4, 7, ProducerId(5)));
  upload(name_at(5), marker_at(5, ProducerId(5), ControlRecordType::COMMIT));
  EXPECT_EQ(repaired(), intact + "4-5@7 5-6@7 ");
}

TEST_F(StoreRepairTest, APlanAloneReportsDamage) {
  EXPECT_EQ(*repair_store(store, order, {}, out), 0);
  remove(key_at(3, remote_layout::kIndex));
  EXPECT_EQ(*repair_store(store, order, {}, out), 1);
}

TEST_F(StoreRepairTest, ALongLogGetsPagesAndKeepsTheIntactOnes) {
  for (int64_t offset = 4; offset < 300; ++offset) upload_by(7, offset, {7});
  ASSERT_EQ(*repair(), 0);
  const Manifest paged = stored();
  ASSERT_EQ(paged.pages.size(), 3U);
  remove(key_at(10));
  order.accepts_gaps = true;
  EXPECT_THAT(repaired(), ::testing::HasSubstr(" 9-10@7 10-11 11-12@7 "));
  EXPECT_EQ(stored().pages.front(), paged.pages.front());
  EXPECT_EQ(stored().pages.back(), paged.pages.back());
}

TEST_F(StoreRepairTest, ATopicWithoutItsDocumentMustBeNamed) {
  remove(remote_layout::topic_key("t", topic.id));
  order.topics = {};
  EXPECT_EQ(*repair(), 1);
  order.topics = {{"t"}};
  EXPECT_EQ(*repair(), 0);
  EXPECT_EQ(read_catalog(store, {})->at(0).document->configs.at("retention.ms"), "-1");
}

TEST(LiveRepair, KeepsAConcurrentManifestWriteAndAddsNoGap) {
  bool has_acted = true;
  for (int call = 0; std::exchange(has_acted, false); ++call) {
    SampleStore sample;
    sample.upload(SampleStore::name_at(4), sample.batch());
    sample.before_call(call, [&] {
      has_acted = true;
      sample.expire_and_upload();
    });
    ManifestRepair repair(sample.store, sample.folder, {.is_deep = true});
    ASSERT_TRUE(repair_partition(repair, true, {}).ok());
    sample.store.set_fault(nullptr);
    const Manifest result = read_manifest(sample.store, sample.folder)->manifest;
    EXPECT_EQ(result.end, Offset(5));
    EXPECT_EQ(result.start, Offset(has_acted ? 2 : 0));
    EXPECT_EQ(result.bytes(), (result.end - result.start) * std::ssize(sample.batch()));
  }
}

TEST(LiveRepair, ARunThatFailsAtAnyRequestCanBeRepeated) {
  using Fault = MemoryObjectStore::Fault;
  bool has_failed = true;
  for (int call = 0; std::exchange(has_failed, false); ++call) {
    SampleStore sample;
    sample.put(remote_layout::manifest_key(sample.folder), "?");
    sample.remove(sample.key_at(1, remote_layout::kTimeIndex));
    sample.store.set_fault([&, left = call](std::string_view, const std::string&) mutable {
      has_failed |= left == 0;
      return left-- == 0 ? Fault::lose_response : Fault::none;
    });
    std::ostringstream out;
    const RepairOrder order{.executes = true};
    const bool has_passed = repair_store(sample.store, order, {}, out).ok();
    EXPECT_NE(has_passed, has_failed);
    if (!has_passed) {
      EXPECT_EQ(*repair_store(sample.store, order, {}, out), 0);
    }
    sample.store.set_fault(nullptr);
    EXPECT_EQ(read_manifest(sample.store, sample.folder)->manifest.bytes(),
              sample.manifest.bytes());
  }
}

}  // namespace
}  // namespace quokka
