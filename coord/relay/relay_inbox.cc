#include "coord/relay/relay_inbox.h"

#include <utility>

#include "coord/znodes/paths.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {

std::string relay_inbox_path(BrokerId receiver) {
  return znodes::child_path(kRelayRoot, std::to_string(receiver.value));
}

void warn_of_relay_failure(const std::string& path, ZkOutcome outcome) {
  if (outcome == ZkOutcome::connection_loss || outcome == ZkOutcome::session_expired) return;
  log_warn_every(Duration::seconds(60),
                 "Cannot use znode {}: {}. Brokers cannot work around a network cut until that "
                 "works. Check the ACL of that znode and of its parents",
                 path, outcome);
}

RelayInbox::RelayInbox(ZookeeperSession& session, BrokerId self, OnPacket on_packet)
    : session_(session), path_(relay_inbox_path(self)), on_packet_(std::move(on_packet)) {
  session_.add_listener(*this);
}

RelayInbox::~RelayInbox() { session_.remove_listener(*this); }

void RelayInbox::tick() {
  has_failed_ = false;
  list();
}

void RelayInbox::on_session(SessionEvent) {
  is_outdated_ = true;
  tick();
}

void RelayInbox::on_watch(WatchEvent, const std::string& path) {
  if (path != path_) return;
  is_outdated_ = true;
  list();
}

void RelayInbox::list() {
  if (is_stopped_ || !is_outdated_ || operations_ > 0 || has_failed_ || !session_.is_connected())
    return;
  is_outdated_ = false;
  ++operations_;
  const auto on_children = [this](ZkOutcome outcome, const std::vector<std::string>& names,
                                  const ZnodeStat&) {
    for (const std::string& name : names) take(name);
    if (outcome != ZkOutcome::no_node) return end_operation(outcome);
    session_.exists(path_, Watch::yes, scope_.bind([this](ZkOutcome found, const ZnodeStat&) {
      if (found == ZkOutcome::ok) is_outdated_ = true;
      end_operation(found);
    }));
  };
  session_.get_children(path_, Watch::yes, scope_.bind(on_children));
}

void RelayInbox::take(const std::string& name) {
  const std::optional<int32_t> sender = number_in<int32_t>(name);
  if (!sender) return;
  ++operations_;
  const std::string path = znodes::child_path(path_, name);
  const auto on_data = [this, path, from = BrokerId(*sender)](
                           ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
    if (outcome != ZkOutcome::ok) return end_operation(outcome);
    session_.remove(path, kAnyVersion,
                    scope_.bind([this](ZkOutcome removed) { end_operation(removed); }));
    on_packet_(from, data ? *data : std::string_view());
  };
  session_.get(path, Watch::no, scope_.bind(on_data));
}

void RelayInbox::end_operation(ZkOutcome outcome) {
  --operations_;
  if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node) {
    has_failed_ = is_outdated_ = true;
    warn_of_relay_failure(path_, outcome);
  }
  list();
}

}  // namespace quokka
