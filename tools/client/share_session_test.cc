#include "tools/client/share_session.h"

#include <gtest/gtest.h>

#include "protocol/records/batch_builder.h"
#include "tools/client/acquired_records.h"

namespace quokka::share_client {
namespace {

const PartitionId kFirst{{1, 1}, PartitionIndex(0)}, kSecond{{1, 1}, PartitionIndex(1)};

// Returns, for example, "0[5-6:1 7-7:3] 1[]".
std::string text_of_topics(const auto& topics) {
  std::string text;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      text += (text.empty() ? "" : " ") + std::to_string(partition.partition_index.value) + "[";
      for (const auto& batch : partition.acknowledgement_batches)
        text += (text.back() == '[' ? "" : " ") + std::to_string(batch.first_offset.value) + "-" +
                std::to_string(batch.last_offset.value) + ":" +
                std::to_string(batch.acknowledge_types[0]);
      text += "]";
    }
  }
  return text;
}

TEST(ShareClientSession, SendsOnlyChangesAndSortedAcknowledgements) {
  Session session("group", "member");
  EXPECT_EQ(text_of_topics(session.fetch({kFirst, kSecond}, {}).topics), "0[] 1[]");
  session.acknowledge(kSecond, Offset(8), Offset(9), Acknowledgement::gap);
  session.acknowledge(kSecond, Offset(5), Offset(5), Acknowledgement::accept);
  session.acknowledge(kSecond, Offset(6), Offset(6), Acknowledgement::accept);
  session.acknowledge(kSecond, Offset(7), Offset(7), Acknowledgement::reject);
  const ShareFetchRequest second = session.fetch({kFirst}, {});
  EXPECT_EQ(second.share_session_epoch, 1);
  EXPECT_EQ(text_of_topics(second.topics), "1[5-6:1 7-7:3 8-9:0]");
  ASSERT_EQ(second.forgotten_topics_data.size(), 1u);
  EXPECT_EQ(second.forgotten_topics_data[0].partitions[0], kSecond.index);
  session.acknowledge(kFirst, Offset(0), Offset(0), Acknowledgement::release);
  EXPECT_EQ(text_of_topics(session.close().topics), "0[0-0:2]");
}

TEST(ShareClientSession, ANewSessionCarriesNoAcknowledgementsOfTheOldOne) {
  Session session("group", "member");
  session.fetch({kFirst}, {});
  session.acknowledge(kFirst, Offset(0), Offset(0), Acknowledgement::accept);
  session.reset();
  session.acknowledge(kFirst, Offset(1), Offset(1), Acknowledgement::accept);
  const ShareFetchRequest request = session.fetch({kFirst}, {});
  EXPECT_EQ(request.share_session_epoch, 0);
  EXPECT_EQ(text_of_topics(request.topics), "0[]");
}

TEST(AcquiredRecords, SkipsRecordsOfOthersAndReportsOffsetsWithoutRecords) {
  std::vector<uint8_t> log;
  for (const int64_t base : {0, 6}) {  // the offsets 0 to 3 and 6 to 9
    BatchBuilder builder{BatchFields{}};
    for (int i = 0; i < 4; ++i) builder.add(0, std::nullopt, bytes_of("v"));
    std::vector<uint8_t> batch = builder.build();
    store_be(batch.data(), base);
    log.insert(log.end(), batch.begin(), batch.end());
  }
  std::vector<FetchedPartition::AcquiredRecords> acquired{
      {Offset(1), Offset(1), 2}, {Offset(3), Offset(6), 1}, {Offset(9), Offset(11), 3}};
  FetchedPartition partition;
  partition.records.bytes = log;
  partition.acquired_records = acquired;
  std::string seen;
  DecompressionScratch scratch;
  const AcquiredVisitor visitor{
      [&](const FetchedRecord& fetched, int16_t count) {
        seen += std::to_string(fetched.record.offset.value) + "x" + std::to_string(count) + " ";
        return true;
      },
      [&](Offset first, Offset last) {
        seen += "gap" + std::to_string(first.value) + "-" + std::to_string(last.value) + " ";
      }};
  ASSERT_TRUE(visit_acquired(partition, true, scratch, visitor).ok());
  // The response has no batch for 10 and 11, so they may have records and are no gap.
  EXPECT_EQ(seen, "1x2 3x1 gap4-5 6x1 9x3 ");
}

}  // namespace
}  // namespace quokka::share_client
