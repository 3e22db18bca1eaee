// Copies the records of a -stray directory to the end of a partition.
#pragma once

#include <string>
#include <vector>

#include "protocol/client/blocking_client.h"
#include "tools/commands/stray/stray_log.h"

namespace quokka {

struct StrayTarget {
  TopicPartition partition;
  bool is_compacted = false;
  bool has_log_append_time = false;
  int64_t retention_ms = -1, retention_bytes = -1;  // -1 if retention does not apply
  int64_t batch_bytes_max = 1 << 20;
};
// Fails if the partition does not exist. It never creates a topic, whose defaults might not fit.
Result<StrayTarget> describe_stray_target(BlockingClient& client, const TopicPartition& partition);

// Returns a sentence for each config of the target that would change or delete records.
std::vector<std::string> stray_copy_warnings(const StrayTarget& target,
                                             const StrayRecordCount& records, WallTime now);

// Succeeds only if every record was acknowledged. Nothing is sent after a failure or an
// interruption, and the error names the offset at which to resume.
Status copy_stray_records(BlockingClient& client, const StrayLog& log, bool includes_undecided,
                          const StrayTarget& target);

}  // namespace quokka
