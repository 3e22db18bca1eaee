// The topic that a log belongs to, as stored in its partition.metadata file.
#pragma once

#include <optional>

#include "broker/log/checkpoints.h"
#include "broker/log/log_files.h"
#include "broker/log/unsynced_changes.h"
#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

namespace quokka {

// Ties a log to one topic id, so that a recreated topic never inherits the records of an older one
// with the same name. Log owns it. All calls need the partition lock.
class LogTopic {
 public:
  LogTopic(LogFiles& files, UnsyncedChanges& changes) : files_(files), changes_(changes) {}

  // nullopt if the log has no partition.metadata yet.
  const std::optional<PartitionMetadata>& metadata() const { return topic_; }
  std::optional<TopicId> id() const {
    return topic_ ? std::optional(topic_->topic_id) : std::nullopt;
  }

  // Takes the content of the file while the log is loaded.
  void load(const PartitionMetadata& topic) { topic_ = topic; }
  // Pool. Writes partition.metadata durably if there is none. Fails with INCONSISTENT_TOPIC_ID if
  // the log belongs to another topic id.
  Status set(const PartitionMetadata& topic);
  // Changes the topic id. Only the next flush writes it, because one request may change thousands
  // of logs. After a crash the controller sends the id again.
  void adopt(const PartitionMetadata& topic);

 private:
  LogFiles& files_;
  UnsyncedChanges& changes_;
  std::optional<PartitionMetadata> topic_;
};

}  // namespace quokka
