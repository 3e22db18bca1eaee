#include "coord/link/link_znode.h"

#include "coord/link/link_json.h"
#include "protocol/base/invariants.h"
#include "protocol/records/compression.h"

namespace quokka::links {
namespace {

constexpr size_t kZnodeBytesMax = 1'000'000, kPlainBytesMax = 100'000, kJsonBytesMax = 32 << 20;
// The compressed size of a promotion's results, with a margin.
constexpr size_t kRoomPerLink = 100'000, kRoomPerMirror = 20, kRoomPerPartition = 8;

size_t room_for_promotion(const Link& link) {
  size_t bytes = kRoomPerLink;
  for (const auto& [topic, mirror] : link.mirrors)
    if (mirror.state != MirrorState::promoted)
      bytes += kRoomPerMirror + kRoomPerPartition * static_cast<size_t>(mirror.partition_count);
  return bytes;
}

}  // namespace

std::string link_path(const std::string& link_name) {
  return std::string(kLinksPath) + "/" + link_name;
}

Result<std::string> encode_link(const Link& link, bool is_growing) {
  if (InvariantChecks::are_on()) link.check_invariants();
  std::string data = json_of(link);
  const bool is_readable = data.size() <= kJsonBytesMax / (is_growing ? 2 : 1);
  if (data.size() > kPlainBytesMax) {
    std::vector<uint8_t> compressed;
    compress({CompressionCodec::ZSTD}, bytes_of(data), 2, compressed);
    data = text_of(Bytes(compressed));
  }
  if (is_readable && data.size() + (is_growing ? room_for_promotion(link) : 0) <= kZnodeBytesMax)
    return data;
  return invalid_request("Link " + link.name +
                         " would have too many topics, partitions or ACLs for its znode. Divide "
                         "the topics among several links.");
}

Result<Link> decode_link(const std::string& link_name, std::string_view data) {
  const std::string intro = "Cannot parse znode " + link_path(link_name) + ". ";
  std::vector<uint8_t> plain;
  if (data.starts_with("\x28\xB5\x2F\xFD")) {
    DecompressionScratch scratch;
    const Status status =
        decompress(CompressionCodec::ZSTD, bytes_of(data), 2, {kJsonBytesMax}, scratch, plain);
    if (!status) return invalid_request(intro + status.error().message + ".");
    data = text_of(Bytes(plain));
  }
  Result<Link> link = parse_link(data);
  if (!link) return invalid_request(intro + link.error().message);
  if (link->name != link_name) return invalid_request(intro + "It has the name of another link.");
  return link;
}

}  // namespace quokka::links
