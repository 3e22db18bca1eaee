// Reads and writes the manifest of a partition for the leader of one leader epoch.
#pragma once

#include <memory>
#include <string>

#include "broker/remote/tier_context.h"
#include "broker/replica/partition_tier.h"
#include "coord/remote/stored_documents.h"

namespace quokka {

// The only writer of a manifest in a broker. Every write is conditional on the version that this
// object saw last, so a former leader overwrites nothing. ManifestWriter owns it, and calls it on
// one pool thread at a time. The methods block.
class ManifestFile {
 public:
  ManifestFile(TierContext& context, Partition& partition, LeaderEpoch epoch);

  // Checks the identity of the store, and reads the manifest. A missing one counts as empty. The
  // log learns the manifest's retention if that is newer than its own.
  Status load();
  // Fails if a later leader has written the manifest, or an upload in `upload_epoch`. It then asks
  // for a higher leader epoch.
  Status check_epoch(LeaderEpoch upload_epoch = {}) const;
  // Writes `next`, and before it the pages that it needs. If it fails, the result of the write is
  // unknown, and load() must come before the next one.
  Status commit(Manifest next);
  // The same for a replica that has stepped down, which fences the writes of its own leadership.
  Status commit_without_role(Manifest next);
  // Stores a copy of `old`, and lists it in `next`. Returns the URL of the copy.
  Result<std::string> supersede(Manifest& next, const Manifest& old, Offset kept_from);

  // It is nullptr before the first load().
  const ManifestPtr& manifest() const { return manifest_; }
  bool exists() const { return !version_.empty(); }
  // False unless the last load() or commit() has succeeded.
  bool is_current() const { return is_current_; }
  PageReader pages();

  TierContext& context() const { return context_; }
  Partition& partition() const { return partition_; }
  LeaderEpoch epoch() const { return epoch_; }
  const std::string& folder() const { return folder_; }
  std::string url() const;
  // The command that rebuilds this manifest, with further `options`.
  std::string repair_command(std::string_view options) const;

 private:
  Status put_document(const RemoteName& name, std::string_view suffix, const std::string& content);

  TierContext& context_;
  Partition& partition_;
  const LeaderEpoch epoch_;
  const std::string folder_;

  ManifestPtr manifest_;
  std::string version_;
  bool is_current_ = false, has_written_ = false;
  // Retention looks at the first page in every interval.
  RemoteName cached_name_;
  std::shared_ptr<const RemoteSegments> cached_page_;
};

inline RetentionRecord retention_record(const TierRecord& record) {
  return {record.changed_ms, record.retention_ms, record.retention_bytes, record.generation};
}

}  // namespace quokka
