// Finds the records that a ShareFetch response has locked for the consumer.
#pragma once

#include <functional>

#include "protocol/messages/share_fetch.h"
#include "tools/client/fetched_records.h"

namespace quokka::share_client {

using FetchedPartition = ShareFetchResponse::ShareFetchableTopicResponse::PartitionData;

struct AcquiredVisitor {
  // Returns false to skip the rest of the response.
  std::function<bool(const FetchedRecord&, int16_t delivery_count)> on_record;
  // Gets acquired offsets, `last` included, that have no record because compaction removed it or
  // because they belong to a transaction marker.
  std::function<void(Offset first, Offset last)> on_gap;
};

// A response has whole batches, so it can contain records that other consumers hold. Those are
// skipped. Fails with CORRUPT_MESSAGE.
Status visit_acquired(const FetchedPartition& partition, bool check_crcs,
                      DecompressionScratch& scratch, const AcquiredVisitor& visitor);

}  // namespace quokka::share_client
