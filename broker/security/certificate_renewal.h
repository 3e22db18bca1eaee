// Reloads the certificates of listeners and of inter-broker connections when their files change,
// and warns before a certificate expires. New connections use the new certificate, and open
// connections keep the old one. An unusable file changes nothing.
//
// The broker owns it. It is thread-safe, but look() blocks on I/O and is called on the pool.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/metrics/registry.h"
#include "broker/security/token_keys.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"
#include "protocol/client/token_login.h"
#include "protocol/security/current_tls.h"

namespace quokka {

class CertificateRenewal {
 public:
  static constexpr Duration kInterval = Duration::seconds(10);  // between calls of look()

  // `owner` appears in log messages, for example "listener SSL".
  void watch(std::string owner, TlsSettings settings, TlsContext::Side side,
             std::shared_ptr<CurrentTls> tls) EXCLUDES(mutex_);
  // look() also refreshes the JWKS of identity providers. The first refresh is attempted before
  // this method returns.
  void watch(std::shared_ptr<TokenKeys> keys, WallTime now) EXCLUDES(mutex_);
  // Sets the token with which this broker authenticates to other brokers.
  void watch(std::shared_ptr<TokenLogin> login) EXCLUDES(mutex_);
  // Renews that token if it is due, which blocks on the network. Returns false if there is none.
  bool renew_token(WallTime now) EXCLUDES(mutex_);
  void look(WallTime now) EXCLUDES(mutex_);
  // Like look(), but checks only certificates, so it does not block on the network.
  void look_at_files(WallTime now) EXCLUDES(mutex_);
  // Returns why the owner's current files cannot be used, or "" if they are in use.
  std::string problem_of(const std::string& owner) const EXCLUDES(mutex_);
  void collect(MetricSink& sink, WallTime now) EXCLUDES(mutex_);

 private:
  struct Watched {
    std::string owner;
    TlsSettings settings;
    TlsContext::Side side;
    std::shared_ptr<CurrentTls> tls;
    TlsFileTimes written;
    std::string problem{};  // why the current files cannot be used
    WallTime warn_at{};     // the earliest time of the next expiry warning
  };

  static void renew(Watched& watched);
  static void warn_of_expiry(Watched& watched, WallTime now);

  mutable Mutex mutex_;
  std::vector<Watched> all_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<TokenKeys>> token_keys_ GUARDED_BY(mutex_);
  // Nullptr unless brokers authenticate to each other with OAUTHBEARER.
  std::shared_ptr<TokenLogin> token_login_ GUARDED_BY(mutex_);
};

}  // namespace quokka
