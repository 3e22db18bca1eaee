// The server's side of SASL for one listener: which mechanisms it offers, and the exchanges of
// messages by which clients prove who they are.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/request/authentication.h"
#include "broker/security/access_token.h"
#include "broker/security/credentials.h"
#include "broker/security/token_keys.h"
#include "protocol/base/bytes.h"
#include "protocol/base/current.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/bearer_client.h"

namespace quokka {

struct KerberosService;

// One exchange. Its connection owns it. One thread at a time.
class SaslExchange {
 public:
  struct Step {
    std::optional<std::string>
        answer;  // nullopt: the client expects none, if it sends bare messages
    bool is_complete = false;
  };

  virtual ~SaslExchange() = default;
  // SASL_AUTHENTICATION_FAILED: the client is not who it says. The sentence goes to the client, and
  // does not tell which users there are.
  virtual Result<Step> next(std::string_view message, WallTime now) = 0;
  // "User:alice", once it is complete.
  virtual std::string principal() const = 0;
  // See Peer::former_principal. It may equal principal().
  virtual std::string former_principal() const { return principal(); }
  virtual bool has_delegation_token() const { return false; }
  // Whether next() may wait for files, so that an event loop must not call it.
  virtual bool waits() const { return false; }
  // Why it failed, for the log only. "" if the client is told all.
  virtual std::string reason() const { return {}; }
  // When the proof expires, which ends the session.
  virtual std::optional<WallTime> expires() const { return std::nullopt; }
};

struct SaslSettings {
  std::vector<std::string> mechanisms;  // sasl.enabled.mechanisms that have what they need
  std::map<std::string, std::string, std::less<>> plain_users;  // of PLAIN: passwords by user
  std::shared_ptr<TokenKeys> token_keys;                        // of OAUTHBEARER
  TokenRules token_rules;                                       // the same
  std::shared_ptr<const KerberosService> kerberos;              // of GSSAPI
  std::map<std::string, Duration, std::less<>>
      sessions_max;                    // connections.max.reauth.ms by mechanism; 0 is no limit
  int32_t receive_bytes_max = 524288;  // sasl.server.max.receive.size
  Duration failure_delay = Duration::millis(100);  // connection.failed.authentication.delay.ms
};

// Any thread. Each login uses the settings that are current when it begins, also that of a client
// which authenticates again.
class SaslServer final : public Authenticator, public std::enable_shared_from_this<SaslServer> {
 public:
  SaslServer(SaslSettings settings, const Credentials& credentials)
      : settings_(std::make_shared<const SaslSettings>(std::move(settings))),
        credentials_(credentials) {}

  std::shared_ptr<const SaslSettings> settings() const { return settings_.get(); }
  void change(std::shared_ptr<const SaslSettings> settings) { settings_.set(std::move(settings)); }
  std::unique_ptr<Authentication> begin() override;
  // nullptr if the mechanism is not offered.
  std::unique_ptr<SaslExchange> begin_exchange(std::string_view mechanism) const;

 private:
  Current<SaslSettings> settings_;
  const Credentials& credentials_;
};

}  // namespace quokka
