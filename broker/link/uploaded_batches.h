// Reads batches of a tiered mirror that its local log no longer has.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/replica/partition.h"
#include "protocol/base/async.h"

namespace quokka {
class FetchReader;
}

namespace quokka::links {

// Returns at least one whole batch, as a consumer's fetch at `from` would. Call it on `loop`.
Async<Result<std::vector<uint8_t>>> read_uploaded_batches(FetchReader& reader, Loop& loop,
                                                          PartitionPtr replica, Offset from,
                                                          int32_t bytes_max);

}  // namespace quokka::links
