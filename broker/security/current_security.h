// The security of this broker's listeners, of its connections to other brokers and of its HTTP
// port. It follows the settings while the broker runs: whoever connects or logs in from then on
// meets the new certificates, users and rules, and connections that are open stay as they are.
//
// The broker owns it. One thread at a time, unless a method says otherwise. Methods wait for files,
// and for the keys of identity providers.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/security/certificate_renewal.h"
#include "broker/security/security_settings.h"

namespace quokka {

using SecurityByListener = std::map<std::string, ListenerSecurity>;

class CurrentSecurity {
 public:
  // The settings are those that check_security() has accepted.
  CurrentSecurity(const ConfigSources& sources, Listeners listeners);

  // Any thread. Its pointers stay the same, only what they lead to changes.
  const PeerSecurity& peers() const { return peers_; }
  // Any thread.
  CertificateRenewal& certificates() { return certificates_; }

  // For a new set of listeners: those that are open keep what they have.
  Result<SecurityByListener> of(const Listeners& listeners, const ConfigSources& sources,
                                const Credentials& credentials) const;
  // Tells that these listeners are open now.
  void open(SecurityByListener listeners, WallTime now);
  // Once, if the HTTP port serves HTTPS.
  Result<AdminSecurity> open_admin(const ConfigSources& sources);

  // Whether follow() would take these settings. Key stores that changed under the same name are
  // used at once, and are an error if they cannot be.
  Status try_out(const ConfigSources& wanted, WallTime now);
  // Takes the settings as a whole. If they cannot be used, all stays as it is, and the log says
  // why.
  void follow(const ConfigSources& wanted, WallTime now);

 private:
  // What changes.
  struct Next {
    SecurityByListener listeners;
    std::optional<PeerSecurity> peers;
    std::optional<AdminSecurity> admin;
  };
  Result<Next> next_of(const ConfigSources& sources) const;
  Status check_brokers_connect(const Next& next) const;
  void use(const std::string& owner, TlsContext::Side side, const TlsSettings& settings,
           const CurrentTls& next, std::shared_ptr<CurrentTls> current);
  void use(PeerSecurity next, WallTime now);
  void use(ListenerSecurity& open, ListenerSecurity next, WallTime now);

  const Listeners first_;  // no change concerns which of them brokers use, and its protocol
  PeerSecurity peers_;
  SecurityByListener listeners_;
  std::optional<AdminSecurity> admin_;
  CertificateRenewal certificates_;
};

}  // namespace quokka
