// The Fetch requests of a consumer without a fetch session, as librdkafka sends them: version 11,
// with all partitions of one broker in an order that rotates by one with each poll. The request is
// encoded once and patched, and the response is scanned instead of decoded, so that a poll of
// 10,000 partitions costs the load generator much less than it costs a broker.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka {

class SessionlessFetch {
 public:
  static constexpr int16_t kVersion = 11;

  struct News {
    PartitionIndex partition;
    Bytes records;  // borrowed from the response
  };

  // `partitions` must not be empty. Their fetch offsets start at 0. Fails if encode() does.
  static Result<SessionlessFetch> encode_once(const std::string& topic,
                                              const std::vector<PartitionIndex>& partitions,
                                              const std::string& client_id);

  // `position` is the partition's position in the list that encode_once() was given.
  void seek(size_t position, Offset next);
  // Returns the next request for a FrameConnection. The next call changes it in place.
  Bytes next_poll();
  // Returns the partitions that have records. `response` begins with its header. Fails if it has
  // an error code, is malformed, or has another number of partitions than the request.
  Result<std::vector<News>> news_in(Bytes response) const;

 private:
  std::vector<uint8_t> frame_;
  std::vector<uint8_t> entries_;  // the encoded partitions, in their original order
  size_t entries_at_ = 0;         // the position of the partitions in frame_
  size_t first_at_ = 0;           // the position in entries_ at which the next poll begins
};

}  // namespace quokka
