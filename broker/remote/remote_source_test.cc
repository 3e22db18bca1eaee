// Fetches and searches of remote records. The ids are rows of integration-tests/hazards.md.
#include "broker/remote/testing/tiered_broker.h"

namespace quokka::testing {
namespace {

struct RemoteReadTest : ::testing::Test, TieredCluster {
  void fill_all_partitions() {
    for (int index = 0; index < TieredParts::kPartitions; ++index) {
      if (index > 0) a.lead(0, index);
      a.produce(5, {}, index);
      a.settle(index);
    }
  }
  // Offsets 0 to 39 are one remote segment of three chunks. Each offset is also the timestamp.
  void fill_large_segment() {
    a.configure(&LogConfig::segment_bytes, 40 * 300'100);
    a.settle();
    for (int i = 0; i < 41; ++i) a.produce(1, {.timestamp = i, .value_bytes = 300'000});
    a.settle();
  }
  // Returns -1 if no record matches, and -2 if the client must retry.
  int64_t search(std::optional<int64_t> timestamp) {
    TimestampMatches matches;
    a.parts->reader.timestamps().search(
        a.on.loop, {{a.on.partition(), {}, true, timestamp}},
        [&](TimestampMatches found) { matches = std::move(found); });
    a.run();
    if (!matches.at(0)) return -2;
    return (*matches[0])->record.value_or(TimestampedOffset()).offset.value;
  }
  static BatchSpec transactional(int64_t producer) {
    return {.producer_id = ProducerId(producer),
            .producer_epoch = ProducerEpoch(0),
            .base_sequence = 0,
            .transactional = true};
  }
};

TEST_F(RemoteReadTest, T8AReadContinuesAfterAnOffsetGap) {
  Log& gapped = *b.on.partition()->log()->log;
  for (const int64_t offset : {0, 20, 40}) {
    ASSERT_TRUE(gapped.skip_to(Offset(offset), kNow));
    ASSERT_TRUE(gapped.append_as_follower(leader_batches(offset, 2, 0), kNow));
  }
  b.lead(1);
  b.settle();
  ASSERT_EQ(b.facts().local_start, Offset(40));
  EXPECT_EQ(b.fetch(2).records.base_offset, Offset(20));
  EXPECT_EQ(b.fetch(22).records.base_offset, Offset(40));
}

TEST_F(RemoteReadTest, T15AnAbortInALaterSegmentIsReported) {
  for (const int64_t producer : {7, 8, 9}) a.produce(1, transactional(producer));
  for (const int64_t producer : {7, 8, 9}) {
    a.produce(5);
    ASSERT_TRUE(a.append(marker_to_append(ProducerId(producer), ProducerEpoch(0), producer != 8)));
  }
  a.settle();
  a.query.isolation = Isolation::read_committed;
  const std::vector<AbortedTransaction> aborted{{ProducerId(7), Offset(0)},
                                                {ProducerId(9), Offset(2)}};
  ASSERT_EQ(a.facts().local_start, Offset(20));
  EXPECT_EQ(a.fetch(0).records.aborted, aborted);

  // This replica has never seen the beginnings of the transactions.
  b.replicate(a);
  b.configure(&LogConfig::quokka_remote_recall, true);
  b.settle();
  b.restart();
  b.lead(1);
  disturb("", "");
  b.query.isolation = Isolation::read_committed;
  EXPECT_EQ(b.fetch(0).records.aborted, aborted);
}

TEST_F(RemoteReadTest, T16AReadLooksAgainAfterItsObjectWasReplaced) {
  a.configure(&LogConfig::local_retention_bytes, -1);
  produce(9);
  a.settle();
  b.settle();
  a.configure(&LogConfig::remote_log_delete_on_disable, true);
  for (const bool is_enabled : {false, true}) {
    a.configure(&LogConfig::remote_storage_enable, is_enabled);
    a.settle();
  }
  EXPECT_EQ(b.fetch(0).records.bytes(), 4 * kBatchBytes);
  EXPECT_FALSE(b.tiered().status().read_error);
}

TEST_F(RemoteReadTest, AMissingOrDamagedObjectIsAnErrorUntilItIsRepaired) {
  fill_all_partitions();
  const std::string key = keys(".log").front(), intact = store.objects()[key];
  remove(key);
  EXPECT_EQ(a.fetch(0).error, ErrorCode::KAFKA_STORAGE_ERROR);
  put(key, intact.substr(0, intact.size() - 1) + "x");
  a.on.loop.advance(DownloadCache::kRetryDelay);
  EXPECT_EQ(a.fetch(0).error, ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_NE(a.tiered().status().read_error.value().message.find(key + " is damaged"),
            std::string::npos);
  put(key, intact);
  a.on.loop.advance(DownloadCache::kRetryDelay);
  EXPECT_EQ(a.consume().size(), 5U);
}

TEST_F(RemoteReadTest, T17ThePartitionsOfAFetchAreDownloadedInParallel) {
  fill_all_partitions();
  const auto fetch = a.begin_fetch({0, 0, 0});
  EXPECT_EQ(a.parts->downloads.waiting(), 3U);
  run_all(a.parts->downloads, a.on.loop);
  ASSERT_EQ(fetch->reads.size(), 3U);
  for (const PartitionRead& read : fetch->reads) EXPECT_EQ(read.records.bytes(), 4 * kBatchBytes);
}

TEST_F(RemoteReadTest, T18ThePartitionsShareTheLimitOfTheFetch) {
  fill_all_partitions();
  for (const auto& [limit, batches] : {std::pair(6 * kBatchBytes + 5, 6), {1, 1}}) {
    a.query.bytes_max = limit;
    const auto fetch = a.begin_fetch({0, 0, 0});
    run_all(a.parts->downloads, a.on.loop);
    int64_t bytes = 0;
    for (const PartitionRead& read : fetch->reads) bytes += read.records.bytes();
    EXPECT_EQ(bytes, batches * kBatchBytes);
  }
}

TEST_F(RemoteReadTest, AHungStoreDoesNotDelayTheLocalPartitionsOfAFetch) {
  fill_all_partitions();
  const auto fetch = a.begin_fetch({0, 4});
  ASSERT_EQ(fetch->reads.size(), 2U);
  EXPECT_EQ(fetch->reads[0].error, ErrorCode::NONE);
  EXPECT_EQ(fetch->reads[1].records.bytes(), kBatchBytes);
}

TEST_F(RemoteReadTest, AFollowerIsSentToTheLocalRecords) {
  fill_all_partitions();
  a.query.replica = kTwo;
  EXPECT_EQ(a.fetch(3).error, ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE);
  EXPECT_EQ(a.fetch(4).error, ErrorCode::NONE);
}

TEST_F(RemoteReadTest, T19ASearchByTimeDownloadsOneChunk) {
  fill_large_segment();
  EXPECT_EQ(search(35), 35);
  EXPECT_EQ(store.calls("read"), 1U);
  for (const int64_t timestamp : {0, 13, 14, 15, 39}) EXPECT_EQ(search(timestamp), timestamp);
  ASSERT_TRUE(a.on.partition()->delete_records(Offset(20)));
  EXPECT_EQ(search(0), 20);
  disturb("", "");
  EXPECT_EQ(search(35), -2);
  EXPECT_EQ(search(40), 40);
  EXPECT_EQ(search(41), -1);
}

TEST_F(RemoteReadTest, TheLargestTimestampMayBeRemote) {
  a.produce(2);
  a.produce(1, {.timestamp = kNow.ms});
  a.produce(6);
  a.settle();
  EXPECT_EQ(search(std::nullopt), 2);
  a.produce(1, {.timestamp = kNow.ms + 1});
  EXPECT_EQ(search(std::nullopt), 9);
}

TEST_F(RemoteReadTest, T20ReadCommittedDownloadsEachTransactionIndexOnce) {
  a.produce(1, transactional(7));
  ASSERT_TRUE(a.append(marker_to_append(ProducerId(7), ProducerEpoch(0), true)));
  a.produce(40);
  a.settle();
  a.query.isolation = Isolation::read_committed;
  a.query.bytes_max = 1;
  const size_t before = store.calls("get");
  EXPECT_EQ(a.consume().size(), 42U);
  EXPECT_EQ(store.calls("get") - before, 1U);
}

TEST_F(RemoteReadTest, T21ADownloadOutlivesItsFetch) {
  fill_all_partitions();
  for (int step = 0; step < 2; ++step) {
    const auto fetch = a.begin_fetch({0});
    a.on.loop.advance(Duration::millis(499));
    EXPECT_TRUE(fetch->reads.empty());
    a.on.loop.advance(Duration::millis(1));
    EXPECT_EQ(fetch->reads.at(0).records.bytes(), 0);
    a.run();
  }
  EXPECT_EQ(a.begin_fetch({0})->reads.at(0).records.bytes(), 4 * kBatchBytes);
}

TEST_F(RemoteReadTest, ASequentialReaderNeverWaitsAfterItsFirstFetch) {
  fill_large_segment();
  a.query.bytes_max = 1;
  a.fetch(0);
  for (int64_t offset = 0; offset < 40; ++offset) {
    ASSERT_EQ(a.begin_fetch({offset})->reads.at(0).records.base_offset, Offset(offset));
    a.run();
  }
  EXPECT_EQ(store.calls("read"), 3U);
}

TEST_F(RemoteReadTest, TheDiskCacheSavesASecondDownload) {
  ASSERT_TRUE(a.parts->disk_cache.open(a.on.disk, "/data", 1 << 20));
  fill_all_partitions();
  const auto first = a.consume();
  a.on.loop.advance(DownloadCache::kIdleMax);
  a.parts->source->drop_idle();
  EXPECT_EQ(a.parts->source->cached_bytes(), 0);
  disturb("read", "");
  EXPECT_EQ(a.consume(), first);
}

TEST_F(RemoteReadTest, TheFetchQuotaHoldsRecordsBack) {
  fill_all_partitions();
  a.parts->config.remote_log_manager_fetch_max_bytes_per_second = kBatchBytes;
  a.parts->source->reconfigure(a.parts->config);
  EXPECT_EQ(a.fetch(0).records.bytes(), 4 * kBatchBytes);
  a.on.loop.advance(Duration::seconds(2));
  EXPECT_EQ(a.fetch(0).records.bytes(), 0);
  a.on.loop.advance(Duration::seconds(2));
  EXPECT_EQ(a.fetch(0).records.bytes(), 4 * kBatchBytes);
}

TEST(DownloadCacheTest, T18ReadersWaitInsteadOfExceedingTheMemory) {
  ManualPool pool;
  ManualLoop loop;
  constexpr int64_t kLimit = 450'000;
  DownloadCache cache({kLimit, 100, Duration::seconds(5)}, pool, loop);
  const auto admits = [&](const char* key, bool is_read_ahead = false, int64_t bytes = 100'000) {
    const auto load = [bytes] { return DownloadCache::Loaded{std::make_shared<int>(), bytes}; };
    const DownloadCache::Lookup found = cache.get({key, bytes, is_read_ahead, load});
    EXPECT_TRUE(cache.bytes() <= kLimit || bytes > kLimit);
    return found.value || found.awaited;
  };
  EXPECT_TRUE(admits("a") && admits("a") && admits("b", true));
  EXPECT_FALSE(admits("c", true));
  EXPECT_TRUE(admits("c") && admits("d"));
  EXPECT_EQ(pool.waiting(), 4U);
  run_all(pool, loop);
  EXPECT_FALSE(admits("e"));
  cache.release("b");
  EXPECT_TRUE(admits("e"));
  run_all(pool, loop);
  EXPECT_FALSE(admits("huge", false, 2 * kLimit));
  loop.advance(Duration::seconds(5));
  EXPECT_TRUE(admits("a") && admits("huge", false, 2 * kLimit));
}

TEST(DiskCacheTest, TheOldestEntriesAreOverwritten) {
  MemoryDisk disk;
  DiskCache cache;
  ASSERT_TRUE(disk.make_directories("/data") && cache.open(disk, "/data", 1'000'000));
  EXPECT_TRUE(disk.list("/data")->empty());
  for (uint8_t i = 0; i < 5; ++i) cache.write(std::to_string(i), std::vector<uint8_t>(300'000, i));
  for (uint8_t i = 0; i < 5; ++i) {
    std::vector<uint8_t> content(300'000, 99);
    EXPECT_EQ(cache.read(std::to_string(i), content) && content.back() == i, i >= 2);
  }
}

}  // namespace
}  // namespace quokka::testing
