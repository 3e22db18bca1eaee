// Rebuilds the description of a remote segment from its objects. The functions block, and `folder`
// is the folder of a partition.
#pragma once

#include <string>
#include <vector>

#include "coord/remote/segment_stream.h"
#include "coord/remote/transaction_trace.h"

namespace quokka {

struct ScannedSegment {
  RemoteSegment segment;
  std::vector<RemoteEpoch> epochs;  // each begins at its first batch in the segment
};

// Downloads all objects of an upload, and verifies each batch and the indexes. It returns
// CORRUPT_MESSAGE if one is damaged, and kMissingObject if one is missing. It cannot notice a
// missing transaction index whose transactions all end in later segments.
Result<ScannedSegment> scan_segment(ObjectStore& store, const std::string& folder,
                                    const RemoteName& name);

// All that follows from the batches of one .log object.
struct SegmentContent {
  // The entry lacks modified_ms and the fields of the transaction index.
  ScannedSegment scanned;
  std::string index, time_index;  // as a leader uploads them
  TransactionTrace transactions;
  Offset end;  // of the last batch
};

// Derives a SegmentContent from batches in their order. One thread uses it.
class SegmentDescriber {
 public:
  explicit SegmentDescriber(const RemoteName& name);

  void add(const BatchView& batch, int64_t bytes);
  // Takes the checksum of the whole object, and ends the use of the describer.
  SegmentContent finish(uint32_t log_crc);

 private:
  void index_largest_timestamp();

  SegmentContent content_;
  OffsetIndex offsets_;
  TimeIndex times_;
  int64_t indexed_position_ = 0;
  int32_t offset_of_largest_ = 0;  // relative to the base offset
};

// Downloads and verifies a .log object of that size.
Result<SegmentContent> read_segment_content(ObjectStore& store, const std::string& folder,
                                            const RemoteName& name, int64_t bytes);

// Fails unless the stored offset index and time index are those of `content`.
Status compare_indexes(ObjectStore& store, const std::string& folder,
                       const SegmentContent& content);

// Reads the transaction index of an upload without knowing its checksum, and sets the fields of
// `segment` that describe it. It fails unless the index has all aborted transactions of `trace`.
Status adopt_transaction_index(ObjectStore& store, const std::string& folder,
                               const TransactionTrace& trace, RemoteSegment& segment);

}  // namespace quokka
