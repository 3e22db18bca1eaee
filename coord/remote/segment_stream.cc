#include "coord/remote/segment_stream.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/remote/layout.h"
#include "protocol/base/crc32c.h"

namespace quokka {
namespace {

// Of a larger batch, only this much is in memory at a time.
constexpr int64_t kBatchPieceBytes = 16 << 20;
constexpr size_t kBatchCrcEndBytes = 21;

// Reads the next batch and advances `next` behind it. Returns its defect, or "" if it has none.
Result<std::string> batch_defect(SegmentStream& stream, Offset& next, std::vector<uint8_t>& piece,
                                 const SegmentStream::BatchVisitor& visit) {
  piece.resize(kLogOverheadBytes);
  if (stream.left() < std::ssize(piece)) return std::string("is incomplete");
  if (const Status status = stream.read(piece); !status) return status.error();
  const int64_t length = load_be<int32_t>(piece.data() + sizeof(int64_t));
  if (length <= 0 || length > stream.left()) return std::string("has a wrong length");
  const int64_t head_bytes = std::min(length, kBatchPieceBytes);
  piece.resize(kLogOverheadBytes + static_cast<size_t>(head_bytes));
  if (const Status status = stream.read(MutableBytes(piece).subspan(kLogOverheadBytes)); !status)
    return status.error();
  const bool is_whole = head_bytes == length;
  if (is_whole && !BatchCursor(piece).next()) return std::string("has a malformed header");

  const BatchView batch(piece);
  if (batch.base_offset() < next || batch.next_offset() <= batch.base_offset())
    return std::string("has offsets that do not ascend");
  next = batch.next_offset();
  visit(batch, length + int64_t{kLogOverheadBytes});
  if (is_whole) return std::string(batch.crc_is_valid() ? "" : "has a wrong CRC");

  // An entry of the old message formats that is this large relies on the object's checksum.
  const bool has_crc32c = batch.is_v2();
  const uint32_t expected = batch.crc();
  uint32_t crc = crc32c(Bytes(piece).subspan(kBatchCrcEndBytes));
  for (int64_t left = length - head_bytes; left > 0; left -= std::ssize(piece)) {
    piece.resize(static_cast<size_t>(std::min(left, kBatchPieceBytes)));
    if (const Status status = stream.read(piece); !status) return status.error();
    crc = crc32c_extend(crc, piece);
  }
  return std::string(!has_crc32c || crc == expected ? "" : "has a wrong CRC");
}

}  // namespace

SegmentStream::SegmentStream(ObjectStore& store, const std::string& folder,
                             const RemoteSegment& segment)
    : SegmentStream(store, folder, segment.name, 0, segment.bytes) {
  expected_crc_ = segment.checksums.log;
}

SegmentStream::SegmentStream(ObjectStore& store, const std::string& folder, const RemoteName& name,
                             int64_t from, int64_t to)
    : store_(store),
      name_(name),
      key_(remote_layout::object_key(folder, name, remote_layout::kLog)),
      end_(to),
      downloaded_(from) {}

Status SegmentStream::read(MutableBytes into) {
  QUOKKA_CHECK_LE(std::ssize(into), left());
  while (!into.empty()) {
    if (Status status = unread_.empty() ? download() : Status(); !status) return status;
    const size_t bytes = std::min(into.size(), unread_.size());
    std::memcpy(into.data(), unread_.data(), bytes);
    into = into.subspan(bytes);
    unread_ = unread_.subspan(bytes);
  }
  return {};
}

Status SegmentStream::download() {
  range_.resize(static_cast<size_t>(std::min(kRangeBytes, end_ - downloaded_)));
  const Result<bool> found = store_.read(key_, downloaded_, range_);
  if (!found) return found.error();
  if (!*found) return missing_object(store_, key_);
  downloaded_ += std::ssize(range_);
  crc_ = crc32c_extend(crc_, range_);
  if (downloaded_ == end_ && crc_ != expected_crc_.value_or(crc_))
    return Error{ErrorCode::CORRUPT_MESSAGE, object_url(store_, key_) + " has a wrong checksum"};
  unread_ = range_;
  return {};
}

Status SegmentStream::read_batches(const BatchVisitor& visit) {
  std::vector<uint8_t> piece;
  const Offset end = name_.base + std::min<int64_t>(name_.end - name_.base, int64_t{INT32_MAX} + 1);
  for (Offset next = name_.base; left() > 0;) {
    const int64_t position = end_ - left();
    Result<std::string> defect = batch_defect(*this, next, piece, visit);
    if (!defect) return defect.error();
    if (defect->empty() && next > end) *defect = "has offsets beyond the segment";
    if (defect->empty()) continue;
    return Error{ErrorCode::CORRUPT_MESSAGE,
                 fmt::format("the batch at position {} of {} {}", position,
                             object_url(store_, key_), *defect)};
  }
  return {};
}

}  // namespace quokka
