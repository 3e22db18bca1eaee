// Finds the offsets that compaction has left in the batches of a read.
#pragma once

#include "broker/fetch/record_source.h"

namespace quokka {

// Sets BatchBoundary::runs of the batches that may have gaps. It reads and decompresses them, so an
// event loop must not call it. After a few MiB of records it drops the rest of the list, but never
// the first batch. The errors are those of read_slice.
Status find_record_runs(SourceRecords& records);

}  // namespace quokka
