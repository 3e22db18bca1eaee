// Keeps the keys of an identity provider up to date: sasl.oauthbearer.jwks.endpoint.url, a file or
// a web address.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/security/web_keys.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"
#include "protocol/security/tls_context.h"

namespace quokka {

// Shared by the listener that checks tokens with them and by CertificateRenewal. Any thread.
class TokenKeys {
 public:
  struct Source {
    std::string url;
    std::shared_ptr<const TlsContext> tls;  // for https
    Duration interval = Duration::seconds(3600);
  };
  // INVALID_CONFIG for an address that is none, and for a file that cannot be used. A web address
  // is first asked by look(), since the broker must be able to start while the identity provider
  // does not run.
  static Result<std::shared_ptr<TokenKeys>> open(Source source);

  // nullptr before the first keys.
  std::shared_ptr<const WebKeys> get() const EXCLUDES(mutex_);
  // Begins with the keys that `other` has read from the same address.
  void begin_with(const TokenKeys& other) EXCLUDES(mutex_);
  // Somebody has shown a token with a key that is not known. Providers change their keys, so the
  // next look() reads them anew.
  void miss() { is_missed_ = true; }
  // Reads the keys anew if it is time; keeps those that it has if it cannot. Waits for files and
  // for the network. One thread at a time.
  void look(WallTime now) EXCLUDES(mutex_);

 private:
  explicit TokenKeys(Source source) : source_(std::move(source)) {}
  Result<std::shared_ptr<const WebKeys>> read() const;

  const Source source_;
  std::string file_;  // "" if it is a web address
  std::atomic<bool> is_missed_{false};
  WallTime due_{};
  mutable Mutex mutex_;
  std::shared_ptr<const WebKeys> keys_ GUARDED_BY(mutex_);
};

}  // namespace quokka
