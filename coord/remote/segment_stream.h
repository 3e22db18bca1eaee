// Downloads the .log object of a segment in order, with bounded memory.
#pragma once

#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"
#include "protocol/records/record_batch.h"

namespace quokka {

// Tells an error in the content of a store from a failure of the store.
inline bool is_damage(ErrorCode code) {
  return code == kMissingObject || code == ErrorCode::CORRUPT_MESSAGE;
}

// If it has the object's checksum, it verifies that before it returns any byte of the last range,
// so an upload that reads from it never completes with damaged content. One thread uses it, and the
// methods block.
class SegmentStream {
 public:
  static constexpr int64_t kRangeBytes = 8 << 20;
  // Of a batch above 16 MiB, the view has only the beginning, and `bytes` is the whole size.
  using BatchVisitor = std::function<void(const BatchView& batch, int64_t bytes)>;

  // Reads a whole object, and verifies its checksum.
  SegmentStream(ObjectStore& store, const std::string& folder, const RemoteSegment& segment);
  // Reads the positions [from, to) without a checksum.
  SegmentStream(ObjectStore& store, const std::string& folder, const RemoteName& name, int64_t from,
                int64_t to);

  int64_t left() const { return end_ - downloaded_ + std::ssize(unread_); }
  // The checksum of the bytes that have been downloaded.
  uint32_t crc() const { return crc_; }
  // Fills `into`, which must not be larger than left().
  Status read(MutableBytes into);
  // Reads the rest as batches, and verifies their CRCs and offsets. After an error, the caller must
  // discard what it has seen.
  Status read_batches(const BatchVisitor& visit);

 private:
  Status download();

  ObjectStore& store_;
  const RemoteName name_;
  const std::string key_;
  const int64_t end_;
  std::optional<uint32_t> expected_crc_;
  std::vector<uint8_t> range_;
  Bytes unread_;
  int64_t downloaded_ = 0;
  uint32_t crc_ = 0;
};

}  // namespace quokka
