// Reads the CPU time that running processes have used, as the kernel counts it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

// Returns the sum over all the processes and their threads. An INVALID_REQUEST error names a
// process that does not exist.
Result<Duration> processor_time(const std::vector<int32_t>& processes);

}  // namespace quokka
