// The security configs of the ZooKeeper connection: zookeeper.ssl.*, zookeeper.set.acl, and the
// SASL credentials. As for Java programs, those come from the Client section of the JAAS file in
// KAFKA_OPTS=-Djava.security.auth.login.config=<JAAS file>.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coord/session/connect_string.h"
#include "coord/session/zookeeper_tunnel.h"
#include "protocol/base/loop.h"
#include "protocol/base/properties.h"
#include "protocol/security/current_tls.h"
#include "protocol/security/kerberos_client.h"

namespace quokka {

struct ZookeeperSecurity {
  struct Login {
    std::string user;      // for Kerberos the principal, which is used only in messages
    std::string password;  // for DIGEST-MD5
    std::shared_ptr<const KerberosLogin> kerberos = nullptr;  // set for Kerberos
    std::string server_realm = {};   // -Dzookeeper.server.realm; empty if krb5.conf decides
    bool canonicalizes_host = true;  // -Dzookeeper.sasl.client.canonicalize.hostname
  };

  TlsSettings tls_settings;
  std::shared_ptr<CurrentTls> tls;           // nullptr: plain TCP
  bool certificate_may_name_address = true;  // false with -Dzookeeper.fips-mode=true
  std::optional<Login> login;
  bool set_acl = false;  // create znodes with an ACL that lets only this user change them

  bool is_plain() const { return tls == nullptr && !login; }
  // Returns true if the connection is authenticated, by SASL or by a client certificate.
  bool has_user() const {
    return login || (tls != nullptr && !tls_settings.keystore_location.empty());
  }
};

// `given` returns the value of a key if it is set. `java_properties` are the -D options in
// KAFKA_OPTS. INVALID_CONFIG names the key or option, and never shows a password.
Result<ZookeeperSecurity> security_of_zookeeper(
    const std::function<std::optional<std::string>(const std::string& key)>& given,
    const Properties& java_properties);

// Returns the settings for a tunnel that runs on `loop`. `tickets` runs the blocking calls to the
// Kerberos KDC, and may be nullptr if Kerberos is not used. Both must outlive the tunnel.
ZookeeperTunnel::Settings tunnel_settings(const ZookeeperSecurity& security,
                                          const ConnectString& connect, Loop& loop, Pool* tickets);

}  // namespace quokka
