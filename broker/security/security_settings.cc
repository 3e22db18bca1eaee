#include "broker/security/security_settings.h"

#include <set>
#include <utility>

#include "broker/config/control_plane.h"
#include "broker/security/kerberos_exchange.h"

namespace quokka {
namespace {

constexpr const char* kPeersOwner = "connections to other brokers";
constexpr const char* kAdminOwner = "quokka.admin.tls=true";

Status read_plain_users(const MechanismConfig& mechanism, SaslSettings& settings) {
  if (!mechanism.jaas)
    return invalid_config(mechanism.jaas_key +
                          " is missing, which SASL/PLAIN needs: "
                          "org.apache.kafka.common.security.plain.PlainLoginModule required "
                          "user_alice=\"password\";");
  constexpr std::string_view kUser = "user_";
  for (const auto& [option, password] : mechanism.jaas->options)
    if (option.starts_with(kUser)) settings.plain_users[option.substr(kUser.size())] = password;
  return {};
}

// Tokens are always validated against a JWKS. Kafka's default handler accepts unsigned ones
// instead.
Status read_token_settings(const MechanismConfig& mechanism, const JwtConfig& jwt,
                           SaslSettings& settings) {
  if (jwt.jwks_url.empty())
    return invalid_config(
        "sasl.oauthbearer.jwks.endpoint.url is missing, which OAUTHBEARER needs: the keys of the "
        "identity provider, as an https:// or file:// address");
  TokenKeys::Source source{jwt.jwks_url, nullptr, jwt.jwks_refresh_interval};
  if (!jwt.jwks_url.starts_with("file:")) {
    auto context = TlsContext::make(jwt.jwks_tls, TlsContext::Side::client);
    if (!context) return invalid_config(mechanism.jaas_key + ": " + context.error().message);
    source.tls = *std::move(context);
  }
  Result<std::shared_ptr<TokenKeys>> token_keys = TokenKeys::open(std::move(source));
  if (!token_keys) return token_keys.error();
  settings.token_keys = *std::move(token_keys);
  settings.token_rules.subject_claim = jwt.subject_claim;
  settings.token_rules.scope_claim = jwt.scope_claim;
  settings.token_rules.issuer = jwt.issuer;
  settings.token_rules.audiences = jwt.audiences;
  settings.token_rules.clock_skew = jwt.clock_skew;
  return {};
}

// Loads the broker's service credential, and the rules that map clients to short names.
Status read_kerberos_settings(const MechanismConfig& mechanism, const SaslConfig& sasl,
                              SaslSettings& settings) {
  const std::string& key = mechanism.jaas_key;
  if (!mechanism.jaas)
    return invalid_config(key +
                          " is missing, which SASL/GSSAPI needs: "
                          "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true "
                          "storeKey=true keyTab=\"<file>\" principal=\"kafka/<host>@<REALM>\";");
  const auto login = parse_kerberos_login(*mechanism.jaas, sasl.kerberos_service_name);
  if (!login) return invalid_config(key + ": " + login.error().message);
  auto service = KerberosService::make(*login, sasl.kerberos_name_rules);
  if (!service) return invalid_config(key + ": " + service.error().message);
  settings.kerberos = *std::move(service);
  return {};
}

Status read_mechanism(const MechanismConfig& mechanism, const SaslConfig& sasl,
                      SaslSettings& settings) {
  if (mechanism.name == "PLAIN") return read_plain_users(mechanism, settings);
  if (mechanism.name == kOauthBearer) return read_token_settings(mechanism, sasl.jwt, settings);
  if (mechanism.name == kGssapi) return read_kerberos_settings(mechanism, sasl, settings);
  return {};
}

Result<std::shared_ptr<SaslServer>> sasl_of(const SaslConfig& sasl,
                                            const Credentials& credentials) {
  SaslSettings settings;
  for (const MechanismConfig& mechanism : sasl.mechanisms) {
    if (const Status read = read_mechanism(mechanism, sasl, settings); !read) return read.error();
    settings.mechanisms.push_back(mechanism.name);
    settings.sessions_max[mechanism.name] = mechanism.session_max;
  }
  settings.receive_bytes_max = sasl.receive_bytes_max;
  settings.failure_delay = sasl.failure_delay;
  return std::make_shared<SaslServer>(std::move(settings), credentials);
}

// Prepares this broker's authentication to the other brokers.
Status read_peer_login(const PeerSaslConfig& sasl, PeerSecurity& security) {
  const MechanismConfig& mechanism = sasl.mechanism;
  const std::string jaas = mechanism.jaas ? text_of(*mechanism.jaas) : "";
  LoginSource source;
  if (mechanism.name == kOauthBearer) {
    auto tokens = TokenLogin::open({sasl.token_url, jaas, sasl.encodes_token_request_header});
    if (!tokens)
      return invalid_config("sasl.mechanism.inter.broker.protocol=" + mechanism.name + ": " +
                            tokens.error().message);
    security.tokens = *std::move(tokens);
    source = [renewed = security.tokens] { return renewed->login(); };
  } else {
    if (!mechanism.jaas)
      return invalid_config(mechanism.jaas_key +
                            " is missing: it holds the credentials with which this broker "
                            "authenticates to the others");
    Result<SaslLogin> login = parse_sasl_login(mechanism.name, jaas, sasl.kerberos_service_name);
    if (!login) return invalid_config(mechanism.jaas_key + ": " + login.error().message);
    source = [fixed = std::make_shared<const SaslLogin>(*std::move(login))] { return fixed; };
  }
  security.login = std::make_shared<Current<LoginSource>>(
      std::make_shared<const LoginSource>(std::move(source)));
  return {};
}

// `owner` is the prefix of the error message.
Result<std::shared_ptr<CurrentTls>> tls_of(const std::string& owner, const TlsSettings& settings,
                                           TlsContext::Side side) {
  Result<std::shared_ptr<const TlsContext>> context = TlsContext::make(settings, side);
  if (!context) return invalid_config(owner + ": " + context.error().message);
  return std::make_shared<CurrentTls>(*std::move(context));
}

// Collects errors, and drops those whose cause has been reported for another owner.
class SecurityProblems {
 public:
  // `prefix` names the owner in the message.
  template <class Outcome>
  void note(const Outcome& outcome, const std::string& prefix = "") {
    if (!outcome && causes_.insert(outcome.error().message).second)
      errors_.push_back({outcome.error().code, prefix + outcome.error().message});
  }

  void check_tls(const std::string& owner, const TlsSettings& settings, TlsContext::Side side) {
    const auto context = TlsContext::make(settings, side);
    note(context, owner + ": ");
    if (context) return;
    // The first error hides the later ones, so the other stores are opened on their own.
    TlsSettings keys = settings, trust = settings;
    keys.enabled_protocols = keys.cipher_suites = trust.enabled_protocols =
        trust.cipher_suites = {};
    keys.truststore_location = keys.truststore_certificates = "";
    trust.keystore_location = trust.keystore_key = "";
    note(TlsContext::make(keys, side), owner + ": ");
    if (!trust.truststore_location.empty() || !trust.truststore_certificates.empty())
      note(TlsContext::make(trust, TlsContext::Side::client), owner + ": ");
  }

  void check_listener(const ConfigSources& sources, const ListenerEndpoint& listener) {
    const Result<ListenerSecurityConfig> config = listener_security_config(sources, listener);
    if (!config) return note(config);
    if (config->tls) {
      check_tls("listener " + listener.listener, *config->tls, TlsContext::Side::server);
      note(PrincipalMapping::parse(config->principal_mapping_rules));
    }
    if (!config->sasl) return;
    SaslSettings discarded;
    for (const MechanismConfig& mechanism : config->sasl->mechanisms)
      note(read_mechanism(mechanism, *config->sasl, discarded));
  }

  void check_peers(const ConfigSources& sources, const Listeners& listeners) {
    const Result<PeerSecurityConfig> config = peer_security_config(sources, listeners);
    if (!config) return note(config);
    if (config->tls) check_tls(kPeersOwner, *config->tls, TlsContext::Side::client);
    PeerSecurity discarded;
    if (config->sasl) note(read_peer_login(*config->sasl, discarded));
  }

  std::vector<Error> take() { return std::move(errors_); }

 private:
  std::set<std::string> causes_;
  std::vector<Error> errors_;
};

}  // namespace

Result<ListenerSecurity> security_of(const ConfigSources& sources, const ListenerEndpoint& listener,
                                     const Credentials& credentials) {
  Result<ListenerSecurityConfig> config = listener_security_config(sources, listener);
  if (!config) return config.error();
  ListenerSecurity security;
  security.listener = listener;
  security.config = *std::move(config);
  if (security.config.tls) {
    auto tls =
        tls_of("listener " + listener.listener, *security.config.tls, TlsContext::Side::server);
    if (!tls) return tls.error();
    security.tls = *std::move(tls);
    auto names = PrincipalMapping::parse(security.config.principal_mapping_rules);
    if (!names) return names.error();
    // With SASL the principal is the authenticated user, whatever certificate the client presents.
    if (!security.config.sasl)
      security.names = std::make_shared<const PrincipalMapping>(*std::move(names));
  }
  if (security.config.sasl) {
    Result<std::shared_ptr<SaslServer>> sasl = sasl_of(*security.config.sasl, credentials);
    if (!sasl) return sasl.error();
    security.token_keys = (*sasl)->settings()->token_keys;
    security.sasl = *std::move(sasl);
  }
  return security;
}

Result<PeerSecurity> security_of_peers(const ConfigSources& sources, const Listeners& listeners) {
  Result<PeerSecurityConfig> config = peer_security_config(sources, listeners);
  if (!config) return config.error();
  PeerSecurity security;
  security.config = *std::move(config);
  if (security.config.tls) {
    auto tls = tls_of(kPeersOwner, *security.config.tls, TlsContext::Side::client);
    if (!tls) return tls.error();
    security.tls = *std::move(tls);
  }
  if (security.config.sasl)
    if (const Status read = read_peer_login(*security.config.sasl, security); !read)
      return read.error();
  return security;
}

std::string login_of_brokers(const ConfigSources& sources, const Listeners& listeners) {
  if (listeners.inter_broker_protocol == SecurityProtocol::PLAINTEXT) return "User:ANONYMOUS";
  const Result<PeerSecurityConfig> config = peer_security_config(sources, listeners);
  if (!config || !config->sasl || !config->sasl->mechanism.jaas) return "";
  const std::optional<std::string> user = config->sasl->mechanism.jaas->option("username");
  return user ? "User:" + *user : "";
}

Result<AdminSecurity> security_of_admin(const ConfigSources& sources) {
  Result<TlsSettings> settings = broker_wide_tls_settings(sources);
  if (!settings) return settings.error();
  auto tls = tls_of(kAdminOwner, *settings, TlsContext::Side::server);
  if (!tls) return tls.error();
  return AdminSecurity{*std::move(settings), *std::move(tls)};
}

Authorizer::Settings authorizer_settings(const BrokerConfig& config) {
  return {config.has_authorizer, config.super_users, config.allow_everyone_if_no_acl_found};
}

std::vector<Error> security_problems(const ConfigSources& sources, const BrokerConfig& config) {
  SecurityProblems problems;
  for (const ListenerEndpoint& each : config.listeners.bound)
    problems.check_listener(sources, each);
  problems.check_peers(sources, config.listeners);
  if (const std::optional<Listeners> control_plane = control_plane_of(config.listeners))
    problems.check_peers(sources, *control_plane);
  if (config.quokka_admin_tls) {
    const Result<TlsSettings> settings = broker_wide_tls_settings(sources);
    problems.note(settings);
    if (settings) problems.check_tls(kAdminOwner, *settings, TlsContext::Side::server);
  }
  return problems.take();
}

}  // namespace quokka
