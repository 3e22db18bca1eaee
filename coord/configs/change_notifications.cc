#include "coord/configs/change_notifications.h"

#include <algorithm>
#include <utility>

#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"
#include "protocol/base/log.h"

namespace quokka {

ChangeNotifications::ChangeNotifications(ZookeeperSession& session, Loop& loop, std::string parent, std::string prefix)
    : session_(session), loop_(loop), parent_(std::move(parent)), prefix_(std::move(prefix)) {
  session_.add_listener(*this);
}

ChangeNotifications::~ChangeNotifications() { session_.remove_listener(*this); }

void ChangeNotifications::start(Handler handler, Task reload) {
  handler_ = std::move(handler);
  reload_ = std::move(reload);
  look();
}

void ChangeNotifications::reload_later() {
  if (reload_ && !reload_timer_.is_pending()) reload_timer_.call_after(kReloadPause, [this] { reload_(); });
}

void ChangeNotifications::on_session(SessionEvent event) {
  if (!handler_) return;
  was_disconnected_ = true;
  if (event == SessionEvent::disconnected) return;
  // A restored ZooKeeper may still know the session, and then fires no watch for the notifications that it has lost.
  if (event == SessionEvent::reconnected) return look();
  session_scope_.restart();
  looking_ = look_again_ = false;
  is_new_session_ = true;
  if (event == SessionEvent::established) look();
}

// Sequence numbers start again at a lower value when ZooKeeper is restored from a backup or the parent is recreated. After a disconnect,
// a restore cannot be distinguished from new notifications, so any difference makes all notifications new again.
void ChangeNotifications::check_continuity(const ZnodeStat& parent) {
  const bool was_disconnected = std::exchange(was_disconnected_, false), is_new_session = std::exchange(is_new_session_, false);
  const std::optional<ZnodeStat> before = std::exchange(listed_, parent);
  if (!before) return;
  const bool is_same_parent = parent.czxid == before->czxid;
  if (is_same_parent && (was_disconnected ? parent.pzxid == before->pzxid : parent.pzxid >= before->pzxid)) return;
  last_handled_ = -1;
  created_ms_.clear();
  if (!is_new_session) reload_();
}

void ChangeNotifications::on_watch(WatchEvent event, const std::string& path) {
  if (handler_ && event == WatchEvent::children_changed && path == parent_) look();
}

void ChangeNotifications::look() {
  if (looking_) {
    look_again_ = true;
    return;
  }
  looking_ = true;
  session_.get_children(parent_, Watch::yes, session_scope_.bind([this](ZkOutcome outcome, std::vector<std::string> children, const ZnodeStat& stat) {
                          if (outcome == ZkOutcome::ok) {
                            check_continuity(stat);
                            std::sort(children.begin(), children.end());
                            return on_children(children);
                          }
                          if (outcome == ZkOutcome::no_node) {
                            return ensure_path(session_, parent_, session_scope_.bind([this](Status status) {
                                                 look_again_ = status.ok();
                                                 end_look();
                                                 if (!status) look_later();
                                               }));
                          }
                          end_look();
                          if (outcome == ZkOutcome::session_expired) return;
                          log_error("Change notifications cannot be listed in znode {}: {}. Retrying", parent_, name(outcome));
                          look_later();
                        }));
}

void ChangeNotifications::look_later() {
  if (!retry_.is_pending()) retry_.call_after(Duration::seconds(10), [this] { look(); });
}

void ChangeNotifications::on_children(const std::vector<std::string>& children) {
  struct Batch {
    std::vector<Change> changes;
    size_t waiting = 0;
    int64_t last = -1;
    bool is_incomplete = false;
    std::vector<std::string> children;  // not in the callbacks, of which each notification has a copy
  };
  auto batch = std::make_shared<Batch>();
  batch->children = children;
  batch->last = last_handled_;
  for (const std::string& child : children) {
    const std::optional<int64_t> number = znodes::sequence_number(child, prefix_);
    if (!number || *number <= last_handled_) continue;
    batch->last = std::max(batch->last, *number);
    ++batch->waiting;
  }
  const auto finish = [this](Batch& whole) {
    if (whole.is_incomplete) reload_();
    purge(whole.children);
    hand_over(std::move(whole.changes), whole.last);
  };
  if (batch->waiting == 0) return finish(*batch);
  for (const std::string& child : children) {
    const std::optional<int64_t> number = znodes::sequence_number(child, prefix_);
    if (!number || *number <= last_handled_) continue;
    const std::string path = znodes::child_path(parent_, child);
    session_.get(path, Watch::no, session_scope_.bind([this, batch, path, child, finish](ZkOutcome outcome, ZnodeData data, const ZnodeStat& stat) {
                   if (outcome == ZkOutcome::session_expired) return;  // the next session lists them again
                   if (outcome == ZkOutcome::ok) {
                     created_ms_[child] = stat.ctime_ms;
                     batch->changes.push_back({path, data.value_or("")});
                   } else {
                     batch->is_incomplete = true;
                     if (outcome != ZkOutcome::no_node)
                       log_error("Reading everything again, because change notification {} cannot be read: {}", path, name(outcome));
                   }
                   if (--batch->waiting == 0) finish(*batch);
                 }));
  }
}

void ChangeNotifications::hand_over(std::vector<Change> changes, int64_t last) {
  if (!changes.empty()) changed_at_ = loop_.now();
  if (changes.empty()) {
    last_handled_ = last;
    return end_look();
  }
  handler_(std::move(changes), session_scope_.bind([this, last] {
             last_handled_ = last;
             end_look();
           }));
}

void ChangeNotifications::end_look() {
  looking_ = false;
  if (std::exchange(look_again_, false)) look();
}

void ChangeNotifications::purge(const std::vector<std::string>& children) {
  const int64_t now = loop_.wall_now().ms;
  for (auto each = created_ms_.begin(); each != created_ms_.end();) {
    const bool is_there = std::binary_search(children.begin(), children.end(), each->first);
    if (is_there && now - each->second <= kLifeMs) {
      ++each;
      continue;
    }
    // Another broker may be faster; that is no matter.
    if (is_there) session_.remove(znodes::child_path(parent_, each->first), kAnyVersion, [](ZkOutcome) {});
    each = created_ms_.erase(each);
  }
}

}  // namespace quokka
