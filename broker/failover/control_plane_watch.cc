#include "broker/failover/control_plane_watch.h"

#include "protocol/base/log.h"
#include "protocol/messages/api_versions.h"

namespace quokka {

void ControlPlaneWatch::check(const std::set<BrokerId>& brokers,
                              const std::function<bool(BrokerId)>& responds,
                              FailoverTiming timing) {
  // A pause of this broker counts as one check, however long it is.
  constexpr int kChecksNeeded = 3;
  const MonoTime now = client_.loop().now();
  const Duration patience = timing.silence + timing.silence;
  const auto is_watched = [&](BrokerId id) {
    return timing.is_on() && brokers.contains(id) && client_.has_route(id);
  };
  std::erase_if(contacts_, [&](const auto& each) { return !is_watched(each.first); });
  for (const BrokerId id : brokers) {
    if (!is_watched(id)) continue;
    Contact& contact = contacts_.try_emplace(id, Contact{now}).first->second;
    if (!responds(id)) {
      contact = {now, 0, contact.is_cut};
      if (contact.is_cut) probe(id, patience);
      continue;
    }
    if (!contact.is_cut && ++contact.unanswered_checks > kChecksNeeded &&
        now - contact.silent_since >= patience) {
      contact.is_cut = true;
      log_warn(
          "Cannot reach the control plane listener {} of broker {}, which responds to heartbeats. "
          "Control requests take another route until it responds",
          client_.settings().listener, id);
    }
    probe(id, patience);
  }
}

void ControlPlaneWatch::probe(BrokerId id, Duration timeout) {
  if (!in_flight_.insert(id).second) return;
  client_.send<ApiVersionsResponse>(
      id, ApiVersionsRequest(), {.version = 0, .timeout = timeout, .outlasts_failover = true},
      [this, id](const Result<Answer<ApiVersionsResponse>>& result) {
        in_flight_.erase(id);
        const auto found = contacts_.find(id);
        // The relay must not let in a broker that the listener rejects.
        if (found == contacts_.end() || !(result || is_authentication_error(result.error())))
          return;
        if (found->second.is_cut)
          log_info("The control plane listener of broker {} responds again", id);
        found->second = {client_.loop().now()};
      });
}

std::set<BrokerId> ControlPlaneWatch::unreachable() const {
  std::set<BrokerId> found;
  for (const auto& [id, contact] : contacts_)
    if (contact.is_cut) found.insert(id);
  return found;
}

}  // namespace quokka
