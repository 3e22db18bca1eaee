// Keeps the JWKS of an identity provider up to date. It comes from
// sasl.oauthbearer.jwks.endpoint.url, which is a file or an HTTP(S) URL.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/security/web_keys.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"
#include "protocol/security/tls_context.h"

namespace quokka {

// The listener that validates tokens shares it with CertificateRenewal. Thread-safe.
class TokenKeys {
 public:
  struct Source {
    std::string url;
    std::shared_ptr<const TlsContext> tls;  // for https
    Duration interval = Duration::seconds(3600);
  };
  // Fails with INVALID_CONFIG for an invalid URL or an unusable file. An HTTP(S) URL is not fetched
  // before look(), because the broker must be able to start while the identity provider is down.
  static Result<std::shared_ptr<TokenKeys>> open(Source source);

  // Returns nullptr until the JWKS has been loaded once.
  std::shared_ptr<const WebKeys> get() const EXCLUDES(mutex_);
  // Starts with the keys that `other` has read from the same URL.
  void begin_with(const TokenKeys& other) EXCLUDES(mutex_);
  // Reports that a client presented a token with an unknown key. Providers rotate their keys, so
  // the next look() reloads the JWKS.
  void miss() { is_missed_ = true; }
  // Reloads the JWKS if that is due, and keeps the old keys if it fails. Blocks on files and on the
  // network. Only one thread at a time may call it.
  void look(WallTime now) EXCLUDES(mutex_);

 private:
  explicit TokenKeys(Source source) : source_(std::move(source)) {}
  Result<std::shared_ptr<const WebKeys>> read() const;

  const Source source_;
  std::string file_;  // empty for an HTTP(S) URL
  std::atomic<bool> is_missed_{false};
  WallTime due_{};
  mutable Mutex mutex_;
  std::shared_ptr<const WebKeys> keys_ GUARDED_BY(mutex_);
};

}  // namespace quokka
