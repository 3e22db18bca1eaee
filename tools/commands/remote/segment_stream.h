// Downloads the .log object of a segment from its beginning, with bounded memory.
#pragma once

#include <string>
#include <vector>

#include "coord/remote/stored_documents.h"

namespace quokka {

// It verifies the object's checksum before it returns any byte of the last range, so an upload that
// reads from it never completes with damaged content.
class SegmentStream {
 public:
  static constexpr int64_t kRangeBytes = 8 << 20;

  SegmentStream(ObjectStore& store, const std::string& folder, const RemoteSegment& segment);

  int64_t left() const { return segment_.bytes - downloaded_ + std::ssize(unread_); }
  // Fills `into`, which must not be larger than left().
  Status read(MutableBytes into);

 private:
  Status download();

  ObjectStore& store_;
  const std::string key_;
  const RemoteSegment segment_;
  std::vector<uint8_t> range_;
  Bytes unread_;
  int64_t downloaded_ = 0;
  uint32_t crc_ = 0;
};

// Checks the checksums of a segment's objects, and the CRC and the offsets of each batch.
Status check_segment_content(ObjectStore& store, const std::string& folder,
                             const RemoteSegment& segment);

}  // namespace quokka
