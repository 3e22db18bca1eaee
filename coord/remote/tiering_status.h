// The state of tiered storage on one broker, for request handlers, metrics and diagnosis. PURE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

struct StoreStatus {
  std::string url;  // empty if remote.log.storage.system.enable is false
  // The last check of the store failed. The message has the cause, and the code is INVALID_CONFIG
  // if an operator must act.
  std::optional<Error> error;
  Duration failing_for;
  // The store had no room for the probe's writes. It still serves reads and deletions.
  std::optional<Error> full = std::nullopt;
  bool awaits_first_check = false;
};

// The code of an error that says that ZooKeeper, a manifest, the objects and a log disagree.
inline constexpr ErrorCode kTieringConflict = ErrorCode::INCONSISTENT_CLUSTER_ID;
// It separates the cause from the advice in the message of such an error.
inline constexpr std::string_view kConflictAdvice = ". To resolve this, ";

inline Error tiering_conflict(const std::string& cause, const std::string& advice) {
  return {kTieringConflict, cause + std::string(kConflictAdvice) + advice};
}

// Records that have left the log without a request to delete them.
struct SetAsideRecords {
  std::string name;  // of the superseded manifest, or of the first unlisted upload
  Offset start, end;
  WallTime kept_until;  // They stay longer if their retention has not ended.
};

struct PartitionTiering {
  TopicPartition partition;
  std::string log_directory;
  bool is_leader = false;
  bool is_paused = false;  // by remote.log.copy.disable or quokka.remote.recall
  bool is_recalling = false;
  // The replica was elected with an empty log, and serves no requests until it has read the
  // manifest.
  bool awaits_manifest = false;
  Offset log_start;
  Offset local_start;  // never below log_start; equal if the replica has all records locally
  int64_t local_bytes = 0;

  // These are from the manifest that this broker read or wrote last, and -1 before that. A follower
  // reads it only when it needs it.
  Offset remote_end;  // also -1 if the store has no records
  int64_t remote_bytes = -1;
  int64_t remote_segments = -1;

  // The closed segments that are not known to be uploaded. They are 0 on a follower.
  int64_t lag_bytes = 0;
  int64_t lag_segments = 0;
  Duration lag_time;                   // since this broker first saw the oldest of them waiting
  bool waits_for_transaction = false;  // the oldest one reaches above the last stable offset
  // The part of lag_bytes that local retention would have deleted if it were uploaded.
  int64_t overdue_bytes = 0;
  // The free space of a leader's log directory above its reserve, if the file system reports it.
  std::optional<int64_t> room_bytes;
  // The bytes per second to which its producers are throttled, together with those of the other
  // partitions that are behind in that directory.
  std::optional<int64_t> produce_quota;

  std::optional<Error> error;     // of the last upload, deletion or recall, until one succeeds
  std::optional<Error> conflict;  // a tiering_conflict(); the replica then deletes nothing
  std::optional<SetAsideRecords> set_aside;  // the latest that are in their grace period
  std::optional<Error> read_error;           // of a download for a client within the last minute
};

// TieringSubsystem provides it. Any thread may call it, and it does no I/O.
class TieringStatus {
 public:
  virtual ~TieringStatus() = default;

  virtual StoreStatus store() const = 0;
  // Returns nullopt unless this broker has a replica whose topic has remote.storage.enable or
  // remote.log.delete.on.disable.
  virtual std::optional<PartitionTiering> find(const TopicPartition& partition) const = 0;
  virtual std::vector<PartitionTiering> partitions() const = 0;
  // The failure of this broker's last attempt to delete the objects of a deleted topic.
  virtual std::optional<Error> topic_deletion_error() const { return std::nullopt; }
  // Returns true if the partition's producers are so far above `produce_quota` that an append must
  // be rejected.
  virtual bool rejects_append(const TopicPartition& /*partition*/, MonoTime /*now*/) const {
    return false;
  }
  // Counts a client's append, and returns the time for which the client must
  // be throttled so that the uploads keep up.
  virtual Duration charge_append(const TopicPartition& /*partition*/, int64_t /*bytes*/,
                                 MonoTime /*now*/) const {
    return {};
  }
};

class NoTiering final : public TieringStatus {
 public:
  StoreStatus store() const override { return {}; }
  std::optional<PartitionTiering> find(const TopicPartition& /*partition*/) const override {
    return std::nullopt;
  }
  std::vector<PartitionTiering> partitions() const override { return {}; }
};

}  // namespace quokka
