#include "broker/remote/deletion_rule.h"

#include <algorithm>

#include "protocol/base/guard.h"

namespace quokka {

bool may_delete(const DeletionGrounds& grounds, const std::optional<RemoteName>& name,
                bool is_document) {
  if (grounds.is_topic_deleted) return true;
  if (!name || grounds.manifest == nullptr) return false;
  const Manifest& manifest = *grounds.manifest;
  if (guard_on("T22") && name->leader_epoch > manifest.leader_epoch) return false;
  const auto keeps_it = [&](const SupersededManifest& old) { return protects(old, *name); };
  if (guard_on("T26") && std::ranges::any_of(manifest.superseded, keeps_it)) return false;
  const auto unlisted = std::ranges::find(manifest.unlisted, *name, &UnlistedUpload::name);
  if (unlisted != manifest.unlisted.end()) {
    if (guard_on("T27") && !has_grace_ended(unlisted->since_ms, grounds.grace, grounds.now))
      return false;
    if (grounds.dispensable.contains(*name)) return true;
  }
  // The stored manifest must stay readable, so its documents wait for the write.
  const bool may_be_needed = is_document && !manifest.empty();
  return name->end <= manifest.start || (!may_be_needed && name->end <= grounds.unwritten_start);
}

}  // namespace quokka
