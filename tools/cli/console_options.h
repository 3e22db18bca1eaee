// The options that kafka-console-consumer and kafka-console-share-consumer have in common.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/options.h"
#include "tools/cli/record_formatter.h"

namespace quokka {

// Returns `usage` with the options that formatter_of() reads.
ToolUsage with_formatter_options(ToolUsage usage);
Result<RecordFormatter> formatter_of(const Options& options);

// Returns the group that --group or the client config group.id names, or "" if neither does. Fails
// if they differ.
Result<std::string> group_id_of(const Options& options, const Properties& properties);

}  // namespace quokka
