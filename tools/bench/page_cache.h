// Makes reads of a topic come from the disk.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Writes the topic's files below these log directories of brokers to the disk and drops them from
// the kernel's page cache. INVALID_REQUEST: there are none, or one cannot be opened.
Status drop_from_page_cache(const std::vector<std::string>& log_directories,
                            const std::string& topic);

}  // namespace quokka
