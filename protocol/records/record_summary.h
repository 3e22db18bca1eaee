// A fast scan of the records of an uncompressed batch, for callers that only need to validate them.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/base/bytes.h"

namespace quokka {

struct RecordSummary {
  // Relative to the base timestamp of the batch.
  int64_t least_timestamp_delta = 0;
  int64_t largest_timestamp_delta = 0;
  bool all_have_keys = true;
};

// Returns nullopt if there are no records or they are malformed. RecordCursor reports the exact
// error.
std::optional<RecordSummary> summarize(Bytes records, int32_t count);

}  // namespace quokka
