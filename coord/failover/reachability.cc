#include "coord/failover/reachability.h"

#include <algorithm>
#include <utility>

namespace quokka {

void Reachability::watch(const std::vector<Incarnation>& peers, FailoverTiming timing,
                         MonoTime now) {
  std::map<BrokerId, Peer> kept;
  for (const Incarnation& each : peers) {
    const auto known = peers_.find(each.id);
    if (known == peers_.end() || known->second.epoch != each.epoch) {
      kept.emplace(each.id, Peer{each.epoch, now, now + timing.silence});
      continue;
    }
    if (timing != timing_) known->second.due = now + timing.silence;
    kept.insert(peers_.extract(known));
  }
  peers_ = std::move(kept);
  timing_ = timing;
}

void Reachability::on_response(BrokerId id, Response response, MonoTime now) {
  Peer& peer = peers_.at(id);
  const bool was_lost = now - peer.due >= timing_.silence;
  peer.responses = was_lost ? 1 : std::min(peer.responses + 1, Detector::kResponsesNeeded);
  peer.heard_at = now;
  peer.due = now + response.next_within;
  peer.last = std::move(response);
  peer.has_responded = true;
  peer.is_exempt = false;
  peer.refusals = 0;
  peer.alive_since.reset();
  if (!peer.last.lacks_zookeeper) peer.unread_checks = 0;
  if (peer.responses < Detector::kResponsesNeeded) return;
  peer.findings.erase(Evidence::refused);
  peer.findings.erase(Evidence::cut);
}

bool Reachability::on_failure(BrokerId id, Failure failure, MonoTime now) {
  Peer& peer = peers_.at(id);
  // The relay must not let in a broker that the listener rejects.
  if (failure == Failure::authentication || (failure == Failure::refused && peer.has_shut_down))
    on_stopping(id);
  peer.responses = 0;
  peer.due = std::min(peer.due, peer.has_responded ? now : peer.due);
  peer.refusals = failure == Failure::refused ? std::min(peer.refusals + 1, kRefusalsNeeded) : 0;
  if (peer.refusals == kRefusalsNeeded && peer.has_responded && !peer.is_exempt)
    peer.findings.emplace(Evidence::refused, now - peer.due);
  if (peer.refusals != Detector::kRefusalsNeeded || peer.is_exempt || !peer.last.has_relay)
    return false;
  peer.if_unread = Evidence::absent;
  return true;
}

void Reachability::on_stopping(BrokerId id) {
  Peer& peer = peers_.at(id);
  peer.is_exempt = true;
  peer.if_unread.reset();
  peer.findings.clear();
}

// A notice travels in the other direction, so it does not end a cut.
void Reachability::on_busy(BrokerId id, MonoTime now) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (now - peer.heard_at < Duration{timing_.silence.us * Detector::kBusySilences})
    peer.due = std::max(peer.due, now + timing_.heartbeat_interval());
}

void Reachability::on_request_without_zookeeper(BrokerId id, MonoTime now) {
  if (const auto found = peers_.find(id); found != peers_.end())
    found->second.asked_without_zookeeper_at = now;
}

void Reachability::on_receipt(BrokerId id, bool is_taken, MonoTime now) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (!peer.if_unread) return;
  if (is_taken) {
    peer.last.has_relay = true;
    peer.alive_since = peer.alive_since.value_or(now);
    peer.next_ping = now + timing_.distant_interval();
    // A later receipt may come from the next process of a broker that was killed.
    if (peer.refusals >= Detector::kRefusalsNeeded && peer.has_responded && peer.unread_checks <= 1)
      peer.findings.emplace(Evidence::cut, now - peer.heard_at);
    peer.unread_checks = 0;
    peer.findings.erase(Evidence::absent);
    peer.findings.erase(Evidence::stranded);
    return;
  }
  const int needed = kUnreadChecksNeeded * (peer.alive_since ? 2 : 1);
  peer.unread_checks = std::min(peer.unread_checks + 1, needed);
  if (peer.unread_checks < needed) return;
  // A watch reports the receipt, so further pings only replace one that was withdrawn.
  peer.next_ping = now + timing_.silence + timing_.silence;
  if (peer.last.has_relay)
    peer.findings.emplace(*peer.if_unread, now - (peer.refusals > 0 ? peer.due : peer.heard_at));
}

bool Reachability::is_late(const Peer& peer, MonoTime now) const {
  return (now - peer.due).us * 2 >= timing_.silence.us || peer.findings.contains(Evidence::cut) ||
         (peer.has_responded && peer.refusals >= Detector::kRefusalsNeeded);
}

// A broker that has merely lost its ZooKeeper server finds another one, and keeps its work.
std::optional<Evidence> Reachability::reason_to_ping(BrokerId id, const Situation& situation,
                                                     MonoTime now) const {
  const Peer& peer = peers_.at(id);
  if (peer.is_exempt || (peer.has_responded && !peer.last.has_relay)) return std::nullopt;
  if (is_late(peer, now)) return Evidence::absent;
  if (!peer.last.lacks_zookeeper) return std::nullopt;
  const auto is_alive = [&](BrokerId lost) {
    const auto other = peers_.find(lost);
    if (other == peers_.end()) return lost == situation.self;
    return !is_late(other->second, now);
  };
  if (std::ranges::any_of(peer.last.lost_peers, is_alive)) return Evidence::absent;
  if (id == situation.controller && situation.has_reports) return Evidence::stranded;
  return std::nullopt;
}

std::vector<BrokerId> Reachability::on_check(const Situation& situation, MonoTime planned,
                                             MonoTime now) {
  // Responses may be waiting in the sockets after a pause of this broker.
  const Duration pause = std::max(now - planned, Duration());
  for (auto& [id, peer] : peers_)
    if (peer.due < now) peer.due = std::min(peer.due + pause, now);
  std::vector<BrokerId> to_ping;
  for (auto& [id, peer] : peers_) {
    peer.if_unread = reason_to_ping(id, situation, now);
    for (const Evidence each : {Evidence::absent, Evidence::stranded})
      if (peer.if_unread != each) peer.findings.erase(each);
    if (!peer.if_unread) {
      peer.unread_checks = 0;
      peer.next_ping = now;
      continue;
    }
    // A peer that wakes up from a pause may take the ping just before it responds.
    const bool has_run =
        peer.alive_since && planned - *peer.alive_since >= timing_.heartbeat_interval();
    if (has_run && now - peer.due >= timing_.silence + situation.own_lag)
      peer.findings.emplace(Evidence::cut, now - peer.heard_at);
    // It suffices that the controller and each broker notice each other's failure behind a cut.
    const bool is_settled = peer.findings.contains(Evidence::cut) &&
                            !peer.findings.contains(Evidence::absent) &&
                            id != situation.controller && situation.self != situation.controller;
    if (!is_settled && now >= peer.next_ping) to_ping.push_back(id);
  }
  return to_ping;
}

std::vector<Detector::Loss> Reachability::losses() const {
  std::vector<Detector::Loss> found;
  for (const auto& [id, peer] : peers_)
    for (const auto& [evidence, age] : peer.findings)
      if (evidence != Evidence::refused || !peer.findings.contains(Evidence::cut))
        found.push_back({{id, peer.epoch}, evidence, std::max(age, Duration())});
  return found;
}

bool Reachability::responds(BrokerId id, MonoTime now) const {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return false;
  const Peer& peer = found->second;
  return peer.last.has_relay && peer.responses > 0 && !peer.is_exempt &&
         now - peer.heard_at < timing_.silence;
}

std::vector<BrokerId> Reachability::late_peers(Duration lateness, MonoTime now) const {
  std::vector<BrokerId> found;
  for (const auto& [id, peer] : peers_)
    if (!peer.is_exempt && now - peer.due >= lateness) found.push_back(id);
  return found;
}

Reachability::LostPeers Reachability::possible_successors(Duration lateness, MonoTime now) const {
  LostPeers found;
  for (const auto& [id, peer] : peers_) {
    if (peer.is_exempt) continue;
    if (now - peer.due < lateness) {
      if (peer.last.has_relay && !peer.last.lacks_zookeeper) return {};
      found.reached.push_back(id);
    } else if (const auto& asked_at = peer.asked_without_zookeeper_at;
               !asked_at || now - *asked_at >= lateness + timing_.distant_interval()) {
      found.all.push_back(id);
      if (peer.refusals == 0) found.silent.push_back(id);
    } else {
      found.reached.push_back(id);
    }
  }
  return found;
}

}  // namespace quokka
