// The local segment files as a source of records.
#pragma once

#include "broker/fetch/record_source.h"

namespace quokka {

// Runs the read plan that the partition made under its lock. It returns file slices for zero-copy
// sends, and reads the records themselves only if the caller needs them in memory or needs the
// batch boundaries. It has no state.
class SegmentSource : public RecordSource {
 public:
  // The local log start offset.
  Offset start_offset(const SourceRead& read) const override;
  std::optional<Result<SourceRecords>> try_read(const SourceRead& read) override;
  // Ignores the deadline, because a read from a file cannot be interrupted.
  Result<SourceRecords> read_blocking(const SourceRead& read, MonoTime deadline) override;
};

}  // namespace quokka
