#include "coord/relay/packet.h"

#include <array>

#include "protocol/base/bytes.h"

namespace quokka {
namespace {

constexpr size_t kStreamAt = 1, kSequenceAt = 9, kLengthAt = 13, kSegmentHeadBytes = 17;

}  // namespace

void append_segment(std::string& packet, const RelaySegment& segment) {
  std::array<uint8_t, kSegmentHeadBytes> head{static_cast<uint8_t>(segment.kind)};
  store_be(&head[kStreamAt], segment.stream);
  store_be(&head[kSequenceAt], segment.sequence);
  store_be(&head[kLengthAt], static_cast<uint32_t>(segment.payload.size()));
  packet.append(text_of(head)).append(segment.payload);
}

std::vector<RelaySegment> parse_relay_packet(std::string_view packet) {
  std::vector<RelaySegment> segments;
  while (packet.size() >= kSegmentHeadBytes) {
    const Bytes head = bytes_of(packet);
    const auto length = load_be<uint32_t>(&head[kLengthAt]);
    packet.remove_prefix(kSegmentHeadBytes);
    if (length > packet.size()) break;
    segments.push_back({static_cast<RelaySegment::Kind>(head[0]),
                        load_be<int64_t>(&head[kStreamAt]), load_be<int32_t>(&head[kSequenceAt]),
                        std::string(packet.substr(0, length))});
    packet.remove_prefix(length);
  }
  return segments;
}

}  // namespace quokka
