// The broker's side of the SASL mechanism GSSAPI (RFC 4752), which authenticates clients by their
// Kerberos tickets.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/security/kerberos_names.h"
#include "broker/security/sasl_server.h"
#include "protocol/security/gssapi.h"
#include "protocol/security/kerberos_client.h"

namespace quokka {

// The service credential and name mapping with which a listener authenticates clients. It is
// immutable, so any thread may use it.
struct KerberosService {
  std::shared_ptr<const GssCredential> credential;
  KerberosNames names;

  // `login` is the broker's own Kerberos login, whose keytab also proves its identity to clients.
  // An INVALID_CONFIG error names the unusable setting.
  static Result<std::shared_ptr<const KerberosService>> make(
      const KerberosLogin& login, const std::vector<std::string>& name_rules);
};

class KerberosExchange final : public SaslExchange {
 public:
  explicit KerberosExchange(std::shared_ptr<const KerberosService> service)
      : service_(std::move(service)), context_(service_->credential) {}

  Result<Step> next(std::string_view message, WallTime now) override;
  std::string principal() const override { return "User:" + user_; }
  std::string former_principal() const override { return "User:" + former_user_; }
  bool waits() const override { return true; }
  std::string reason() const override { return reason_; }

 private:
  Error refusal(std::string reason);
  Result<Step> offer_layers();
  Result<Step> take_choice(std::string_view message);

  const std::shared_ptr<const KerberosService> service_;
  GssContext context_;
  bool has_offered_ = false;
  std::string user_, former_user_, reason_;
};

}  // namespace quokka
