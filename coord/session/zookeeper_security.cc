#include "coord/session/zookeeper_security.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <fstream>
#include <utility>

#include "protocol/base/owned.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/digest_md5.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr const char* kLoginConfig = "java.security.auth.login.config";
constexpr const char* kServerPrincipal = "zookeeper.server.principal";
// The service name of every ZooKeeper server for DIGEST-MD5, regardless of its host.
constexpr const char* kServiceName = "zookeeper/zk-sasl-md5";

using Given = std::function<std::optional<std::string>(const std::string& key)>;

// Looks up zookeeper.* keys, first in server.properties and then in the differently named system
// properties that ZooKeeper's Java client reads.
class ZookeeperKeys {
 public:
  ZookeeperKeys(const Given& given, const Properties& java) : given_(given), java_(java) {}

  const Properties& java() const { return java_; }
  std::string java_value(const std::string& name, const char* otherwise) const {
    const auto found = java_.find(name);
    return found == java_.end() ? otherwise : found->second;
  }
  std::optional<std::string> find(const std::string& key) const {
    static constexpr std::array<std::pair<std::string_view, const char*>, 9> kJavaNames = {{
        {"zookeeper.ssl.client.enable", "zookeeper.client.secure"},
        {"zookeeper.ssl.keystore.location", "zookeeper.ssl.keyStore.location"},
        {"zookeeper.ssl.keystore.password", "zookeeper.ssl.keyStore.password"},
        {"zookeeper.ssl.truststore.location", "zookeeper.ssl.trustStore.location"},
        {"zookeeper.ssl.truststore.password", "zookeeper.ssl.trustStore.password"},
        {"zookeeper.ssl.protocol", "zookeeper.ssl.protocol"},
        {"zookeeper.ssl.enabled.protocols", "zookeeper.ssl.enabledProtocols"},
        {"zookeeper.ssl.cipher.suites", "zookeeper.ssl.ciphersuites"},
        {"zookeeper.ssl.endpoint.identification.algorithm", "zookeeper.ssl.hostnameVerification"},
    }};
    if (std::optional<std::string> value = given_(key)) return value;
    for (const auto& [name, java_name] : kJavaNames)
      if (const auto found = java_.find(java_name); name == key && found != java_.end())
        return found->second;
    return std::nullopt;
  }
  // False if the key is not set.
  Result<bool> flag(const std::string& key) const {
    const std::string word = find(key).value_or("false");
    if (const std::optional<bool> value = boolean_in(word)) return *value;
    return invalid_config(key + " or its JVM option is '" + word + "': it must be true or false");
  }

 private:
  const Given& given_;
  const Properties& java_;
};

// The versions that zookeeper.ssl.protocol enables if zookeeper.ssl.enabled.protocols is not set.
// Empty stands for the default.
Result<std::vector<std::string>> versions_of_protocol(const std::string& protocol) {
  for (const char* version : {"TLSv1.2", "TLSv1.3"})
    if (boost::iequals(protocol, version)) return std::vector<std::string>{version};
  if (protocol.empty() || boost::iequals(protocol, "TLS") || boost::iequals(protocol, "SSL"))
    return std::vector<std::string>();
  return invalid_config("zookeeper.ssl.protocol=" + protocol +
                        ": it must be TLSv1.2, TLSv1.3 or TLS");
}

// The JVM option that corresponds to this key takes true or false, so those are accepted too.
Result<bool> verifies_host_names(const ZookeeperKeys& keys) {
  const std::string key = "zookeeper.ssl.endpoint.identification.algorithm",
                    word = keys.find(key).value_or("https");
  if (word.empty() || boost::iequals(word, "https")) return !word.empty();
  if (const std::optional<bool> flag = boolean_in(word)) return *flag;
  return invalid_config(key + "=" + word +
                        ": it must be HTTPS, or empty to turn hostname verification off");
}

// The first line of the file that the JVM option names replaces the password.
Status read_password_file(const ZookeeperKeys& keys, const std::string& option,
                          std::string& password) {
  const std::string path = keys.java_value(option, "");
  if (path.empty()) return {};
  std::ifstream file(path);
  std::array<char, 4096> line{};
  if (!file.getline(line.data(), line.size()))
    return invalid_config("KAFKA_OPTS: -D" + option + "=" + path +
                          ": the file cannot be read, or its first line is not a password");
  password = trimmed(line.data());
  return {};
}

Status read_tls(const ZookeeperKeys& keys, ZookeeperSecurity& security) {
  const Result<bool> is_enabled = keys.flag("zookeeper.ssl.client.enable");
  if (!is_enabled) return is_enabled.error();
  if (!*is_enabled) return {};
  if (Status obeyed = check_jvm_options(keys.java(), JvmFeature::zookeeper_tls); !obeyed)
    return obeyed;
  Result<TlsSettings> settings =
      read_tls_settings([&](const std::string& key) { return keys.find("zookeeper." + key); });
  if (!settings) return settings.error();
  for (const Status& read : {read_password_file(keys, "zookeeper.ssl.keyStore.passwordPath",
                                                settings->keystore_password),
                             read_password_file(keys, "zookeeper.ssl.trustStore.passwordPath",
                                                settings->truststore_password)})
    if (!read) return read;
  if (settings->enabled_protocols.empty()) {
    Result<std::vector<std::string>> versions =
        versions_of_protocol(keys.find("zookeeper.ssl.protocol").value_or("TLSv1.2"));
    if (!versions) return versions.error();
    settings->enabled_protocols = *std::move(versions);
  }
  const Result<bool> verifies = verifies_host_names(keys);
  if (!verifies) return verifies.error();
  settings->checks_host_name = *verifies;
  security.certificate_may_name_address =
      boolean_in(keys.java_value("zookeeper.fips-mode", "false")) != true;
  security.tls_settings = *std::move(settings);
  Result<std::shared_ptr<const TlsContext>> context =
      TlsContext::make(security.tls_settings, TlsContext::Side::client);
  if (!context) {
    const std::string& message = context.error().message;
    return invalid_config(
        (message.starts_with("ssl.") ? "zookeeper." : "zookeeper.ssl.client.enable=true: ") +
        message);
  }
  security.tls = std::make_shared<CurrentTls>(*std::move(context));
  return {};
}

// Reads a Kerberos login to ZooKeeper, whose servers have the principals
// <zookeeper.sasl.client.username>/<host>.
Result<ZookeeperSecurity::Login> kerberos_login(const ZookeeperKeys& keys, const JaasEntry& entry,
                                                const std::string& where) {
  Result<GssCredential::Source> identity = parse_kerberos_identity(entry, where);
  if (!identity) return identity.error();
  std::string service = keys.java_value(kServerPrincipal, "");
  if (service.empty())
    service = keys.java_value("zookeeper.sasl.client.username", "zookeeper");
  else if (!service.contains('/'))
    return invalid_config(std::string("KAFKA_OPTS: -D") + kServerPrincipal + "=" + service +
                          " must have the form <service>/<host> or <service>/<host>@<REALM>");
  ZookeeperSecurity::Login login;
  login.user = identity->principal.empty() ? "the user of the ticket cache" : identity->principal;
  login.kerberos = std::make_shared<const KerberosLogin>(
      KerberosLogin{*std::move(identity), std::move(service)});
  login.server_realm = keys.java_value("zookeeper.server.realm", "");
  login.canonicalizes_host =
      boolean_in(keys.java_value("zookeeper.sasl.client.canonicalize.hostname", "true")) != false;
  return login;
}

// Chooses the JAAS login module for ZooKeeper as the Java client does: Kerberos if the section has
// it, and otherwise the first module with a user name. `entries` must not be empty.
const JaasEntry& entry_for_zookeeper(const std::vector<JaasEntry>& entries) {
  auto found = std::ranges::find_if(
      entries, [](const JaasEntry& each) { return each.module.ends_with("Krb5LoginModule"); });
  if (found == entries.end())
    found = std::ranges::find_if(
        entries, [](const JaasEntry& each) { return each.option("username").has_value(); });
  return found == entries.end() ? entries.front() : *found;
}

// Blocks on the KDC.
Result<std::unique_ptr<SaslClient>> begin_kerberos(const ZookeeperSecurity::Login& login,
                                                   const std::string& host) {
  KerberosLogin kerberos = *login.kerberos;
  if (!login.server_realm.empty() && !kerberos.service.contains('@')) {
    if (!kerberos.service.contains('/')) kerberos.service += "/" + host;
    kerberos.service += "@" + login.server_realm;
  }
  return KerberosClient::begin(kerberos, host);
}

// Blocks on DNS. Empty if the address has no name.
std::string canonical_name_of(const std::string& address) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &hints, &found) != 0) return {};
  const Owned<addrinfo, ::freeaddrinfo> parsed(found);
  std::array<char, NI_MAXHOST> name{};
  if (::getnameinfo(found->ai_addr, found->ai_addrlen, name.data(), name.size(), nullptr, 0,
                    NI_NAMEREQD) != 0)
    return {};
  // A slash or an @ would turn the name into another principal.
  const std::string text = boost::to_lower_copy(std::string(name.data()));
  return text.find_first_of("/@") == std::string::npos ? text : "";
}

// ZooKeeper's Java client builds the principal from the canonical name of the connected address, so
// the servers behind one name usually have principals of their own. The name in zookeeper.connect
// takes precedence if it stands for a single address.
Result<std::unique_ptr<SaslClient>> begin_kerberos_with(
    const ZookeeperSecurity::Login& login, const ZookeeperTunnel::ConnectedServer& server) {
  const auto by_canonical_name = [&]() -> std::unique_ptr<SaslClient> {
    const std::string name = login.canonicalizes_host ? canonical_name_of(server.address) : "";
    if (name.empty() || name == server.host) return nullptr;
    Result<std::unique_ptr<SaslClient>> begun = begin_kerberos(login, name);
    return begun ? *std::move(begun) : nullptr;
  };
  if (server.has_other_addresses)
    if (std::unique_ptr<SaslClient> begun = by_canonical_name()) return begun;
  Result<std::unique_ptr<SaslClient>> as_written = begin_kerberos(login, server.host);
  if (!as_written && !server.has_other_addresses)
    if (std::unique_ptr<SaslClient> begun = by_canonical_name()) return begun;
  return as_written;
}

Status read_login(const ZookeeperKeys& keys, ZookeeperSecurity& security) {
  const std::string path = keys.java_value(kLoginConfig, "~/.java.login.config");
  const std::string where = "The JAAS file " + path;
  const std::string section = keys.java_value("zookeeper.sasl.clientconfig", "Client");
  const Result<std::vector<JaasEntry>> entries = jaas_section(keys.java(), section);
  if (!entries) return entries.error();
  if (entries->empty()) return {};
  const JaasEntry& entry = entry_for_zookeeper(*entries);
  if (boolean_in(keys.java_value("zookeeper.sasl.client", "true")) != true)
    return invalid_config(
        where + " has a section " + section +
        " for the login to ZooKeeper, but -Dzookeeper.sasl.client=false forbids it; remove one");
  if (entry.module.ends_with("Krb5LoginModule")) {
    Result<ZookeeperSecurity::Login> login =
        kerberos_login(keys, entry, "section " + section + " of " + path);
    if (!login) return login.error();
    security.login = *std::move(login);
    return {};
  }
  const std::optional<std::string> user = entry.option("username"),
                                   password = entry.option("password");
  if (!user || !password)
    return invalid_config(
        where + ": section " + section + " has no username and password for " + entry.module +
        "; the login to ZooKeeper is by org.apache.zookeeper.server.auth.DigestLoginModule or "
        "com.sun.security.auth.module.Krb5LoginModule");
  security.login = ZookeeperSecurity::Login{*user, *password};
  return {};
}

}  // namespace

Result<ZookeeperSecurity> security_of_zookeeper(const Given& given,
                                                const Properties& java_properties) {
  const ZookeeperKeys keys(given, java_properties);
  ZookeeperSecurity security;
  if (const Status read = read_tls(keys, security); !read) return read.error();
  if (const Status read = read_login(keys, security); !read) return read.error();
  const Result<bool> set_acl = keys.flag("zookeeper.set.acl");
  if (!set_acl) return set_acl.error();
  security.set_acl = *set_acl;
  if (security.set_acl && !security.has_user())
    return invalid_config(std::string("zookeeper.set.acl=true needs a user to whom the znodes "
                                      "belong: a login by KAFKA_OPTS=-D") +
                          kLoginConfig +
                          "=<JAAS file with a section Client>, or a certificate by "
                          "zookeeper.ssl.client.enable=true and zookeeper.ssl.keystore.location");
  return security;
}

ZookeeperTunnel::Settings tunnel_settings(const ZookeeperSecurity& security,
                                          const ConnectString& connect, Loop& loop, Pool* tickets) {
  using OnLogin = ZookeeperTunnel::OnLogin;
  using Server = ZookeeperTunnel::ConnectedServer;
  ZookeeperTunnel::Settings settings;
  settings.certificate_may_name_address = security.certificate_may_name_address;
  settings.servers = connect.servers;
  if (!security.login) return settings;
  settings.user = security.login->user;
  if (security.login->kerberos) {
    settings.make_login = [login = *security.login, &loop, tickets](const Server& server,
                                                                    OnLogin done) {
      tickets->run([login, &loop, server, done = std::move(done)]() mutable {
        loop.post([begun = begin_kerberos_with(login, server), done = std::move(done)]() mutable {
          done(std::move(begun));
        });
      });
    };
  } else {
    settings.make_login = [login = *security.login](const Server&, OnLogin done) {
      done(std::unique_ptr<SaslClient>(
          std::make_unique<DigestMd5Client>(login.user, login.password, kServiceName)));
    };
  }
  return settings;
}

}  // namespace quokka
