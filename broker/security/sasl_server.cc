#include "broker/security/sasl_server.h"

#include <strings.h>

#include <algorithm>

#include "broker/security/kerberos_exchange.h"
#include "broker/security/sasl_authentication.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/scram.h"

namespace quokka {
namespace {

Error failed(std::string message) {
  return {ErrorCode::SASL_AUTHENTICATION_FAILED, std::move(message)};
}

// Quotes a name for the log, and truncates it, because a client may send a name of any length.
std::string in_quotes(std::string_view name) {
  constexpr size_t kShown = 200;
  return "'" + std::string(name.substr(0, kShown)) + (name.size() > kShown ? "...'" : "'");
}

// RFC 4616: the message has the authorization id, the user name and the password, separated by zero
// bytes.
class PlainExchange final : public SaslExchange {
 public:
  explicit PlainExchange(std::shared_ptr<const SaslSettings> settings)
      : settings_(std::move(settings)) {}

  Result<Step> next(std::string_view message, WallTime) override {
    std::vector<std::string_view> parts;
    for (size_t begin = 0; begin <= message.size();) {
      const size_t end = std::min(message.find('\0', begin), message.size());
      parts.push_back(message.substr(begin, end - begin));
      begin = end + 1;
    }
    if (parts.size() != 3)
      return failed("Invalid SASL/PLAIN response: expected 3 tokens, got " +
                    std::to_string(parts.size()));
    const auto& [acts_as, user, password] = std::tie(parts[0], parts[1], parts[2]);
    if (user.empty()) return failed("Authentication failed: username not specified");
    if (password.empty()) return failed("Authentication failed: password not specified");
    const auto known = settings_->plain_users.find(user);
    // Rejecting an unknown user takes as long as rejecting a wrong password.
    const bool is_right = are_equal_secrets(
        digest_of(Digest::sha256, bytes_of(password)),
        digest_of(
            Digest::sha256,
            bytes_of(known == settings_->plain_users.end() ? std::string_view() : known->second)));
    if (!is_right || known == settings_->plain_users.end()) {
      reason_ = known == settings_->plain_users.end() ? "there is no user " + in_quotes(user)
                                                      : "wrong password of user " + in_quotes(user);
      return failed("Authentication failed: Invalid username or password");
    }
    if (!acts_as.empty() && acts_as != user)
      return failed(
          "Authentication failed: Client requested an authorization id that is different from "
          "username");
    user_ = std::string(user);
    return Step{"", true};
  }
  std::string principal() const override { return "User:" + user_; }
  std::string reason() const override { return reason_; }

 private:
  const std::shared_ptr<const SaslSettings> settings_;
  std::string user_, reason_;
};

// The client sends a user name or the id of a delegation token. With a token, it is authenticated
// as the token's owner.
class ScramExchange final : public SaslExchange {
 public:
  ScramExchange(std::string_view mechanism, const Credentials& credentials)
      : mechanism_(mechanism), credentials_(credentials), scram_(*scram_digest(mechanism)) {}

  Result<Step> next(std::string_view message, WallTime now) override {
    if (!has_begun_) {
      has_begun_ = true;
      if (const Status begun = scram_.begin(message); !begun) return refusal();
      const std::optional<ScramCredential> credential = find_credential();
      if (!credential) {
        reason_ = scram_.is_token() ? "there is no delegation token " + in_quotes(scram_.user())
                                    : "user " + in_quotes(scram_.user()) +
                                          " does not exist or has no password for this mechanism";
        return refusal();
      }
      return Step{scram_.challenge(*credential), false};
    }
    Result<std::string> answer = scram_.finish(message);
    if (!answer) {
      reason_ =
          (scram_.is_token() ? "wrong HMAC of delegation token " : "wrong password of user ") +
          in_quotes(scram_.user());
      return refusal();
    }
    // Expired tokens stay cached until the controller removes them. The expiry is revealed only to
    // a client that has proved that it has the token.
    if (token_ && token_->has_expired(now))
      return failed("Authentication failed: the delegation token has expired");
    return Step{*std::move(answer), true};
  }
  std::string principal() const override {
    return token_ ? token_->details.owner : "User:" + scram_.user();
  }
  std::string reason() const override { return reason_; }
  bool has_delegation_token() const override { return token_ != nullptr; }
  std::optional<WallTime> expires() const override {
    return token_ ? std::optional(WallTime{token_->details.expiry_timestamp_ms}) : std::nullopt;
  }

 private:
  std::optional<ScramCredential> find_credential() {
    if (!scram_.is_token()) return credentials_.find(mechanism_, scram_.user());
    std::optional<DelegationTokens::Login> login =
        credentials_.tokens().login(mechanism_, scram_.user());
    if (!login) return std::nullopt;
    token_ = std::move(login->token);
    return std::move(login->credential);
  }
  // Returns Kafka's error message, which does not reveal the cause.
  Error refusal() const {
    return failed(
        "Authentication failed during authentication due to invalid credentials with SASL "
        "mechanism " +
        mechanism_ +
        (scram_.is_token()
             ? ": there is no delegation token with this id and HMAC, or it has expired"
             : ""));
  }

  const std::string mechanism_;
  const Credentials& credentials_;
  ScramServer scram_;
  DelegationTokens::TokenPtr token_;  // nullptr unless the client uses a token
  bool has_begun_ = false;
  std::string reason_;
};

// RFC 7628: the message is a header such as "n,a=alice,", then "auth=Bearer <token>" and other
// pairs, each preceded by the byte 0x01, and finally two 0x01 bytes.
class BearerExchange final : public SaslExchange {
 public:
  explicit BearerExchange(std::shared_ptr<const SaslSettings> settings)
      : settings_(std::move(settings)) {}

  Result<Step> next(std::string_view message, WallTime now) override {
    // RFC 7628 first reports an error to the client in a challenge. This message acknowledges it,
    // and only now does the authentication fail.
    if (!problem_.empty()) return failed("Authentication failed: " + problem_);
    const std::optional<Parts> parts = parts_of(message);
    if (!parts) return failed("Invalid OAUTHBEARER client first message");
    const std::shared_ptr<const WebKeys> keys = settings_->token_keys->get();
    Result<AccessToken> token = keys
                                    ? check_token(parts->token, *keys, settings_->token_rules, now)
                                    : Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                                            "this broker has no keys of the identity provider yet"};
    if (!token) {
      if (token.code() == ErrorCode::UNKNOWN_SERVER_ERROR) settings_->token_keys->miss();
      problem_ = token.error().message;
      return Step{R"({"status":"invalid_token"})", false};
    }
    if (!parts->acts_as.empty() && parts->acts_as != trimmed(token->subject))
      return failed(
          "Authentication failed: Client requested an authorization id that is different from the "
          "user of the token");
    token_ = *std::move(token);
    return Step{"", true};
  }
  std::string principal() const override { return "User:" + std::string(trimmed(token_.subject)); }
  std::string former_principal() const override { return "User:" + token_.subject; }
  std::optional<WallTime> expires() const override { return token_.expires; }

 private:
  struct Parts {
    std::string acts_as;
    std::string_view token;
  };

  static std::optional<Parts> parts_of(std::string_view message) {
    constexpr char kEnd = '\x01';
    const size_t begin = message.find(kEnd);
    if (begin == std::string_view::npos || !message.ends_with(std::string(2, kEnd)))
      return std::nullopt;
    const std::string_view header = message.substr(0, begin);
    Parts parts;
    if (header != "n,,") {
      if (!header.starts_with("n,a=") || !header.ends_with(',')) return std::nullopt;
      const std::optional<std::string> name =
          unescaped_sasl_name(header.substr(4, header.size() - 5));
      if (!name) return std::nullopt;
      parts.acts_as = *name;
    }
    std::string_view pairs = message.substr(begin + 1);
    while (!pairs.empty()) {
      const size_t end = pairs.find(kEnd);
      const std::string_view pair = pairs.substr(0, end);
      pairs.remove_prefix(end + 1);
      constexpr std::string_view kBearer = "auth=bearer ";
      if (pair.size() > kBearer.size() &&
          strncasecmp(pair.data(), kBearer.data(), kBearer.size()) == 0)
        parts.token = trimmed(pair.substr(kBearer.size()));
    }
    return parts.token.empty() ? std::nullopt : std::optional(parts);
  }
  const std::shared_ptr<const SaslSettings> settings_;
  std::string problem_;
  AccessToken token_;
};

}  // namespace

std::unique_ptr<Authentication> SaslServer::begin() {
  return std::make_unique<SaslAuthentication>(shared_from_this());
}

std::unique_ptr<SaslExchange> SaslServer::begin_exchange(std::string_view mechanism) const {
  std::shared_ptr<const SaslSettings> settings = settings_.get();
  if (std::find(settings->mechanisms.begin(), settings->mechanisms.end(), mechanism) ==
      settings->mechanisms.end())
    return nullptr;
  if (scram_digest(mechanism)) return std::make_unique<ScramExchange>(mechanism, credentials_);
  if (mechanism == kOauthBearer) return std::make_unique<BearerExchange>(std::move(settings));
  if (mechanism == kGssapi) return std::make_unique<KerberosExchange>(settings->kerberos);
  return std::make_unique<PlainExchange>(std::move(settings));
}

}  // namespace quokka
