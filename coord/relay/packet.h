// The content of /cluster/quokka_relay/<receiver>/<sender>. PURE.
//
//   packet  := segment*
//   segment := kind:int8 stream:int64 sequence:int32 length:int32 payload
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quokka {

struct RelaySegment {
  // A receiver ignores the kinds that it does not know.
  enum class Kind : int8_t { open, accept, data, close };
  // This is a quarter of ZooKeeper's default limit, jute.maxbuffer.
  static constexpr size_t kPayloadMax = size_t{256} << 10;

  Kind kind = Kind::data;
  int64_t stream = 0;     // a random number, chosen by the broker that opens the stream
  int32_t sequence = 0;   // counts the segments of one direction of the stream
  std::string payload{};  // the name of a listener for Kind::open

  bool operator==(const RelaySegment&) const = default;
};

void append_segment(std::string& packet, const RelaySegment& segment);
// Accepts any bytes, and returns the segments before the first incomplete one.
std::vector<RelaySegment> parse_relay_packet(std::string_view packet);

}  // namespace quokka
