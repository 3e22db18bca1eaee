// Replaces the certificates of listeners, and of connections to other brokers, when their files
// change, and warns before one expires. New connections use the new certificate, others keep
// theirs. A file that cannot be used changes nothing.
//
// The broker owns it. Any thread; look() waits for files, so it is called on the pool.
#pragma once

#include <filesystem>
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
  static constexpr Duration kInterval = Duration::seconds(10);  // between two looks

  // `owner` is for log lines: "listener SSL".
  void watch(std::string owner, TlsSettings settings, TlsContext::Side side,
             std::shared_ptr<CurrentTls> tls) EXCLUDES(mutex_);
  // The keys of identity providers change as well. They are looked at once before this returns.
  void watch(std::shared_ptr<TokenKeys> keys, WallTime now) EXCLUDES(mutex_);
  // look() also renews the token by which this broker logs in to others.
  void watch(std::shared_ptr<TokenLogin> login) EXCLUDES(mutex_);
  void look(WallTime now) EXCLUDES(mutex_);
  // Like look(), but only for certificates, so that it does not wait for the network.
  void look_at_files(WallTime now) EXCLUDES(mutex_);
  // Why the files of an owner cannot be used as they are now; "" if they are in use.
  std::string problem_of(const std::string& owner) const EXCLUDES(mutex_);
  void collect(MetricSink& sink, WallTime now) EXCLUDES(mutex_);

 private:
  using Times = std::vector<std::filesystem::file_time_type>;
  struct Watched {
    std::string owner;
    TlsSettings settings;
    TlsContext::Side side;
    std::shared_ptr<CurrentTls> tls;
    Times written;
    std::string problem{};  // of the files as they are now
    WallTime warn_at{};     // not before
  };

  static Times times_of(const TlsSettings& settings);
  static void renew(Watched& watched);
  static void warn_of_expiry(Watched& watched, WallTime now);

  mutable Mutex mutex_;
  std::vector<Watched> all_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<TokenKeys>> token_keys_ GUARDED_BY(mutex_);
  std::shared_ptr<TokenLogin> token_login_
      GUARDED_BY(mutex_);  // nullptr without OAUTHBEARER between brokers
};

}  // namespace quokka
