// The producer state of a log that continues after its remote records, or that has a gap.
#include <gmock/gmock.h>

#include "broker/remote/testing/tiered_broker.h"
#include "coord/remote/recall_room.h"
#include "coord/remote/segment_scan.h"
#include "protocol/records/producer_era.h"

namespace quokka::testing {
namespace {

struct BoundaryTest : ::testing::Test, TieredCluster {
  static BatchSpec from(int64_t producer, bool is_transactional, int32_t sequence = 0) {
    return {.producer_id = ProducerId(producer),
            .producer_epoch = ProducerEpoch(3),
            .base_sequence = sequence,
            .transactional = is_transactional};
  }
  void end_transaction(int64_t producer, bool aborts) {
    ASSERT_TRUE(a.append(marker_to_append(ProducerId(producer), ProducerEpoch(3), aborts)));
  }
  // `b` leads with an empty disk and recalls the log. Then `c` copies it, restarts and leads.
  void restore_recall_and_move() {
    b.lead(kEpochsPerEra + 1);
    b.settle();
    b.configure(&LogConfig::quokka_remote_recall, true);
    b.settle();
    b.restart();
    b.lead(kEpochsPerEra + 2);
    ASSERT_EQ(b.facts().local_start, Offset(0));
    c.follow(kEpochsPerEra + 2);
    c.replicate(b);
    c.settle();
    c.restart();
    c.lead(kEpochsPerEra + 3);
    EXPECT_TRUE(c.on.partition()->log()->log->producers().empty());
    c.query.isolation = Isolation::read_committed;
    EXPECT_EQ(c.facts().last_stable_offset, b.facts().log_end);
  }
  // That many transactions are open before a gap of four offsets, and are aborted after it.
  void abort_in_gap(int64_t transactions) {
    for (int64_t id = 0; id < 8; ++id)
      id < transactions ? a.produce(1, from(id, true)) : a.produce(1);
    a.produce(4);
    for (int64_t id = 0; id < transactions; ++id) end_transaction(id, true);
    a.produce(8);
    a.settle();
    ASSERT_EQ(manifest().segments[2].name.base, Offset(8));
    lose_segment(2);
  }
  // The object goes too, because a new leader would list it again.
  void lose_segment(size_t index) {
    Manifest holed = manifest();
    const RemoteName name = holed.segments[index].name;
    const std::string key = remote_layout::object_key(folder, name, remote_layout::kLog);
    ASSERT_TRUE(store.remove({&key, 1}).ok());
    holed.segments[index] = gap_segment(name.base, name.end);
    put(remote_layout::manifest_key(folder), encode_manifest(holed));
  }
  std::vector<AbortedTransaction> aborted_at_start() { return c.fetch(0).records.aborted; }

  TieredBroker c{store, random, tiered_config(100)};
};

TEST_F(BoundaryTest, ANewProducerWithARestoredIdIsNoDuplicate) {
  for (int32_t sequence = 0; sequence < 5; ++sequence) a.produce(1, from(7, false, sequence));
  a.settle();
  restore_recall_and_move();
  const auto appended = c.append(to_append(batch_of(from(7, false))));
  EXPECT_FALSE(appended->result.duplicate);
  EXPECT_EQ(appended->result.base_offset, Offset(4));
}

TEST_F(BoundaryTest, ALongLogWithAGapButNoTransactionsGetsNoControlRecord) {
  for (int32_t sequence = 0; sequence < 81; ++sequence) a.produce(1, from(7, false, sequence));
  a.settle();
  lose_segment(1);
  restore_recall_and_move();
  EXPECT_EQ(c.facts().log_end, Offset(80));
  EXPECT_EQ(c.consume().size(), 76U);
}

TEST_F(BoundaryTest, ACommittedTransactionBeforeTheExaminedTailGetsAReset) {
  a.produce(1, from(8, true));
  a.produce(80);
  end_transaction(8, false);
  a.settle();
  restore_recall_and_move();
  EXPECT_EQ(c.facts().log_end, Offset(81));
}

TEST_F(BoundaryTest, TransactionsKeepTheOutcomeOfTheirLostMarkers) {
  a.produce(1, from(7, true));
  a.produce(1, from(8, true));
  a.produce(7);
  end_transaction(7, true);
  end_transaction(8, false);
  a.settle();
  ASSERT_EQ(manifest().end, Offset(8));
  restore_recall_and_move();
  EXPECT_EQ(c.facts().log_end, Offset(11));
  EXPECT_EQ(aborted_at_start(), (std::vector<AbortedTransaction>{{ProducerId(7), Offset(0)}}));

  // A second loss finds those transactions ended.
  TieredBroker next{store, random, tiered_config(4)};
  next.lead(kEpochsPerEra + 4);
  next.settle();
  EXPECT_EQ(next.facts().log_end, Offset(12));
}

TEST_F(BoundaryTest, ATransactionBeforeTheExaminedTailKeepsItsOutcome) {
  a.produce(1, from(7, true));
  a.produce(1, from(8, true));
  a.produce(79);
  end_transaction(7, true);
  end_transaction(8, false);
  a.settle();
  restore_recall_and_move();
  EXPECT_EQ(c.facts().log_end, Offset(82));
  EXPECT_EQ(aborted_at_start(), (std::vector<AbortedTransaction>{{ProducerId(7), Offset(0)}}));
}

TEST_F(BoundaryTest, AMarkerInAGapIsNotReplacedByTheNextOneOfItsProducer) {
  a.produce(1, from(7, true));
  a.produce(1, from(8, true));
  a.produce(2);
  end_transaction(7, true);
  end_transaction(8, false);
  a.produce(2);
  a.produce(1, from(7, true, 1));
  a.produce(1, from(8, true, 1));
  end_transaction(7, false);
  end_transaction(8, true);
  a.produce(1);
  a.settle();
  lose_segment(1);
  restore_recall_and_move();
  EXPECT_EQ(aborted_at_start(), (std::vector<AbortedTransaction>{{ProducerId(7), Offset(0)},
                                                                 {ProducerId(8), Offset(9)}}));
}

TEST_F(BoundaryTest, ASmallGapHasTheAbortMarkersInPlaceOfTheReset) {
  abort_in_gap(4);
  restore_recall_and_move();
  EXPECT_THAT(c.fetch(3).records.aborted,
              ::testing::Contains(AbortedTransaction{ProducerId(3), Offset(3)}));
}

TEST_F(BoundaryTest, ARecallStopsAtAGapThatIsTooSmallForTheAbortMarkers) {
  abort_in_gap(5);
  b.lead(1);
  b.settle();
  b.configure(&LogConfig::quokka_remote_recall, true);
  const Status status = b.work(0);
  ASSERT_FALSE(status.ok());
  EXPECT_THAT(status.error().message, ::testing::HasSubstr("too small"));
  EXPECT_EQ(b.facts().local_start, Offset(12));
}

TEST_F(BoundaryTest, AnUploadWithAnOpenTransactionHasAnIndexEvenIfThatWasCommitted) {
  a.produce(1, from(7, true));
  a.produce(4);
  end_transaction(7, false);
  a.produce(4);
  a.settle();
  const auto key = [&](size_t index) {
    return remote_layout::object_key(folder, manifest().segments.at(index).name,
                                     remote_layout::kTxnIndex);
  };
  EXPECT_TRUE(store.objects().contains(key(0)));
  EXPECT_FALSE(store.objects().contains(key(1)));
  const RemoteName name = manifest().segments[0].name;
  EXPECT_TRUE(scan_segment(store, folder, name).ok());
  const std::string lost = key(0);
  ASSERT_TRUE(store.remove({&lost, 1}).ok());
  EXPECT_EQ(scan_segment(store, folder, name).code(), kMissingObject);
}

TEST_F(BoundaryTest, ATruncationBelowAResetBringsTheProducersBack) {
  const auto append = [&](Bytes batches) {
    ASSERT_TRUE(
        b.on.partition()->follower().append_fetched(LeaderEpoch(0), batches, Offset(0), Offset(0)));
  };
  a.produce(1, from(7, true));
  b.replicate(a);
  append(build_producer_boundary({}, Offset(1), LeaderEpoch(0), 1).batches);
  const ProducerStates& producers = b.on.partition()->log()->log->producers();
  EXPECT_TRUE(producers.empty());
  EXPECT_EQ(producers.first_unstable_offset(Offset(1)), Offset(0));
  a.lead(1);
  b.follow(1);
  b.replicate(a);
  ASSERT_EQ(b.facts().log_end, Offset(1));
  EXPECT_TRUE(producers.has_open_transaction(ProducerId(7)));
}

TEST_F(BoundaryTest, AScanRebuildsTheEntryOfEachUpload) {
  a.configure(&LogConfig::segment_bytes, 20'000);
  a.produce(1, from(7, true));
  end_transaction(7, true);
  for (int i = 0; i < 50; ++i) a.produce(1, {.timestamp = kNow.ms + i, .value_bytes = 1000});
  a.settle();
  b.lead(1);
  b.settle();
  const Manifest listed = manifest();
  ASSERT_EQ(listed.segments.size(), 3U);
  for (RemoteSegment entry : listed.segments) {
    const ScannedSegment scanned = *scan_segment(store, folder, entry.name);
    entry.modified_ms = scanned.segment.modified_ms;
    entry.stable_offset.reset();  // It depends on earlier segments.
    EXPECT_EQ(scanned.segment, entry);
    EXPECT_EQ(scanned.epochs,
              (std::vector<RemoteEpoch>{{entry.name.leader_epoch, entry.name.base}}));
  }
  const RemoteName& first = listed.segments[0].name;
  for (const auto& [key, content] : store.objects()) {
    if (remote_layout::parse_name(key) != first) continue;
    remove(key);
    EXPECT_EQ(scan_segment(store, folder, first).code(), kMissingObject) << key;
    put(key, content.substr(0, content.size() - 1));
    EXPECT_EQ(scan_segment(store, folder, first).code(), ErrorCode::CORRUPT_MESSAGE) << key;
    put(key, content);
  }
}

TEST_F(BoundaryTest, ABatchThatCompactionMayHaveRewrittenDoesNotIdentifyItsSegment) {
  BatchBuilder builder({});
  builder.add_at(Offset(1), 0, std::nullopt, std::nullopt);
  const std::vector<uint8_t> batch = builder.build();
  SegmentDescriber describer({Offset(0), Offset(2), LeaderEpoch(0), 1});
  describer.add(BatchView(batch), std::ssize(batch));
  EXPECT_FALSE(describer.finish(0).scanned.segment.last_batch_crc);
}

TEST_F(BoundaryTest, ARecallThatCannotFinishDownloadsNothing) {
  a.configure(&LogConfig::segment_bytes, 110'000);
  a.produce(11, {.value_bytes = 100'000});
  a.settle();
  a.configure(&LogConfig::quokka_remote_recall, true);
  const std::string directory = a.tiered().status().log_directory;
  DirectorySpace& space = a.on.partition()->log()->health()->space();
  space.measure(a.on.disk);
  const int64_t kept =
      recall_room_bytes(space.status().disk.total_bytes, space.status().reserve_bytes);
  a.on.disk.set_free_bytes(directory, kept + 900'000);
  EXPECT_THAT(a.work().error().message, ::testing::StartsWith(std::string(kRecallDoesNotFit)));
  EXPECT_EQ(a.facts().local_start, Offset(10));
}

}  // namespace
}  // namespace quokka::testing
