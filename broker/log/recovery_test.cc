// What a restart makes of files that a crash, a person or a bad disk left.
#include <algorithm>

#include "broker/log/log.h"
#include "broker/log/log_names.h"
#include "broker/log/testing/test_log.h"
#include "broker/producer/producer_snapshot.h"
#include "protocol/records/conversion.h"

namespace quokka::recovery_test {
namespace {

using testing::batch_of;
using testing::BatchSpec;
using testing::kNow;
using testing::LogOnMemory;
using testing::ReadBatch;

LogConfig small_segments() {
  LogConfig config;
  config.segment_bytes = 700;
  config.index_interval_bytes = 200;
  return config;
}

// Several segments, two producers, an aborted and an open transaction, two leader epochs; flushed up to the middle.
void fill(LogOnMemory& on) {
  const auto send = [&](int64_t id, int32_t sequence, bool transactional, int epoch) {
    ASSERT_TRUE(on.append({.records = 2,
                           .timestamp = 1700000000000 + sequence * 1000,
                           .producer_id = ProducerId(id),
                           .producer_epoch = ProducerEpoch(0),
                           .base_sequence = sequence,
                           .transactional = transactional},
                          LeaderEpoch(epoch))
                    .ok());
  };
  for (int i = 0; i < 6; ++i) send(1, i * 2, false, 1);
  send(2, 0, true, 1);
  ASSERT_TRUE(on.append_marker(ProducerId(2), ProducerEpoch(0), true).ok());
  ASSERT_TRUE(on.flush().ok());
  for (int i = 6; i < 12; ++i) send(1, i * 2, false, 3);
  send(2, 2, true, 3);
}

struct Expected {
  std::vector<ReadBatch> batches;
  std::vector<EpochStart> epochs;
  std::vector<ProducerEntry> producers;
};

std::vector<ProducerEntry> producers_of(const LogOnMemory& on) {
  auto producers = on.log->producers().entries();
  std::sort(producers.begin(), producers.end(), [](const auto& a, const auto& b) { return a.producer_id < b.producer_id; });
  return producers;
}

Expected state_of(const LogOnMemory& on) { return {on.all(), on.log->epochs().entries(), producers_of(on)}; }

void expect_same(const Expected& got, const Expected& wanted, const std::string& what) {
  EXPECT_EQ(got.batches, wanted.batches) << what;
  EXPECT_EQ(got.epochs, wanted.epochs) << what;
  EXPECT_EQ(got.producers, wanted.producers) << what;
}

std::string last_log_name(LogOnMemory& on) { return segment_file_name(on.log->local().segments()->back()->base_offset(), ".log"); }

TEST(Recovery, F28EveryCutOfTheLastTwoBatchesLeavesTheWholeOnes) {
  LogOnMemory on(small_segments());
  fill(on);
  const Offset recovery_point = on.log->local().recovery_point();
  const std::string name = last_log_name(on);
  const Expected whole = state_of(on);
  const std::string bytes = on.file(name);
  std::vector<size_t> ends;  // of the batches of the last segment
  BatchCursor cursor(bytes_of(bytes));
  while (cursor.next()) ends.push_back(cursor.position());
  ASSERT_GE(ends.size(), 3u);
  const size_t from = ends[ends.size() - 3];
  for (size_t cut = from; cut <= bytes.size(); ++cut) {
    on.log.reset();
    on.write_file(name, bytes.substr(0, cut));
    on.open(false, recovery_point);
    const auto missing = static_cast<size_t>(std::count_if(ends.begin(), ends.end(), [&](size_t end) { return end > cut; }));
    const std::vector<ReadBatch> left(whole.batches.begin(), whole.batches.end() - static_cast<ptrdiff_t>(missing));
    ASSERT_EQ(on.all(), left) << "cut at " << cut;
    ASSERT_EQ(on.log->log_end(), left.back().last_offset.next()) << "cut at " << cut;
    // The file ends there too, and goes on there.
    ASSERT_EQ(on.file(name).size(), ends[ends.size() - 1 - missing]) << "cut at " << cut;
    ASSERT_TRUE(on.append().ok());
    ASSERT_EQ(on.all().back().base_offset, left.back().last_offset.next());
  }
}

bool rise(const std::vector<EpochStart>& epochs) {
  return std::adjacent_find(epochs.begin(), epochs.end(), [](const auto& a, const auto& b) { return a.epoch >= b.epoch || a.start >= b.start; }) ==
         epochs.end();
}

TEST(Recovery, F29AFlippedBitInTheTailCutsThereUnlessTheRecordsAreWhole) {
  LogOnMemory on(small_segments());
  fill(on);
  const Offset recovery_point = on.log->local().recovery_point();
  const std::string name = last_log_name(on);
  const Expected whole = state_of(on);
  const std::string bytes = on.file(name);
  const size_t last = whole.batches.back().bytes.size();
  for (size_t at = bytes.size() - last; at < bytes.size(); ++at) {
    const size_t in_batch = at - (bytes.size() - last);
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      on.log.reset();
      on.write_file(name, damaged);
      on.open(false, recovery_point);
      ASSERT_TRUE(rise(on.log->epochs().entries())) << "byte " << in_batch << " bit " << bit;
      // Outside the CRC: base offset and leader epoch.
      const bool is_offset = in_batch < 8;
      const bool is_epoch = in_batch >= 12 && in_batch < 16;
      ASSERT_EQ(on.all().size(), whole.batches.size() - (is_offset || is_epoch ? 0 : 1)) << "byte " << in_batch << " bit " << bit;
      if (is_offset) {
        ASSERT_EQ(on.all(), whole.batches) << "byte " << in_batch << " bit " << bit;
      }
      ASSERT_EQ(on.recovery.notes.empty(), is_epoch) << "byte " << in_batch << " bit " << bit;
    }
  }
}

// Batches of two records with one of them elsewhere: a log that a cleaner left, or its bit was flipped.
std::string batches_at(const std::vector<int64_t>& bases) {
  std::string bytes;
  for (const int64_t base : bases) bytes += text_of(batch_of({.records = 2, .leader_epoch = LeaderEpoch(3), .base_offset = Offset(base)}));
  return bytes;
}

std::vector<int64_t> bases_left(LogOnMemory& on, const std::string& bytes, Offset recovery_point = Offset(0)) {
  on.log.reset();
  on.write_file("00000000000000000000.log", bytes);
  on.open(false, recovery_point);
  std::vector<int64_t> bases;
  for (const ReadBatch& batch : on.all()) bases.push_back(batch.base_offset.value);
  return bases;
}

using Bases = std::vector<int64_t>;

TEST(Recovery, F29AFlippedBaseOffsetIsCorrectedWhereOnlyOneFits) {
  LogOnMemory on;
  for (int bit = 0; bit < 64; ++bit) {
    const auto flipped = static_cast<int64_t>(8 ^ (uint64_t{1} << bit));
    EXPECT_EQ(bases_left(on, batches_at({0, 2, 4, 6, flipped, 10, 12})), (Bases{0, 2, 4, 6, 8, 10, 12})) << bit;
    EXPECT_EQ(on.file("00000000000000000000.log"), batches_at({0, 2, 4, 6, 8, 10, 12})) << bit;
    // Nothing stands behind it.
    EXPECT_EQ(bases_left(on, batches_at({0, 2, 4, 6, flipped})), (Bases{0, 2, 4, 6, 8})) << bit;
  }
  EXPECT_EQ(bases_left(on, batches_at({0, 2, 4, 1})), (Bases{0, 2, 4})) << "no single bit makes 1 of 6";
}

// Batches of one record.
std::string of_epochs(const std::vector<int32_t>& epochs) {
  std::string bytes;
  for (size_t i = 0; i < epochs.size(); ++i)
    bytes += text_of(batch_of({.leader_epoch = LeaderEpoch(epochs[i]), .base_offset = Offset(static_cast<int64_t>(i))}));
  return bytes;
}

// How many batches a recovery leaves, and the epochs it tells: "5:0 7:3".
std::pair<size_t, std::string> recovered_epochs(const std::vector<int32_t>& epochs, const std::string& checkpoint = "") {
  LogOnMemory on;
  on.write_file("leader-epoch-checkpoint", checkpoint);
  const size_t left = bases_left(on, of_epochs(epochs)).size();
  EXPECT_TRUE(rise(on.log->epochs().entries()));
  std::string text;
  for (const EpochStart& entry : on.log->epochs().entries())
    text += (text.empty() ? "" : " ") + std::to_string(entry.epoch.value) + ":" + std::to_string(entry.start.value);
  return {left, text};
}

using Epochs = std::pair<size_t, std::string>;

TEST(Recovery, F29ANegativeLeaderEpochIsNobodysAndItsBatchStays) {
  EXPECT_EQ(recovered_epochs({INT32_MIN + 3}), Epochs(1, ""));
  EXPECT_EQ(recovered_epochs({-1}), Epochs(1, "")) << "who does not know its epoch says so";
  EXPECT_EQ(recovered_epochs({5, 5, 1, INT32_MIN + 5, 5}), Epochs(5, "5:0")) << "it says nothing of the one before it";
}

TEST(Recovery, F29ALowerLeaderEpochBetweenOthersIsDamageAndTheBatchStays) {
  EXPECT_EQ(recovered_epochs({5, 5, 4, 5}), Epochs(4, "5:0"));
  EXPECT_EQ(recovered_epochs({5, 5, 4, 7}), Epochs(4, "5:0 7:3"));
  EXPECT_EQ(recovered_epochs({5, 5, 1029, 5, 7}), Epochs(5, "5:0 7:4")) << "a higher one alike";
  EXPECT_EQ(recovered_epochs({1029, 5, 7}), Epochs(3, "5:0 7:2")) << "also of the first";
  EXPECT_EQ(recovered_epochs({5, 5, 7, 7}, "0\n2\n5 0\n7 2\n"), Epochs(4, "5:0 7:2"));
  EXPECT_EQ(recovered_epochs({5, 5, 3, 7}, "0\n2\n5 0\n7 2\n"), Epochs(4, "5:0 7:2")) << "the checkpoint knows whose it was";
}

// ZooKeeper was rebuilt.
TEST(Recovery, EpochsThatBeganAnewTakeNoBatch) {
  EXPECT_EQ(recovered_epochs({5, 5, 1, 1, 2}), Epochs(5, "1:2 2:4"));
  EXPECT_EQ(recovered_epochs({5, 5, 0}), Epochs(3, "5:0")) << "the next batch will tell whether it was a flipped bit";
  EXPECT_EQ(recovered_epochs({5, 5, 0}, "0\n1\n0 2\n"), Epochs(3, "0:2")) << "as the leader of epoch 0 stored it";
}

TEST(Recovery, WhatWasWrittenAfterZookeeperWasRebuiltSurvivesAKill) {
  LogOnMemory on;
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(on.append({}, LeaderEpoch(5)).ok());
  ASSERT_TRUE(on.flush().ok());
  on.log->assign_epoch(LeaderEpoch(0));
  ASSERT_TRUE(on.append({}, LeaderEpoch(0)).ok());
  const auto before = on.all();
  on.open(false, Offset(3));
  EXPECT_EQ(on.all(), before);
  EXPECT_EQ(on.recovery.truncated_bytes, 0);
}

TEST(Recovery, F29ABatchThatReachesIntoTheNextSegmentIsCut) {
  LogConfig compacted;
  compacted.cleanup_compact = true;
  LogOnMemory on(compacted);
  on.log.reset();
  on.write_file("00000000000000000008.log", batches_at({8}));
  EXPECT_EQ(bases_left(on, batches_at({0, 2, 7})), (Bases{0, 2}));
}

TEST(Recovery, GapsThatACleanerLeftAreNoDamage) {
  LogConfig compacted;
  compacted.cleanup_compact = true;
  LogOnMemory on(compacted);
  EXPECT_EQ(bases_left(on, batches_at({4, 6, 100, 102, 300})), (Bases{4, 6, 100, 102, 300}));
  // The topic was compacted once, here.
  LogOnMemory before;
  before.first_dirty = Offset(100);
  EXPECT_EQ(bases_left(before, batches_at({4, 6, 100})), (Bases{4, 6, 100}));
  EXPECT_EQ(bases_left(before, batches_at({4, 6, 100, 90})), (Bases{4, 6, 100})) << "its offset goes back";
  // Or where it was copied from: gaps between batches stay, and one at the end that was there before the last flush.
  LogOnMemory once;
  EXPECT_EQ(bases_left(once, batches_at({4, 6, 100, 102})), (Bases{4, 6, 100, 102}));
  EXPECT_EQ(bases_left(once, batches_at({4, 6, 100}), Offset(102)), (Bases{4, 6, 100}));
  EXPECT_EQ(bases_left(once, batches_at({4, 6, 100}), Offset(8)), (Bases{4, 6, 100})) << "nor is it one flipped bit";
  EXPECT_EQ(bases_left(once, batches_at({4, 10, 20, 22, 30})), (Bases{4, 10, 20, 22, 30}))
      << "one flipped bit would make 24 of 30, but there are other gaps";
}

// They have no leader epochs, and of a compressed set only the last offset stands outside it.
TEST(Recovery, LogsOfFormats0And1AreRecoveredWhole) {
  for (const int8_t magic : {int8_t{0}, int8_t{1}}) {
    for (const CompressionCodec codec : {CompressionCodec::NONE, CompressionCodec::GZIP}) {
      std::vector<uint8_t> old;
      DecompressionScratch scratch;
      for (int base = 0; base < 6; base += 2) {
        const auto batch = batch_of({.records = 2, .compression = {codec}, .base_offset = Offset(base)});
        ASSERT_TRUE(convert_down(batch, magic, Offset(0), {}, scratch, old).ok());
      }
      const std::string bytes(text_of(old));
      for (const bool clean : {true, false}) {
        LogOnMemory on;
        on.log.reset();
        on.write_file("00000000000000000000.log", bytes);
        on.write_file("leader-epoch-checkpoint", "");
        on.open(clean, Offset(clean ? 6 : 0));
        EXPECT_EQ(on.log->log_end(), Offset(6)) << int{magic} << " clean " << clean;
        EXPECT_EQ(on.recovery.truncated_bytes, 0) << int{magic} << " clean " << clean;
        EXPECT_EQ(on.file("00000000000000000000.log"), bytes) << int{magic} << " clean " << clean;
        EXPECT_TRUE(on.log->epochs().entries().empty());
      }
    }
  }
}

TEST(Recovery, WithoutACutEverythingIsAsBefore) {
  LogOnMemory on(small_segments());
  fill(on);
  const Expected before = state_of(on);
  for (const int recovery_point : {0, 7, 12, 20, 1000}) {
    on.open(false, Offset(recovery_point));
    expect_same(state_of(on), before, "recovery point " + std::to_string(recovery_point));
    EXPECT_TRUE(on.recovery.recovered);
    EXPECT_EQ(on.recovery.truncated_bytes, 0);
  }
}

TEST(Recovery, AClosedLogOpensWithoutReadingItAll) {
  LogOnMemory on(small_segments());
  fill(on);
  const Expected before = state_of(on);
  ASSERT_TRUE(on.log->flusher().close().ok());
  on.open(/*clean=*/true, on.log->log_end());
  EXPECT_FALSE(on.recovery.recovered);
  expect_same(state_of(on), before, "clean");
  EXPECT_EQ(on.log->local().recovery_point(), on.log->log_end());
  // Nothing changed: closing again writes nothing.
  on.disk.forget_operations();
  ASSERT_TRUE(on.log->flusher().close().ok());
  for (const auto& operation : on.disk.operations()) EXPECT_NE(operation.name, "write") << operation.path;
}

TEST(Recovery, F30DamagedOrMissingFilesAreRebuilt) {
  LogOnMemory on(small_segments());
  fill(on);
  const Expected before = state_of(on);
  const auto aborted = [&] {
    auto read = on.log->reader().plan_read({Offset(12), Offset(14), 1 << 20, true, true})->run();
    EXPECT_TRUE(read.ok());
    return read->aborted;
  };
  const auto aborted_before = aborted();
  ASSERT_EQ(aborted_before.size(), 1u);
  const Offset end = on.log->log_end();
  ASSERT_TRUE(on.log->flusher().close().ok());
  std::map<std::string, std::string> files;
  for (const std::string& name : on.names()) files[name] = on.file(name);
  const auto restore = [&] {
    on.log.reset();
    for (const std::string& name : on.names()) ASSERT_TRUE(on.disk.remove(on.directory + "/" + name).ok());
    for (const auto& [name, bytes] : files) on.write_file(name, bytes);
  };
  for (const auto& [name, bytes] : files) {
    if (name.ends_with(".log")) continue;
    const std::vector<std::pair<std::string, std::string>> damages = {
        {"emptied", ""}, {"zeroed", std::string(bytes.size(), '\0')}, {"cut", bytes.substr(0, bytes.size() / 2 + 1)}, {"longer", bytes + "\x01garbage"},
        {"noise", std::string(bytes.size(), '\xa5')}};
    for (const bool clean : {true, false}) {
      for (const auto& [how, damaged] : damages) {
        restore();
        on.write_file(name, damaged);
        on.open(clean, clean ? end : Offset(0));
        expect_same(state_of(on), before, name + " " + how + (clean ? " clean" : " unclean"));
        EXPECT_EQ(aborted(), aborted_before) << name << " " << how << (clean ? " clean" : " unclean");
      }
    }
    if (name.ends_with(".txnindex")) continue;
    restore();
    ASSERT_TRUE(on.disk.remove(on.directory + "/" + name).ok());
    on.open(true, end);
    EXPECT_EQ(on.all(), before.batches) << name << " removed";
    EXPECT_EQ(on.log->epochs().entries(), before.epochs) << name << " removed";
  }
}

// Entries that are plausible and wrong: each points at a batch, but not at its own.
TEST(Recovery, F30AnIndexThatLiesHidesNoRecords) {
  LogConfig config;
  config.index_interval_bytes = 100;
  LogOnMemory on(config);
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(on.append({.timestamp = 1700000000000 + i}).ok());
  ASSERT_TRUE(on.log->roll(kNow).ok());
  ASSERT_TRUE(on.append().ok());
  const auto before = on.all();
  ASSERT_TRUE(on.log->flusher().close().ok());
  std::string index = on.file("00000000000000000000.index");
  // Every entry takes the position of the one after it.
  for (size_t at = 0; at + 16 <= index.size(); at += 8) std::copy_n(index.begin() + static_cast<ptrdiff_t>(at) + 12, 4, index.begin() + static_cast<ptrdiff_t>(at) + 4);
  on.log.reset();
  on.write_file("00000000000000000000.index", index.substr(0, index.size() - 8));
  on.open(true, Offset(61));
  for (int from = 0; from < 60; ++from) {
    const auto read = testing::read_all(*on.log, Offset(from), Offset(61));
    ASSERT_EQ(read, std::vector(before.begin() + from, before.end())) << from;
    auto found = on.log->reader().plan_timestamp_search(1700000000000 + from).run();
    ASSERT_TRUE(found.ok() && found->has_value());
    ASSERT_EQ((*found)->offset, Offset(from));
    for (int twice = 0; twice < 2; ++twice) on.log->local().segments()->front()->drop_if_idle();
  }
}

// As Kafka's followers and its cleaner write them, which append several batches at once.
TEST(Recovery, AnIndexWithOneEntryForSeveralBatchesIsUsedAsItIs) {
  LogConfig config;
  config.index_interval_bytes = 100;
  LogOnMemory on(config);
  for (int i = 0; i < 60; ++i) ASSERT_TRUE(on.append().ok());
  ASSERT_TRUE(on.log->roll(kNow).ok());
  ASSERT_TRUE(on.append().ok());
  const auto before = on.all();
  ASSERT_TRUE(on.log->flusher().close().ok());
  const std::string index = on.file("00000000000000000000.index");
  std::string sparse;
  for (size_t at = 0; at + 24 <= index.size(); at += 24) sparse += index.substr(at + 16, 4) + index.substr(at + 4, 4);
  ASSERT_GT(sparse.size(), 24U);
  on.log.reset();
  on.write_file("00000000000000000000.index", sparse);
  on.open(true, Offset(61));
  for (int from = 0; from < 60; ++from)
    ASSERT_EQ(testing::read_all(*on.log, Offset(from), Offset(61)), std::vector(before.begin() + from, before.end())) << from;
  EXPECT_EQ((*on.log->local().segments()->front()->indexes())->offsets.encode(), sparse) << "the whole segment was read to build it anew";
}

TEST(Recovery, ADamagedPartitionMetadataIsRefusedByName) {
  LogOnMemory on;
  on.log.reset();
  on.write_file("partition.metadata", "version: 0\ntopic_id: nonsense");
  auto opened = on.try_open(true, Offset(0));
  ASSERT_FALSE(opened.ok());
  EXPECT_NE(opened.error().message.find("partition.metadata"), std::string::npos);
}

TEST(Recovery, APartitionMetadataWithoutContentIsWrittenAnew) {
  const TopicId topic_id = Uuid::from_random(1, 2);
  for (const std::string& content : {std::string(), std::string(43, '\0')}) {
    LogOnMemory on;
    ASSERT_TRUE(on.append().ok());
    ASSERT_TRUE(on.log->topic().set(topic_id).ok());
    on.write_file("partition.metadata", content);
    on.open(false);
    EXPECT_EQ(on.all().size(), 1u);
    EXPECT_FALSE(on.recovery.notes.empty());
    ASSERT_TRUE(on.log->topic().set(topic_id).ok());
    EXPECT_EQ(on.file("partition.metadata"), "version: 0\ntopic_id: " + topic_id.str());
  }
}

TEST(Recovery, LeftOversAreClearedAwayAndWhatIsNotOursStays) {
  LogOnMemory on(small_segments());
  fill(on);
  const Expected before = state_of(on);
  on.log.reset();
  on.write_file("00000000000000000999.index", "no log of that name");
  on.write_file("00000000000000000000.log.deleted", "x");
  on.write_file("leader-epoch-checkpoint.tmp", "x");
  on.write_file("00000000000000000900.snapshot.tmp", "x");
  on.write_file("00000000000000000005.snapshot", encode_producer_snapshot({}));
  const std::vector<std::string> others = {"notes.tmp",
                                           "00000000000000000000.log.tmp",
                                           "list.deleted",
                                           ".leader-epoch-checkpoint.swp",
                                           "a.swap",
                                           "b.cleaned",
                                           "00000000000000000000.log.bak",
                                           "leader-epoch-checkpoint~"};
  for (const std::string& name : others) on.write_file(name, "a person's");
  on.open(false);
  expect_same(state_of(on), before, "left-overs");
  for (const std::string& name : others) EXPECT_EQ(on.file(name), "a person's") << name;
  for (const char* name : {"leader-epoch-checkpoint.tmp", "00000000000000000900.snapshot.tmp", "00000000000000000999.index", "00000000000000000005.snapshot"})
    EXPECT_EQ(on.file(name), "(none)") << name;
  EXPECT_EQ(on.file("00000000000000000000.log.deleted"), "x") << "it goes after file.delete.delay.ms";
  EXPECT_EQ(on.recovery.marked_deleted, std::vector<std::string>{on.directory + "/00000000000000000000.log.deleted"});
}

// Nobody can tell torn writes from a bad disk by their bytes, but by time: what was written long before the end of the log was on the device.
TEST(Recovery, F29DamageThatNoCrashMadeTakesNothingBehindIt) {
  LogOnMemory on(small_segments());
  int64_t now_ms = 1'700'000'000'000;
  on.disk.set_wall_clock([&] { return now_ms += 60'000; });
  fill(on);
  const Expected before = state_of(on);
  const auto list = on.log->local().segments();
  ASSERT_GE(list->size(), 3u);
  const std::string name = segment_file_name((*list)[1]->base_offset(), ".log");
  std::string bytes = on.file(name);
  bytes[bytes.size() - 1] = static_cast<char>(bytes[bytes.size() - 1] ^ 1);
  ASSERT_TRUE(on.log->flusher().close().ok());
  on.log.reset();
  {
    auto file = on.disk.open(on.directory + "/" + name, Disk::Open::read_write);
    ASSERT_TRUE((*file)->write_at(bytes_of(bytes), 0).ok());
    ASSERT_TRUE((*file)->set_modified({1'700'000'000'000}).ok());
  }
  on.open(false, Offset(0));
  EXPECT_EQ(on.recovery.truncated_bytes, 0);
  EXPECT_EQ(on.log->log_end(), before.batches.back().last_offset.next());
  EXPECT_EQ(on.log->local().segment_count(), list->size());
  EXPECT_EQ(on.log->epochs().entries(), before.epochs);
  EXPECT_EQ(producers_of(on), before.producers);
  EXPECT_EQ(testing::read_all(*on.log, (*list)[2]->base_offset(), on.log->log_end()).back(), before.batches.back());
  ASSERT_TRUE(on.append().ok());
}

TEST(Recovery, ASegmentBehindADamagedOneIsDropped) {
  LogOnMemory on(small_segments());
  fill(on);
  const auto list = on.log->local().segments();
  ASSERT_GE(list->size(), 3u);
  const std::string name = segment_file_name((*list)[1]->base_offset(), ".log");
  std::string bytes = on.file(name);
  bytes[bytes.size() - 1] = static_cast<char>(bytes[bytes.size() - 1] ^ 1);
  on.log.reset();
  on.write_file(name, bytes);
  on.open(false, Offset(0));
  EXPECT_EQ(on.log->local().segment_count(), 2u);
  EXPECT_FALSE(on.recovery.marked_deleted.empty()) << "it goes after file.delete.delay.ms";
  EXPECT_LT(on.log->log_end(), (*list)[2]->base_offset());
  EXPECT_EQ(on.log->local().size_bytes(), static_cast<int64_t>(on.file(segment_file_name(Offset(0), ".log")).size() + on.file(name).size()));
  ASSERT_TRUE(on.append().ok());
}

}  // namespace
}  // namespace quokka::recovery_test
