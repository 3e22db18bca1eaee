// How a process connects to ZooKeeper: the keys zookeeper.ssl.* and zookeeper.set.acl, and the
// login that Java's programs are given by KAFKA_OPTS=-Djava.security.auth.login.config=<JAAS file>,
// in its section Client.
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
    std::string user;      // with Kerberos the principal, for messages only
    std::string password;  // of DIGEST-MD5
    std::shared_ptr<const KerberosLogin> kerberos = nullptr;  // if it is with a ticket
  };

  TlsSettings tls_settings;
  std::shared_ptr<CurrentTls> tls;  // nullptr: plain TCP
  std::optional<Login> login;
  bool set_acl = false;  // znodes are created so that only this user may change them

  bool is_plain() const { return tls == nullptr && !login; }
  // Whether ZooKeeper knows who connects, by the login or by a certificate.
  bool has_user() const {
    return login || (tls != nullptr && !tls_settings.keystore_location.empty());
  }
};

// `given` tells the value of a key if it is set. `java_properties` are the -D options in
// KAFKA_OPTS. INVALID_CONFIG names the key or option, and never a password.
Result<ZookeeperSecurity> security_of_zookeeper(
    const std::function<std::optional<std::string>(const std::string& key)>& given,
    const Properties& java_properties);

// The login and the servers, for a tunnel that runs on `loop`. `tickets` waits for Kerberos' KDC,
// and may be nullptr without a login of Kerberos; both outlive the tunnel.
ZookeeperTunnel::Settings tunnel_settings(const ZookeeperSecurity& security,
                                          const ConnectString& connect, Loop& loop, Pool* tickets);

}  // namespace quokka
