#include "protocol/messages/fetch_layout.h"

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

using FetchEntry = FetchRequest::FetchTopic::FetchPartition;

constexpr size_t kTopicIdBytes = 16;
constexpr size_t kLengthBytesMax = 5;

bool is_flexible_fetch(int16_t version) { return version >= FetchRequest::kFlexibleFrom; }
bool has_topic_ids(int16_t version) { return version >= 13; }

// The fields up to the isolation level, with the replica id until version 14, and with the session
// from version 7 on.
size_t request_head_bytes(int16_t version) {
  return size_t{13} + (version <= 14 ? 4 : 0) + (version >= 7 ? 8 : 0);
}
// The throttle time, and from version 7 on the error code and the session id.
size_t response_head_bytes(int16_t version) { return version >= 7 ? 10 : 4; }
size_t empty_array_bytes(int16_t version) { return is_flexible_fetch(version) ? 1 : 4; }

// Reads the few fields that delimit topics. After a failure, ok() is false and all results are
// empty.
class LayoutCursor {
 public:
  LayoutCursor(Bytes bytes, bool is_flexible) : left_(bytes), is_flexible_(is_flexible) {}

  bool ok() const { return ok_; }
  Bytes left() const { return left_; }
  Bytes take(size_t bytes) {
    ok_ = ok_ && bytes <= left_.size();
    if (!ok_) return {};
    const Bytes taken = left_.first(bytes);
    left_ = left_.subspan(bytes);
    return taken;
  }
  // The length of an array or a string, which must not be null.
  template <class Fixed>
  size_t length() {
    int64_t value = -1;
    if (is_flexible_) {
      value += uvarint();
    } else if (const Bytes bytes = take(sizeof(Fixed)); ok_) {
      value = load_be<Fixed>(bytes.data());
    }
    ok_ = ok_ && value >= 0;
    return ok_ ? static_cast<size_t>(value) : 0;
  }
  void expect_no_tags() {
    if (is_flexible_ && uvarint() != 0) ok_ = false;
  }

 private:
  // Four bytes hold more than any request can name.
  int64_t uvarint() {
    int64_t value = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      const Bytes byte = take(1);
      if (!ok_) return 0;
      value |= int64_t{byte[0] & 0x7f} << shift;
      if (byte[0] < 0x80) return value;
    }
    ok_ = false;
    return 0;
  }

  Bytes left_;
  const bool is_flexible_;
  bool ok_ = true;
};

}  // namespace

bool FetchRequestLayout::scan(Bytes body, int16_t of_version) {
  if (of_version < kVersionMin || of_version > FetchRequest::kVersionMax) return false;
  if (std::exchange(version, of_version) != of_version)
    entry_bytes = smallest_size(kSchemaOf<FetchRequest>, version, type_of<FetchEntry>());
  QUOKKA_CHECK_LE(entry_bytes, kEntryBytesMax);
  partitions = 0;
  topics.clear();
  LayoutCursor cursor(body, is_flexible_fetch(version));
  head = cursor.take(request_head_bytes(version));
  for (size_t left = cursor.length<int32_t>(); left > 0 && cursor.ok(); --left) {
    const Bytes key =
        cursor.take(has_topic_ids(version) ? kTopicIdBytes : cursor.length<int16_t>());
    const size_t count = cursor.length<int32_t>();
    const Bytes entries = cursor.take(count * entry_bytes);
    // The entries have a fixed size only if each ends with an empty section of tagged fields.
    for (size_t end = entry_bytes; is_flexible_fetch(version) && end <= entries.size();
         end += entry_bytes)
      if (entries[end - 1] != 0) return false;
    cursor.expect_no_tags();
    partitions += count;
    if (count > 0) topics.push_back({text_of(key), entries});
  }
  tail = cursor.left();
  return cursor.ok();
}

std::optional<FetchRequest> FetchRequestLayout::decode_without_topics(Arena& arena) const {
  const size_t size = head.size() + empty_array_bytes(version) + tail.size();
  auto* const bytes = arena.make<uint8_t>(size);
  if (bytes == nullptr) return std::nullopt;
  std::ranges::copy(head, bytes);
  if (is_flexible_fetch(version)) bytes[head.size()] = 1;
  std::ranges::copy(tail, bytes + size - tail.size());
  const Result<FetchRequest> request = decode<FetchRequest>({bytes, size}, version, arena);
  return request ? std::optional(*request) : std::nullopt;
}

FetchEntry FetchRequestLayout::decode_entry(Bytes entry) const {
  FetchEntry decoded;
  Arena no_arrays(0);
  const Result<size_t> read = decode_object(&decoded, type_of<FetchEntry>(),
                                            kSchemaOf<FetchRequest>, entry, version, no_arrays);
  QUOKKA_CHECK(read.ok(), "a scanned entry consists of numbers, so it always decodes");
  return decoded;
}

FetchRequest::FetchTopic FetchRequestLayout::decode_key(std::string_view key) const {
  FetchRequest::FetchTopic topic;
  if (has_topic_ids(version)) {
    topic.topic_id.high = load_be<decltype(Uuid::high)>(bytes_of(key).data());
    topic.topic_id.low = load_be<decltype(Uuid::low)>(bytes_of(key).data() + kTopicIdBytes / 2);
  } else {
    topic.topic = key;
  }
  return topic;
}

Result<Encoded> encode_fetch_entry(const FetchResponse::FetchableTopicResponse::PartitionData& data,
                                   int16_t version) {
  auto copy = data;
  return encode_object(&copy, type_of<decltype(copy)>(), kSchemaOf<FetchResponse>, version);
}

FetchResponseJoiner::FetchResponseJoiner(const Encoded& frame, int16_t version, size_t topics,
                                         size_t bytes)
    : version_(version) {
  count_errors_of(frame);
  // Each topic has two lengths and a section of tagged fields.
  const size_t size = frame.size() + kLengthBytesMax + topics * (2 * kLengthBytesMax + 1) + bytes;
  block_ = std::make_unique_for_overwrite<uint8_t[]>(size);
  chunk_ = at_ = block_.get();
  end_ = at_ + size;
  const Bytes whole = frame.chunks().front().bytes;
  put(whole.first(response_head_bytes(version)));
  put_length(topics);
  frame_tail_ = whole.subspan(response_head_bytes(version) + empty_array_bytes(version));
}

void FetchResponseJoiner::begin_topic(std::string_view key, size_t partitions) {
  end_topic();
  has_topic_ = true;
  if (!is_flexible_fetch(version_)) {
    std::array<uint8_t, 2> length{};
    store_be(length.data(), static_cast<int16_t>(key.size()));
    put(length);
  } else if (!has_topic_ids(version_)) {
    put_length(key.size());
  }
  put(bytes_of(key));
  put_length(partitions);
}

void FetchResponseJoiner::add_plain(Bytes entry) {
  put(entry);
  joined_.count_error_code(ErrorCode::NONE);
}

// The writer makes the records the second chunk, between the fields before and after them.
void FetchResponseJoiner::add(const Encoded& entry, size_t records) {
  const std::span<const Encoded::Chunk> chunks = entry.chunks();
  put(chunks[0].bytes);
  if (records > 0) {
    end_chunk();
    if (chunks[1].hole_bytes > 0)
      joined_.append_hole(records);
    else
      joined_.append_borrowed(chunks[1].bytes);
    if (chunks.size() > 2) put(chunks[2].bytes);
  }
  count_errors_of(entry);
}

// An entry and the frame each have at most one error code.
void FetchResponseJoiner::count_errors_of(const Encoded& part) {
  if (part.error_counts().none > 0) joined_.count_error_code(ErrorCode::NONE);
  for (const ErrorCounts::Entry& error : part.error_counts().errors)
    joined_.count_error_code(error.code);
}

Encoded FetchResponseJoiner::finish() {
  end_topic();
  put(frame_tail_);
  end_chunk();
  joined_.keep(std::move(block_));
  return std::move(joined_);
}

void FetchResponseJoiner::put(Bytes bytes) {
  QUOKKA_CHECK(bytes.size() <= static_cast<size_t>(end_ - at_), "more bytes than were announced");
  at_ = std::copy(bytes.begin(), bytes.end(), at_);
}

void FetchResponseJoiner::put_length(size_t length) {
  std::array<uint8_t, kLengthBytesMax> bytes{};
  size_t size = 0;
  if (is_flexible_fetch(version_)) {
    size_t value = length + 1;
    for (; value >= 0x80; value >>= 7) bytes[size++] = static_cast<uint8_t>(value | 0x80);
    bytes[size++] = static_cast<uint8_t>(value);
  } else {
    store_be(bytes.data(), static_cast<int32_t>(length));
    size = sizeof(int32_t);
  }
  put(Bytes(bytes).first(size));
}

void FetchResponseJoiner::end_topic() {
  constexpr std::array<uint8_t, 1> kNoTags{};
  if (has_topic_ && is_flexible_fetch(version_)) put(kNoTags);
}

void FetchResponseJoiner::end_chunk() {
  if (at_ != chunk_) joined_.append_borrowed({chunk_, static_cast<size_t>(at_ - chunk_)});
  chunk_ = at_;
}

}  // namespace quokka
