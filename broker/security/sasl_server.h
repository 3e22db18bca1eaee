// The server side of SASL for one listener: the mechanisms that it offers, and the message
// exchanges that authenticate clients.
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
#include "protocol/base/current.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/security/bearer_client.h"

namespace quokka {

struct KerberosService;

// One authentication exchange. Its connection owns it, and one thread at a time uses it.
class SaslExchange {
 public:
  struct Step {
    // Nullopt if a client that sends bare messages expects no reply.
    std::optional<std::string> answer;
    bool is_complete = false;
  };

  virtual ~SaslExchange() = default;
  // Fails with SASL_AUTHENTICATION_FAILED if the client cannot prove its identity. The error
  // message is sent to the client, and does not reveal which users exist.
  virtual Result<Step> next(std::string_view message, WallTime now) = 0;
  // Returns a principal such as "User:alice", once the exchange is complete.
  virtual std::string principal() const = 0;
  // See Peer::former_principal. It may equal principal().
  virtual std::string former_principal() const { return principal(); }
  virtual bool has_delegation_token() const { return false; }
  // Returns true if next() may block on files, and so must not be called on an event loop.
  virtual bool waits() const { return false; }
  // Returns the cause of a failure, for the log only. It is empty if the client's error message
  // already has the cause.
  virtual std::string reason() const { return {}; }
  // Returns when the client's credential expires, which ends the session.
  virtual std::optional<WallTime> expires() const { return std::nullopt; }
};

struct SaslSettings {
  std::vector<std::string> mechanisms;  // the sasl.enabled.mechanisms that are fully configured
  std::map<std::string, std::string, std::less<>> plain_users;  // PLAIN passwords by user
  std::shared_ptr<TokenKeys> token_keys;                        // for OAUTHBEARER
  TokenRules token_rules;                                       // for OAUTHBEARER
  std::shared_ptr<const KerberosService> kerberos;              // for GSSAPI
  // connections.max.reauth.ms by mechanism. 0 means unlimited.
  std::map<std::string, Duration, std::less<>> sessions_max;
  int32_t receive_bytes_max = 524288;              // sasl.server.max.receive.size
  Duration failure_delay = Duration::millis(100);  // connection.failed.authentication.delay.ms
};

// Thread-safe. Each authentication or re-authentication uses the settings that are current when it
// begins.
class SaslServer final : public Authenticator, public std::enable_shared_from_this<SaslServer> {
 public:
  SaslServer(SaslSettings settings, const Credentials& credentials)
      : settings_(std::make_shared<const SaslSettings>(std::move(settings))),
        credentials_(credentials) {}

  std::shared_ptr<const SaslSettings> settings() const { return settings_.get(); }
  void change(std::shared_ptr<const SaslSettings> settings) { settings_.set(std::move(settings)); }
  std::unique_ptr<Authentication> begin() override;
  // Returns nullptr if the mechanism is not offered.
  std::unique_ptr<SaslExchange> begin_exchange(std::string_view mechanism) const;

 private:
  Current<SaslSettings> settings_;
  const Credentials& credentials_;
};

}  // namespace quokka
