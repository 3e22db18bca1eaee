// Makes reads of a topic come from the disk.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Flushes the topic's files in these log directories to disk, and drops them from the page cache.
// Fails with INVALID_REQUEST if there are no such files, or one cannot be opened.
Status drop_from_page_cache(const std::vector<std::string>& log_directories,
                            const std::string& topic);

}  // namespace quokka
