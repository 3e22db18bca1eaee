// Obtains the tokens with which a client authenticates over OAUTHBEARER. They come from an identity
// provider, which authenticates the client by its id and secret (OAuth 2.0 client credentials, RFC
// 6749, section 4.4), or from a file that another program keeps up to date.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "protocol/base/backoff.h"
#include "protocol/base/current.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/client/http_client.h"
#include "protocol/security/sasl_client.h"
#include "protocol/security/tls_settings.h"

namespace quokka {

class TokenLogin {
 public:
  // A long-running owner calls renew() this often.
  static constexpr Duration kCheckInterval = Duration::seconds(1);

  struct Settings {
    std::string url;              // sasl.oauthbearer.token.endpoint.url
    std::string jaas;             // sasl.jaas.config
    bool encodes_header = false;  // sasl.oauthbearer.header.urlencode
    // sasl.login.connect.timeout.ms and sasl.login.read.timeout.ms
    std::optional<Duration> connect_timeout = std::nullopt, read_timeout = std::nullopt;
    // sasl.login.retry.backoff.ms, which doubles with each retry.
    Duration retry_backoff = Duration::millis(100);
    // sasl.login.retry.backoff.max.ms, the time for which renew() retries. Brokers leave it at 0
    // and call renew() again instead.
    Duration retry_time_max{};
  };
  // Does not fetch a token yet. An INVALID_CONFIG error names the key, and never shows a secret.
  static Result<std::shared_ptr<TokenLogin>> open(const Settings& settings);
  // Opens a login with the settings in the properties of a client. It fetches no token yet.
  static Result<std::shared_ptr<TokenLogin>> open(const ConfigLookup& value);

  // Returns a login with the latest token, or with the reason why there is none. Thread-safe.
  std::shared_ptr<const SaslLogin> login() const { return login_.get(); }

  // Fetches a new token once 80% of the current token's lifetime has passed. If that fails, the
  // current token is used until it expires, and calls during the backoff do not retry.
  // Thread-safe. Blocks on files, and on the network for at most `time_max`.
  Status renew(WallTime now, std::optional<Duration> time_max = std::nullopt) EXCLUDES(mutex_);

 private:
  struct Token {
    std::string text;
    WallTime expires;
  };

  TokenLogin();
  Result<Token> get_token(std::optional<Duration> time_max) const;
  Result<HttpResponse> request_with_retries(std::optional<Duration> time_max) const;
  void drop_expired_token(WallTime now) REQUIRES(mutex_);

  std::string file_;     // "" if tokens come from an identity provider.
  HttpRequest request_;  // only the thread that has set is_renewing_ uses it
  std::string extensions_;
  Duration retry_backoff_, retry_time_max_;

  Mutex mutex_;
  bool is_renewing_ GUARDED_BY(mutex_) = false;
  WallTime due_ GUARDED_BY(mutex_){};
  WallTime expires_ GUARDED_BY(mutex_){};
  Backoff backoff_ GUARDED_BY(mutex_){.first = Duration::millis(250), .cap = Duration::seconds(5)};
  std::string last_failure_ GUARDED_BY(mutex_);
  Current<SaslLogin> login_;
};

}  // namespace quokka
