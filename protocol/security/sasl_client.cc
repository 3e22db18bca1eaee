#include "protocol/security/sasl_client.h"

#include <strings.h>

#include "protocol/security/bearer_client.h"
#include "protocol/security/jaas.h"
#include "protocol/security/kerberos_client.h"
#include "protocol/security/scram.h"

namespace quokka {
namespace {

class PlainClient final : public SaslClient {
 public:
  explicit PlainClient(const SaslLogin& login)
      : message_(std::string(1, '\0') + login.user + std::string(1, '\0') + login.password) {}
  std::string begin() override { return message_; }
  Result<std::string> next(std::string_view) override {
    is_complete_ = true;
    return std::string();
  }
  bool is_complete() const override { return is_complete_; }

 private:
  const std::string message_;
  bool is_complete_ = false;
};

class ScramLogin final : public SaslClient {
 public:
  ScramLogin(Digest digest, const SaslLogin& login)
      : scram_(digest, login.user, login.password, login.has_delegation_token) {}
  std::string begin() override { return scram_.begin(); }
  Result<std::string> next(std::string_view challenge) override {
    if (!has_proved_) {
      has_proved_ = true;
      return scram_.prove(challenge);
    }
    if (const Status verified = scram_.verify(challenge); !verified) return verified.error();
    is_complete_ = true;
    return std::string();
  }
  bool is_complete() const override { return is_complete_; }

 private:
  ScramClient scram_;
  bool has_proved_ = false, is_complete_ = false;
};

}  // namespace

Result<SaslLogin> parse_sasl_login(std::string_view mechanism, std::string_view jaas,
                                   const std::string& kerberos_service) {
  if (mechanism != "PLAIN" && mechanism != kGssapi && !scram_digest(mechanism))
    return invalid_config(
        "the SASL mechanism " + std::string(mechanism) +
        " is not supported here; PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI are");
  const Result<JaasEntry> entry = parse_jaas(jaas);
  if (!entry) return entry.error();
  if (mechanism == kGssapi) {
    Result<KerberosLogin> kerberos = parse_kerberos_login(*entry, kerberos_service);
    if (!kerberos) return kerberos.error();
    return SaslLogin{std::string(mechanism),
                     "",
                     "",
                     false,
                     "",
                     std::make_shared<const KerberosLogin>(*std::move(kerberos))};
  }
  const std::optional<std::string> user = entry->option("username"),
                                   password = entry->option("password");
  if (!user || !password)
    return invalid_config("sasl.jaas.config for " + std::string(mechanism) +
                          " needs the options username and password");
  const bool has_delegation_token =
      strcasecmp(entry->option("tokenauth").value_or("").c_str(), "true") == 0;
  return SaslLogin{std::string(mechanism), *user, *password, has_delegation_token, "", nullptr};
}

std::unique_ptr<SaslClient> make_sasl_client(const SaslLogin& login) {
  if (const std::optional<Digest> digest = scram_digest(login.mechanism))
    return std::make_unique<ScramLogin>(*digest, login);
  if (login.mechanism == kOauthBearer) return make_bearer_client(login.password, login.extensions);
  return std::make_unique<PlainClient>(login);
}

Result<std::unique_ptr<SaslClient>> begin_login(const SaslLogin& login, const std::string& host) {
  if (login.kerberos) return KerberosClient::begin(*login.kerberos, host);
  return make_sasl_client(login);
}

}  // namespace quokka
