#include "broker/security/current_security.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <utility>

#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr const char* kPeers = "connections to other brokers";
constexpr const char* kAdmin = "the HTTP port";

std::string owner_of(const std::string& listener) { return "listener " + listener; }

// Enforces ssl.allow.dn.changes=false and ssl.allow.san.changes=false.
Status check_identity_stays(const ListenerSecurity& open, const ListenerSecurity& next) {
  if (!open.tls) return {};
  const std::shared_ptr<const TlsContext> before = open.tls->get(), after = next.tls->get();
  const std::string owner = owner_of(open.listener.listener);
  if (!next.config.allows_dn_changes && !boost::iequals(before->subject(), after->subject()))
    return invalid_config(owner + ": the distinguished name of the new certificate is not " +
                          before->subject() + ", and ssl.allow.dn.changes is false");
  if (!next.config.allows_san_changes &&
      !std::ranges::includes(after->host_names(), before->host_names()))
    return invalid_config(owner +
                          ": the new certificate lacks a subject alternative name of the current "
                          "one, and ssl.allow.san.changes is false");
  return {};
}

}  // namespace

CurrentSecurity::CurrentSecurity(const ConfigSources& sources, Listeners listeners)
    : first_(std::move(listeners)), peers_(security_of_peers(sources, first_).value()) {
  if (peers_.tls)
    certificates_.watch(kPeers, *peers_.config.tls, TlsContext::Side::client, peers_.tls);
  certificates_.watch(peers_.tokens);
}

Result<SecurityByListener> CurrentSecurity::of(const Listeners& listeners,
                                               const ConfigSources& sources,
                                               const Credentials& credentials) const {
  SecurityByListener all;
  for (const ListenerEndpoint& each : listeners.bound) {
    if (const auto open = listeners_.find(each.listener); open != listeners_.end()) {
      all.insert(*open);
      continue;
    }
    Result<ListenerSecurity> secured = security_of(sources, each, credentials);
    if (!secured) return secured.error();
    all[each.listener] = *std::move(secured);
  }
  return all;
}

void CurrentSecurity::open(SecurityByListener listeners, WallTime now) {
  for (const auto& [name, each] : listeners) {
    if (listeners_.contains(name)) continue;
    if (each.tls)
      certificates_.watch(owner_of(name), *each.config.tls, TlsContext::Side::server, each.tls);
    if (each.token_keys) certificates_.watch(each.token_keys, now);
  }
  listeners_ = std::move(listeners);
}

Result<AdminSecurity> CurrentSecurity::open_admin(const ConfigSources& sources) {
  Result<AdminSecurity> secured = security_of_admin(sources);
  if (!secured) return secured;
  admin_ = *secured;
  certificates_.watch(kAdmin, admin_->tls_settings, TlsContext::Side::server, admin_->tls);
  return secured;
}

Status CurrentSecurity::try_out(const ConfigSources& wanted, WallTime now) {
  const Result<Next> next = next_of(wanted);
  if (!next) return next.error();
  certificates_.look_at_files(now);
  for (const auto& [name, each] : listeners_)
    if (const std::string problem = certificates_.problem_of(owner_of(name));
        !problem.empty() && !next->listeners.contains(name))
      return invalid_config(owner_of(name) + ": " + problem);
  return {};
}

void CurrentSecurity::follow(const ConfigSources& wanted, WallTime now) {
  Result<Next> next = next_of(wanted);
  if (!next)
    return log_error(
        "Certificates and logins stay as they are, because the new settings cannot be used: {}",
        next.error().message);
  for (auto& [name, changed] : next->listeners) {
    use(listeners_.at(name), std::move(changed), now);
    log_info("Listener {} uses its new certificates and logins for new connections", name);
  }
  if (next->peers) use(*std::move(next->peers), now);
  if (next->admin) {
    use(kAdmin, TlsContext::Side::server, next->admin->tls_settings, *next->admin->tls,
        admin_->tls);
    admin_->tls_settings = std::move(next->admin->tls_settings);
  }
}

Result<CurrentSecurity::Next> CurrentSecurity::next_of(const ConfigSources& sources) const {
  static const Credentials none;  // open listeners keep their own credentials
  Next next;
  for (const auto& [name, open] : listeners_) {
    if (const auto config = listener_security_config(sources, open.listener);
        config && *config == open.config)
      continue;
    Result<ListenerSecurity> made = security_of(sources, open.listener, none);
    if (!made) return made.error();
    if (const Status kept = check_identity_stays(open, *made); !kept) return kept.error();
    next.listeners.emplace(name, *std::move(made));
  }
  if (const auto config = peer_security_config(sources, first_);
      !config || *config != peers_.config) {
    Result<PeerSecurity> made = security_of_peers(sources, first_);
    if (!made) return made.error();
    next.peers = *std::move(made);
  }
  if (const auto tls = broker_wide_tls_settings(sources);
      admin_ && (!tls || *tls != admin_->tls_settings)) {
    Result<AdminSecurity> made = security_of_admin(sources);
    if (!made) return made.error();
    next.admin = *std::move(made);
  }
  if (const Status connect = check_brokers_connect(next); !connect) return connect.error();
  return next;
}

// Assumes that the other brokers have the same certificates and truststores as this one had so far.
// Like Kafka, it rejects a change that would break TLS between brokers. So a CA is replaced in
// steps: first all brokers trust the new CA, and then they get certificates from it.
Status CurrentSecurity::check_brokers_connect(const Next& next) const {
  const auto open = listeners_.find(first_.inter_broker);
  if (open == listeners_.end() || !open->second.tls || !peers_.tls) return {};
  const std::shared_ptr<const TlsContext> shown = open->second.tls->get(),
                                          trusting = peers_.tls->get();
  // If this broker rejects even its own certificate, nothing can be inferred about the others.
  if (!trusting->trusts(*shown)) return {};
  const auto changed = next.listeners.find(first_.inter_broker);
  if (changed != next.listeners.end() && !trusting->trusts(*changed->second.tls->get()))
    return invalid_config(owner_of(first_.inter_broker) +
                          ": other brokers could not connect, because their truststores do not "
                          "trust the new certificate. Add its authority to "
                          "ssl.truststore.location of all brokers first");
  if (next.peers && !next.peers->tls->get()->trusts(*shown))
    return invalid_config(std::string(kPeers) +
                          ": they would fail, because the new truststore does not trust the "
                          "certificates that brokers have now. Keep their authority "
                          "in it until all have new certificates");
  return {};
}

void CurrentSecurity::use(const std::string& owner, TlsContext::Side side,
                          const TlsSettings& settings, const CurrentTls& next,
                          std::shared_ptr<CurrentTls> current) {
  current->set(next.get());
  certificates_.watch(owner, settings, side, std::move(current));
}

void CurrentSecurity::use(PeerSecurity next, WallTime now) {
  if (peers_.tls) use(kPeers, TlsContext::Side::client, *next.config.tls, *next.tls, peers_.tls);
  if (peers_.login) {
    // If this fails, the next config change tries again.
    if (const Status first = next.tokens ? next.tokens->renew(now) : Status(); !first)
      return log_error(
          "This broker logs in to others as before, because there is no token for the new login: "
          "{}",
          first.error().message);
    peers_.login->set(next.login->get());
    peers_.tokens = std::move(next.tokens);
    certificates_.watch(peers_.tokens);
  }
  peers_.config = std::move(next.config);
}

void CurrentSecurity::use(ListenerSecurity& open, ListenerSecurity next, WallTime now) {
  if (open.tls)
    use(owner_of(open.listener.listener), TlsContext::Side::server, *next.config.tls, *next.tls,
        open.tls);
  if (open.sasl) {
    if (next.token_keys) {
      if (open.token_keys) next.token_keys->begin_with(*open.token_keys);
      certificates_.watch(next.token_keys, now);
    }
    open.sasl->change(next.sasl->settings());
    open.token_keys = std::move(next.token_keys);
  }
  open.config = std::move(next.config);
}

}  // namespace quokka
