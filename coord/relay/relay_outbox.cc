#include "coord/relay/relay_outbox.h"

#include <algorithm>
#include <utility>

#include "coord/relay/relay_inbox.h"
#include "coord/znodes/paths.h"

namespace quokka {

RelayOutbox::RelayOutbox(ZookeeperSession& session, Loop& loop, BrokerId self, OnReceipt on_receipt)
    : session_(session), self_(self), on_receipt_(std::move(on_receipt)), scope_(loop) {
  session_.add_listener(*this);
}

RelayOutbox::~RelayOutbox() { session_.remove_listener(*this); }

RelayOutbox::Receiver& RelayOutbox::receiver(BrokerId id) {
  const std::string path = znodes::child_path(relay_inbox_path(id), std::to_string(self_.value));
  return receivers_.try_emplace(path, Receiver{id, path, scope_.loop().now()}).first->second;
}

bool RelayOutbox::send(BrokerId to, const RelaySegment& segment) {
  Receiver& found = receiver(to);
  std::deque<std::string>& packets = found.packets;
  if (packets.size() >= kPacketsMax) return false;
  if (packets.size() == (found.is_front_sealed ? 1 : 0) ||
      packets.back().size() >= RelaySegment::kPayloadMax)
    packets.emplace_back();
  append_segment(packets.back(), segment);
  advance(found);
  return true;
}

void RelayOutbox::ping(BrokerId to) {
  if (!session_.is_connected()) return;
  Receiver& found = receiver(to);
  if (found.state == State::stored) {
    // The receipt is a write. ZooKeeper can serve reads while writes stall, but not a transaction.
    found.state = State::busy;
    return session_.multi({ZkOp::check(found.path, kAnyVersion)},
                          scope_.bind([this, &found](const MultiResult& result) {
                            check(found, result.outcome == ZkOutcome::ok);
                          }));
  }
  if (found.state != State::ready || !found.packets.empty()) return;
  found.packets.emplace_back();
  advance(found);
}

void RelayOutbox::tick() {
  std::erase_if(receivers_, [this](const auto& each) {
    const Receiver& to = each.second;
    if (to.state == State::ready && to.packets.empty()) return true;
    if (to.state == State::busy || scope_.loop().now() - to.waits_since < kWaitMax) return false;
    session_.remove(to.path, kAnyVersion, [](ZkOutcome) {});
    return true;
  });
  for (auto& [path, to] : receivers_) advance(to);
}

void RelayOutbox::on_session(SessionEvent event) {
  if (event != SessionEvent::expired) return tick();
  scope_.restart();
  receivers_.clear();
}

void RelayOutbox::on_watch(WatchEvent, const std::string& path) {
  const auto found = receivers_.find(path);
  if (found == receivers_.end()) return;
  found->second.has_changed = true;
  if (found->second.state == State::stored) check(found->second, false);
}

void RelayOutbox::advance(Receiver& to) {
  if (to.state != State::ready || to.packets.empty() || !session_.is_connected()) return;
  to.state = State::busy;
  const MonoTime turn = std::max(next_packet_at_, scope_.loop().now());
  next_packet_at_ = turn + kPacketInterval;
  scope_.call_at(turn, [this, &to] { create(to); });
}

void RelayOutbox::create(Receiver& to) {
  to.is_front_sealed = true;
  const auto on_parent = [this, &to](ZkOutcome outcome, const std::string&) {
    const bool exists = outcome == ZkOutcome::ok || outcome == ZkOutcome::node_exists;
    exists ? create(to) : on_created(to, outcome);
  };
  const auto on_packet = [this, &to, on_parent](ZkOutcome outcome, const std::string&) {
    if (outcome != ZkOutcome::no_node) return on_created(to, outcome);
    session_.create(std::string(kRelayRoot), std::nullopt, CreateMode::persistent,
                    [](ZkOutcome, const std::string&) {});
    session_.create(relay_inbox_path(to.id), std::nullopt, CreateMode::persistent,
                    scope_.bind(on_parent));
  };
  session_.create(to.path, to.packets.front(), CreateMode::ephemeral, scope_.bind(on_packet));
}

// An existing znode may hold an older packet, so this one is sent again when that is gone.
void RelayOutbox::on_created(Receiver& to, ZkOutcome outcome) {
  if (outcome == ZkOutcome::ok) {
    to.packets.pop_front();
    to.is_front_sealed = false;
  } else if (outcome != ZkOutcome::node_exists) {
    to.state = State::ready;
    return warn_of_relay_failure(to.path, outcome);
  }
  check(to, false);
}

void RelayOutbox::check(Receiver& to, bool is_ping) {
  to.state = State::busy;
  to.has_changed = false;
  const auto on_found = [this, &to, is_ping](ZkOutcome outcome, const ZnodeStat&) {
    if (outcome == ZkOutcome::ok && to.has_changed) return check(to, is_ping);
    to.state = outcome == ZkOutcome::ok ? State::stored : State::ready;
    if (outcome == ZkOutcome::ok && is_ping) return on_receipt_(to.id, false);
    if (outcome != ZkOutcome::no_node) return;
    to.waits_since = scope_.loop().now();
    advance(to);
    on_receipt_(to.id, true);
  };
  session_.exists(to.path, Watch::yes, scope_.bind(on_found));
}

}  // namespace quokka
