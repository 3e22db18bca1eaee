// The tiered storage of one replica.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/remote/local_retention.h"
#include "broker/remote/manifest_writer.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

// Does the work that the replica's role and configs call for, and keeps the latest manifest for
// reads. A leader uploads and expires remote segments. Every replica deletes or recalls its own
// local segments. TierScheduler owns it, and shares it with the tasks and reads in progress.
class TieredPartition {
 public:
  struct Upkeep {
    Status status;
    // It is set if transfer() has work, even after an error. It counts against the copy quota.
    std::optional<int64_t> transfer_bytes{};
  };

  TieredPartition(TierContext& context, PartitionPtr partition);

  const PartitionPtr& partition() const { return partition_; }
  const std::string& folder() const { return folder_; }

  // --- One pool thread at a time. These block.
  // Does all work that takes only small requests. It sends none if there is nothing to do.
  Upkeep keep_up(bool is_store_usable);
  // Uploads or recalls one segment.
  Status transfer();

  // --- Any thread.
  // The manifest that this broker has read or written last, or nullptr.
  ManifestPtr manifest() const;
  // False if somebody may have repaired the manifest since it was read.
  bool is_manifest_fresh() const;
  // Reads the manifest from the store. It blocks.
  Result<ManifestPtr> refresh_manifest();
  // The offset below which the records of `manifest` belong to this replica's log.
  Offset readable_end(const Manifest& manifest) const;
  void on_read_failed(const Error& error);
  PartitionTiering status() const;
  // The remote records that the confirmation of a restore would delete, as of the last keep_up().
  ExpiredRecords held_records() const;
  // True if this broker has counted them as the leader, under the current config.
  bool has_counted_held_records() const;

 private:
  Upkeep serve_role(bool is_store_usable);
  Status keep_up_with_store(const TierFacts& facts);
  Status resume_leading(const TierFacts& facts);
  Status lead(const TierFacts& facts);
  ManifestWriter& writer_for(const TierFacts& facts);
  Status describe_topic();
  Status count_held_records();
  LogConfigPtr wanted_config() const;
  Status delete_local_segments();
  std::optional<int64_t> next_transfer(const TierFacts& facts) const;
  void drop_stale_writer(const TierFacts& facts);
  Status after_write(Status status);
  Status report(Status status);

  TierContext& context_;
  const PartitionPtr partition_;
  const std::string folder_;

  // Only keep_up() and transfer() use these.
  LocalRetention local_;
  std::optional<ManifestWriter> writer_;
  std::optional<RemoteTopic> described_;

  mutable Mutex mutex_;  // No other lock is taken under it.
  ManifestPtr manifest_ GUARDED_BY(mutex_);
  std::optional<Error> error_ GUARDED_BY(mutex_), read_error_ GUARDED_BY(mutex_);
  MonoTime read_failed_at_ GUARDED_BY(mutex_);
  std::optional<MonoTime> refreshed_at_ GUARDED_BY(mutex_);
  WallTime copying_since_ GUARDED_BY(mutex_);
  ExpiredRecords held_records_ GUARDED_BY(mutex_);
  LogConfigPtr counted_under_ GUARDED_BY(mutex_);
};

using TieredPartitionPtr = std::shared_ptr<TieredPartition>;

}  // namespace quokka
