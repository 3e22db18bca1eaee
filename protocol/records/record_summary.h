// A quick look over the records of an uncompressed batch, for those who need to know only that all
// is well with them.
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

// nullopt: there are no records, or RecordCursor would find fault with them, and tells which.
std::optional<RecordSummary> summarize(Bytes records, int32_t count);

}  // namespace quokka
