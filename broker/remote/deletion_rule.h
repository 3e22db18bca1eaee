// Decides every deletion of an object in remote storage. PURE.
#pragma once

#include <algorithm>
#include <optional>
#include <set>

#include "coord/remote/manifest.h"
#include "protocol/base/time.h"

namespace quokka {

// The facts from which a deletion may follow. That a manifest omits an object is none of them,
// because the manifest may be old.
struct DeletionGrounds {
  // ZooKeeper has a request to delete the topic with this id. Nothing else counts then.
  bool is_topic_deleted = false;
  // The manifest that the caller has read or written last. Its start offset rises only through
  // retention, DeleteRecords and remote.log.delete.on.disable. The rule also holds if a newer
  // leader has replaced it since.
  const Manifest* manifest = nullptr;
  // The same reasons cover the offsets below it, but the manifest does not say so, because the
  // store is full or the partition is being purged.
  Offset unwritten_start{0};
  // Unlisted uploads that are of no use, for example because the caller has just seen that listed
  // objects have the same records.
  std::set<RemoteName> dispensable{};
  WallTime now{};
  Duration grace{};
};

// `name` is nullopt for an object whose key has no offsets. `is_document` is true for a page and
// for a superseded manifest.
bool may_delete(const DeletionGrounds& grounds, const std::optional<RemoteName>& name,
                bool is_document);

// True if the object may belong to that superseded manifest.
inline bool may_list(const SupersededManifest& old, const RemoteName& name) {
  return name.leader_epoch <= old.name.leader_epoch && name.base < old.name.end;
}

// True if the grace period of that superseded manifest protects the object.
inline bool protects(const SupersededManifest& old, const RemoteName& name) {
  return old.kept_from < std::min(old.name.end, name.end) && may_list(old, name);
}

inline bool has_grace_ended(int64_t since_ms, Duration grace, WallTime now) {
  return now.ms - since_ms >= grace.to_millis();
}

}  // namespace quokka
