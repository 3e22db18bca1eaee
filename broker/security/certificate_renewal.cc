#include "broker/security/certificate_renewal.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr int64_t kDayMs = 24 * 3600 * 1000;
constexpr int64_t kWarnedBeforeMs = 30 * kDayMs;

}  // namespace

void CertificateRenewal::watch(std::string owner, TlsSettings settings, TlsContext::Side side,
                               std::shared_ptr<CurrentTls> tls) {
  TlsFileTimes written = tls_file_times(settings);
  MutexLock lock(mutex_);
  std::erase_if(all_, [&](const Watched& each) {
    return each.owner == owner;
  });  // the listener may have been closed and reopened
  all_.push_back({std::move(owner), std::move(settings), side, std::move(tls), std::move(written)});
}

void CertificateRenewal::watch(std::shared_ptr<TokenKeys> keys, WallTime now) {
  keys->look(now);
  MutexLock lock(mutex_);
  token_keys_.push_back(std::move(keys));
}

void CertificateRenewal::watch(std::shared_ptr<TokenLogin> login) {
  MutexLock lock(mutex_);
  token_login_ = std::move(login);
}

void CertificateRenewal::look_at_files(WallTime now) {
  MutexLock lock(mutex_);
  // A context that only this list holds belonged to a listener that was closed.
  std::erase_if(all_, [](const Watched& each) { return each.tls.use_count() == 1; });
  for (Watched& each : all_) {
    if (TlsFileTimes written = tls_file_times(each.settings); written != each.written) {
      each.written = std::move(written);
      renew(each);
    }
    warn_of_expiry(each, now);
  }
}

std::string CertificateRenewal::problem_of(const std::string& owner) const {
  MutexLock lock(mutex_);
  const auto watched = std::find_if(all_.begin(), all_.end(),
                                    [&](const Watched& each) { return each.owner == owner; });
  return watched == all_.end() ? std::string() : watched->problem;
}

bool CertificateRenewal::renew_token(WallTime now) {
  std::shared_ptr<TokenLogin> login;
  {
    MutexLock lock(mutex_);
    login = token_login_;
  }
  if (const Status renewed = login ? login->renew(now) : Status(); !renewed)
    log_error_every(Duration::seconds(60),
                    "Cannot renew the token with which this broker authenticates to other brokers. "
                    "Retrying. Cause: {}",
                    renewed.error().message);
  return login != nullptr;
}

void CertificateRenewal::look(WallTime now) {
  look_at_files(now);
  std::vector<std::shared_ptr<TokenKeys>> token_keys;
  {
    MutexLock lock(mutex_);
    std::erase_if(token_keys_,
                  [](const std::shared_ptr<TokenKeys>& each) { return each.use_count() == 1; });
    token_keys = token_keys_;
  }
  for (const std::shared_ptr<TokenKeys>& each : token_keys)
    each->look(now);  // may block on the network
}

void CertificateRenewal::collect(MetricSink& sink, WallTime now) {
  MutexLock lock(mutex_);
  for (const Watched& each : all_) {
    const WallTime expires = each.tls->get()->expires();
    if (expires.ms == INT64_MAX) continue;  // the context has no certificate
    sink.gauge("kafka_server_Certificates", "seconds-to-expiry", {{"of", each.owner}},
               static_cast<double>((expires.ms - now.ms) / 1000));
  }
}

void CertificateRenewal::renew(Watched& watched) {
  Result<std::shared_ptr<const TlsContext>> context =
      TlsContext::make(watched.settings, watched.side);
  watched.problem = context ? std::string() : context.error().message;
  if (!context)
    return log_error("The certificates of {} changed and cannot be used, so the old ones stay: {}",
                     watched.owner, context.error().message);
  const std::shared_ptr<const TlsContext> old = watched.tls->get();
  const std::set<std::string>& before = old->host_names();
  const std::set<std::string>& after = (*context)->host_names();
  std::vector<std::string> missing;
  std::set_difference(before.begin(), before.end(), after.begin(), after.end(),
                      std::back_inserter(missing));
  if (!missing.empty() && watched.side == TlsContext::Side::server)
    log_warn(
        "The new certificate of {} is not valid for {}, as the old one was. Clients that connect "
        "by that name refuse it",
        watched.owner, joined(missing, ", "));
  watched.tls->set(*std::move(context));
  watched.warn_at = {};
  log_info("The certificates of {} changed: new connections use them", watched.owner);
}

void CertificateRenewal::warn_of_expiry(Watched& watched, WallTime now) {
  const int64_t left_ms = watched.tls->get()->expires().ms - now.ms;
  if (left_ms > kWarnedBeforeMs || now < watched.warn_at) return;
  watched.warn_at = WallTime{now.ms + kDayMs};
  if (left_ms <= 0)
    log_error("The certificate of {} has expired: {}. Replace {}", watched.owner,
              watched.side == TlsContext::Side::server ? "clients refuse to connect"
                                                       : "servers refuse the connection",
              watched.settings.keystore_location);
  else
    log_warn("The certificate of {} expires in {} days. Replace {}; no restart is needed",
             watched.owner, left_ms / kDayMs, watched.settings.keystore_location);
}

}  // namespace quokka
