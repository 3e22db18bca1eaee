// The file that says that a log is tiered, and the config that follows from it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/log/deletion_hold.h"
#include "broker/log/log_config.h"
#include "broker/log/unsynced_changes.h"

namespace quokka {

struct TierRecord {
  // No config counts as newer than a record with this time. An older config without tiering sets
  // it, so that a later change of some other key, such as a throttle, does not end the conflict.
  static constexpr int64_t kDisputed = INT64_MAX;

  // The latest retention that the log has seen, and LogConfig::changed_ms of that config.
  int64_t changed_ms = 0, retention_ms = -1, retention_bytes = -1;
  // No remote record below `remote_end` has a timestamp above `remote_timestamp`.
  Offset remote_end{0};
  int64_t remote_timestamp = -1;
  Offset requested_start{0};  // the highest offset of a DeleteRecords request to this replica
  // The confirmed metadata generation of the retention. Confirming a later one supersedes it.
  int32_t generation = 0;

  bool operator==(const TierRecord&) const = default;
};

// How the topic's config in ZooKeeper contradicts what the log has recorded.
enum class ConfigConflict {
  none,
  // Tiering is off without a current request to delete the remote records. Only a config ends this.
  untiered,
  // The config is older than the recorded one, and would delete more. This lasts until the newer
  // config arrives, or until the DeletionHold takes over because ZooKeeper has lost that config.
  shorter_retention,
};

// Keeps a config that has gone back in time, as after a restore of ZooKeeper, from deleting
// records. During a conflict the log stays tiered, and pauses uploads, retention and compaction.
// Log owns it, and the next flush writes its changes. All calls need the partition lock.
class TierMark {
 public:
  // The file is absent or empty if the log is not tiered.
  static constexpr std::string_view kFile = "quokka-tiered";

  explicit TierMark(UnsyncedChanges& changes) : changes_(changes) {}

  // Returns false if the content is damaged. The log then counts as tiered, with an empty record.
  bool load(std::string_view content);
  std::string encode() const;
  void take_over(const TierMark& original);

  // Returns the config under which the log must run if the topic has `wanted`.
  LogConfigPtr apply(LogConfigPtr wanted, bool has_remote_records, const DeletionHold& hold);
  // The argument of the last apply().
  const LogConfigPtr& wanted() const { return wanted_; }
  ConfigConflict conflict() const { return conflict_; }
  bool is_disputed() const {
    return conflict_ == ConfigConflict::shorter_retention ||
           (record_ && record_->changed_ms == TierRecord::kDisputed);
  }

  // Only a leader applies retention.ms and retention.bytes to a tiered log, because only it
  // compares the config with the manifest. Followers adopt its log start offset.
  bool is_leading() const { return is_leading_; }
  void set_leading(bool is_leading) { is_leading_ = is_leading; }

  const std::optional<TierRecord>& record() const { return record_; }
  void set_record(const std::optional<TierRecord>& record);

 private:
  UnsyncedChanges& changes_;
  std::optional<TierRecord> record_;
  LogConfigPtr wanted_;
  ConfigConflict conflict_ = ConfigConflict::none;
  bool is_leading_ = false;
};

}  // namespace quokka
