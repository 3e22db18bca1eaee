// Compares the patched requests and the scan of responses with the protocol's own codec.
#include "tools/bench/sessionless_fetch.h"

#include <gtest/gtest.h>

#include "protocol/messages/fetch.h"
#include "tools/client/frame_connection.h"

namespace quokka {
namespace {

using PolledPartition = FetchResponse::FetchableTopicResponse::PartitionData;

SessionlessFetch fetch_of_three() {
  return *SessionlessFetch::encode_once(
      "t", {PartitionIndex(2), PartitionIndex(5), PartitionIndex(8)}, "c");
}

// Returns "partition@offset" for each entry of a request.
std::string entries_of_poll(Bytes frame) {
  constexpr size_t kBodyAt = 15;  // after the length, and a header with the client id "c"
  Arena arena = Arena::for_frame(frame.size());
  const auto request =
      decode<FetchRequest>(frame.subspan(kBodyAt), SessionlessFetch::kVersion, arena);
  if (!request) return request.error().message;
  std::string text;
  for (const auto& each : request->topics.front().partitions)
    text +=
        std::to_string(each.partition.value) + "@" + std::to_string(each.fetch_offset.value) + " ";
  return text;
}

std::vector<uint8_t> poll_response(std::vector<PolledPartition> partitions) {
  FetchResponse::FetchableTopicResponse topic;
  topic.topic = "t";
  topic.partitions = partitions;
  FetchResponse response;
  response.responses = {&topic, 1};
  std::vector<uint8_t> bytes(4);  // the correlation id
  append(bytes, *encode(response, SessionlessFetch::kVersion));
  return bytes;
}

TEST(SessionlessFetch, EachPollRotatesByOneAndHasTheCurrentOffsets) {
  SessionlessFetch fetch = fetch_of_three();
  EXPECT_EQ(entries_of_poll(fetch.next_poll()), "2@0 5@0 8@0 ");
  fetch.seek(0, Offset(70));
  EXPECT_EQ(entries_of_poll(fetch.next_poll()), "5@0 8@0 2@70 ");
  fetch.seek(2, Offset(9));
  EXPECT_EQ(entries_of_poll(fetch.next_poll()), "8@9 2@70 5@0 ");
  EXPECT_EQ(entries_of_poll(fetch.next_poll()), "2@70 5@0 8@9 ");
}

TEST(SessionlessFetch, FindsThePartitionsWithRecordsAndRejectsEveryTruncation) {
  const std::vector<uint8_t> records{1, 2, 3};
  PolledPartition::AbortedTransaction aborted;
  std::vector<PolledPartition> partitions(3);
  partitions[0].aborted_transactions.reset();
  partitions[1].aborted_transactions = Array<PolledPartition::AbortedTransaction>{&aborted, 1};
  partitions[2].partition_index = PartitionIndex(8);
  partitions[2].records.bytes = records;
  const std::vector<uint8_t> response = poll_response(partitions);
  const SessionlessFetch fetch = fetch_of_three();
  const auto news = fetch.news_in(response);
  ASSERT_TRUE(news.ok()) << news.error().message;
  ASSERT_EQ(news->size(), 1u);
  EXPECT_EQ(news->front().partition, PartitionIndex(8));
  EXPECT_TRUE(std::ranges::equal(news->front().records, records));
  for (size_t size = 0; size < response.size(); ++size) {
    const std::vector<uint8_t> truncated(response.data(), response.data() + size);
    EXPECT_FALSE(fetch.news_in(truncated).ok()) << size;
  }
}

TEST(SessionlessFetch, AnErrorOrAMissingPartitionFailsThePoll) {
  std::vector<PolledPartition> partitions(3);
  partitions[1].partition_index = PartitionIndex(5);
  partitions[1].error_code = ErrorCode::OFFSET_OUT_OF_RANGE;
  EXPECT_EQ(fetch_of_three().news_in(poll_response(partitions)).error().message,
            "partition 5: OFFSET_OUT_OF_RANGE");
  EXPECT_FALSE(fetch_of_three().news_in(poll_response(std::vector<PolledPartition>(2))).ok());
}

}  // namespace
}  // namespace quokka
