// Holds the TLS and SASL state of this broker's listeners, inter-broker connections and HTTP port,
// and applies dynamic config changes to it. New connections and authentications use the new
// certificates, users and mapping rules, and open connections are not affected.
//
// The broker owns it. Only one thread at a time may use it, unless a method says otherwise. Methods
// block on files and on fetching the JWKS of identity providers.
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
  // security_problems() must have found none in the configs.
  CurrentSecurity(const ConfigSources& sources, Listeners listeners);

  // May be called on any thread. The pointers stay the same, and only the objects behind them
  // change.
  const PeerSecurity& peers() const { return peers_; }
  // May be called on any thread.
  CertificateRenewal& certificates() { return certificates_; }

  // Builds the security of a new set of listeners. Listeners that are already open keep theirs.
  Result<SecurityByListener> of(const Listeners& listeners, const ConfigSources& sources,
                                const Credentials& credentials) const;
  // Records that these listeners are open now.
  void open(SecurityByListener listeners, WallTime now);
  // Called once, if the HTTP port serves HTTPS.
  Result<AdminSecurity> open_admin(const ConfigSources& sources);

  // Checks whether follow() would accept these configs. A keystore that has changed under the same
  // file name is reloaded at once, and is an error if it is unusable.
  Status try_out(const ConfigSources& wanted, WallTime now);
  // Applies the configs as a whole. If they are unusable, it changes nothing and logs the reason.
  void follow(const ConfigSources& wanted, WallTime now);

 private:
  // The parts that a config change replaces.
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

  // The listeners at start-up. The inter-broker listener and its protocol never change.
  const Listeners first_;
  PeerSecurity peers_;
  SecurityByListener listeners_;
  std::optional<AdminSecurity> admin_;
  CertificateRenewal certificates_;
};

}  // namespace quokka
