#include "broker/remote/object_remover.h"

#include "coord/remote/layout.h"

namespace quokka {

ObjectRemover::ObjectRemover(TierContext& context, DeletionGrounds grounds)
    : context_(context), grounds_(std::move(grounds)) {
  grounds_.now = context.loop.wall_now();
  grounds_.grace = context.settings.grace;
}

bool ObjectRemover::offer(const ListedObject& object) {
  if (!may_delete(grounds_, remote_layout::parse_name(object.key), object.key.ends_with(".json")))
    return true;
  keys_.push_back(object.key);
  bytes_ += object.bytes;
  return keys_.size() < kKeysMax || finish().ok();
}

Status ObjectRemover::sweep(const std::string& folder, Offset from, Offset to) {
  const ListQuery query{remote_layout::segments_folder(folder),
                        remote_layout::key_before(folder, from)};
  const Status listed = context_.store.list(query, [&](const ListedObject& object) {
    const std::optional<RemoteName> name = remote_layout::parse_name(object.key);
    return (!name || name->base < to) && offer(object);
  });
  return listed ? finish() : listed;
}

Status ObjectRemover::finish() {
  if (keys_.empty() || !status_) return status_;
  status_ = context_.identity.check();
  // Callers do not begin during a hold, but a sweep can take minutes.
  if (status_ && context_.hold().is_active())
    status_ = Error{ErrorCode::POLICY_VIOLATION,
                    "deletions are suspended until ZooKeeper's data is known to be current"};
  if (!status_) return status_;
  status_ = context_.store.remove(std::exchange(keys_, {}));
  context_.deletions.count(status_.ok(), std::exchange(bytes_, 0));
  return status_;
}

}  // namespace quokka
