// Translates between the batches of a read and the offsets that DeliveryCore decides about.
#pragma once

#include <vector>

#include "broker/fetch/record_source.h"
#include "broker/queues/delivery/core/delivery_values.h"

namespace quokka {

// Returns one entry for each batch of a read from `from`. Transaction markers are not deliverable,
// and neither are the batches of the transactions in `records.aborted`.
std::vector<OfferedBatch> offered_batches(Offset from, const SourceRecords& records);

// Reduces the records to the batches that contain the offsets from `first` to `last`.
void keep_batches(SourceRecords& records, Offset first, Offset last);

}  // namespace quokka
