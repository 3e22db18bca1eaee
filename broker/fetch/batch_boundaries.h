// Finds the boundaries of the batches that a read returned.
#pragma once

#include <vector>

#include "broker/fetch/record_source.h"

namespace quokka {

// Returns the value for SourceRecords::batches. For a file slice it reads the batch headers, so an
// event loop may call it only if the slice is in the page cache.
//
// The list ends before a damaged header. If that is the first one, the result is CORRUPT_MESSAGE.
// The other errors are those of read_slice.
Result<std::vector<BatchBoundary>> find_batch_boundaries(const SourceRecords& records);

}  // namespace quokka
