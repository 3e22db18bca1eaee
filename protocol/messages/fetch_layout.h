// Finds and joins the partition entries of Fetch messages without decoding them, so that a broker
// can skip the entries that it has seen before. The fields themselves are declared in fetch.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/messages/fetch.h"
#include "protocol/wire/arena.h"
#include "protocol/wire/encoded.h"

namespace quokka {

// The places of the partition entries in a request. It borrows from the request's bytes.
struct FetchRequestLayout {
  static constexpr int16_t kVersionMin = 4;
  static constexpr size_t kEntryBytesMax = 33;
  struct Topic {
    std::string_view key;  // the name, or from version 13 on the 16 bytes of the topic id
    Bytes entries;         // each begins with the partition index
  };

  int16_t version = 0;
  size_t entry_bytes = 0;
  size_t partitions = 0;
  Bytes head, tail;  // the fields before and after the array of topics
  std::vector<Topic> topics;

  // Returns false if the version is too old, the request is malformed, or a topic or partition has
  // tagged fields. Such a request has to be decoded as a whole.
  bool scan(Bytes body, int16_t of_version);
  // Decodes the request as if it named no topics. Its strings lie in the arena.
  std::optional<FetchRequest> decode_without_topics(Arena& arena) const;
  FetchRequest::FetchTopic::FetchPartition decode_entry(Bytes entry) const;
  // Returns the topic for a key, without partitions.
  FetchRequest::FetchTopic decode_key(std::string_view key) const;
};

// Encodes one entry of a response. It borrows the records, as encode() does.
Result<Encoded> encode_fetch_entry(const FetchResponse::FetchableTopicResponse::PartitionData& data,
                                   int16_t version);

// Joins encoded partition entries into a response of version 4 or later. The caller announces each
// topic with its number of entries, and adds exactly that many.
class FetchResponseJoiner {
 public:
  // The largest entry that has no records, error, aborted transactions or tagged fields.
  static constexpr size_t kPlainEntryBytesMax = 42;

  // `frame` is the encoded response without topics. `bytes` bounds the sum of all topic keys and of
  // all entries without their records.
  FetchResponseJoiner(const Encoded& frame, int16_t version, size_t topics, size_t bytes);

  void begin_topic(std::string_view key, size_t partitions);
  // For an entry without records whose error code is NONE.
  void add_plain(Bytes entry);
  // `entry` is the result of encode_fetch_entry(), and `records` the size of its records.
  void add(const Encoded& entry, size_t records);
  Encoded finish();

 private:
  void count_errors_of(const Encoded& part);
  void put(Bytes bytes);
  void put_length(size_t length);
  void end_topic();
  void end_chunk();

  const int16_t version_;
  Bytes frame_tail_;
  std::unique_ptr<uint8_t[]> block_;
  uint8_t *chunk_ = nullptr, *at_ = nullptr, *end_ = nullptr;
  bool has_topic_ = false;
  Encoded joined_;
};

}  // namespace quokka
