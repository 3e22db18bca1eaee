#include "tools/bench/sessionless_fetch.h"

#include <algorithm>

#include "protocol/messages/fetch.h"
#include "tools/client/frame_connection.h"

namespace quokka {
namespace {

// entry := partition:int32 leader_epoch:int32 fetch_offset:int64 log_start:int64 max_bytes:int32
constexpr size_t kPollEntryBytes = 28, kPollOffsetAt = 8;
// The entries are followed by an empty array of forgotten topics and an empty rack id.
constexpr size_t kPollTailBytes = 6;

// The constants below are byte positions in a Fetch response of version 11 for one topic:
// response := correlation:int32 throttle:int32 error:int16 session:int32 topics:int32
//             name_length:int16 name partitions:int32 result*
// result := partition:int32 error:int16 high_watermark:int64 last_stable:int64 log_start:int64
//           aborted:int32 (producer:int64 offset:int64)* replica:int32 length:int32 records
constexpr size_t kPolledErrorAt = 8, kPolledTopicsAt = 14, kPolledNameAt = 20;
constexpr size_t kResultErrorAt = 4, kResultAbortedAt = 30, kResultBytesMin = 42;
constexpr size_t kAbortedBytes = 16;

// A null array or null records have the length -1.
size_t length_or_zero(const uint8_t* at) {
  return static_cast<size_t>(std::max(load_be<int32_t>(at), 0));
}

Error malformed_poll_response() {
  return invalid_request("a fetch response is malformed, or lacks partitions of its request");
}

}  // namespace

Result<SessionlessFetch> SessionlessFetch::encode_once(
    const std::string& topic, const std::vector<PartitionIndex>& partitions,
    const std::string& client_id) {
  // The values are librdkafka's defaults.
  std::vector<FetchRequest::FetchTopic::FetchPartition> entries(partitions.size());
  for (size_t i = 0; i < partitions.size(); ++i) {
    entries[i].partition = partitions[i];
    entries[i].partition_max_bytes = 1 << 20;
  }
  FetchRequest::FetchTopic wanted;
  wanted.topic = topic;
  wanted.partitions = entries;
  FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.max_bytes = 50 << 20;
  request.isolation_level = 1;
  request.topics = {&wanted, 1};
  Result<std::vector<uint8_t>> frame = frame_of(request, kVersion, client_id);
  if (!frame) return frame.error();

  SessionlessFetch fetch;
  fetch.frame_ = std::move(*frame);
  const size_t entries_bytes = partitions.size() * kPollEntryBytes;
  fetch.entries_at_ = fetch.frame_.size() - kPollTailBytes - entries_bytes;
  const Bytes encoded = Bytes(fetch.frame_).subspan(fetch.entries_at_, entries_bytes);
  fetch.entries_.assign(encoded.begin(), encoded.end());
  return fetch;
}

void SessionlessFetch::seek(size_t position, Offset next) {
  store_be(entries_.data() + position * kPollEntryBytes + kPollOffsetAt, next.value);
}

Bytes SessionlessFetch::next_poll() {
  const uint8_t* const begin = entries_.data();
  std::rotate_copy(begin, begin + first_at_, begin + entries_.size(), frame_.data() + entries_at_);
  first_at_ = (first_at_ + kPollEntryBytes) % entries_.size();
  return frame_;
}

Result<std::vector<SessionlessFetch::News>> SessionlessFetch::news_in(Bytes response) const {
  const uint8_t* const bytes = response.data();
  if (response.size() < kPolledTopicsAt) return malformed_poll_response();
  if (const ErrorCode code{load_be<int16_t>(bytes + kPolledErrorAt)}; code != ErrorCode::NONE)
    return Error{code, "a fetch failed: " + std::string(name(code))};
  if (response.size() < kPolledNameAt || load_be<int32_t>(bytes + kPolledTopicsAt) != 1)
    return malformed_poll_response();
  size_t at = kPolledNameAt + load_be<uint16_t>(bytes + kPolledNameAt - 2) + 4;
  const size_t partitions = entries_.size() / kPollEntryBytes;
  if (at > response.size() || length_or_zero(bytes + at - 4) != partitions)
    return malformed_poll_response();

  std::vector<News> news;
  for (size_t i = 0; i < partitions; ++i) {
    if (response.size() - at < kResultBytesMin) return malformed_poll_response();
    const PartitionIndex partition(load_be<int32_t>(bytes + at));
    if (const ErrorCode code{load_be<int16_t>(bytes + at + kResultErrorAt)};
        code != ErrorCode::NONE)
      return Error{code,
                   "partition " + std::to_string(partition.value) + ": " + std::string(name(code))};
    at += kResultBytesMin + kAbortedBytes * length_or_zero(bytes + at + kResultAbortedAt);
    if (at > response.size()) return malformed_poll_response();
    const size_t length = length_or_zero(bytes + at - 4);
    if (length == 0) continue;
    if (length > response.size() - at) return malformed_poll_response();
    news.push_back({partition, response.subspan(at, length)});
    at += length;
  }
  return news;
}

}  // namespace quokka
