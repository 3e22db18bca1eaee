#include "broker/config/listener_security_config.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <utility>

#include "broker/config/broker_keys.h"
#include "broker/config/listener_keys.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr std::string_view kMechanismNames[] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512",
                                                "OAUTHBEARER", "GSSAPI"};
constexpr const char* kServerHandlerKey = "sasl.server.callback.handler.class";

template <class Config>
Result<Config> unless_failed(const ListenerKeys& keys, Config config) {
  if (!keys.status()) return keys.status().error();
  return config;
}

void note_failure(ListenerKeys& keys, const Status& status) {
  if (!status) keys.fail(status.error());
}

// Checks the keys that select a Java class or provider, of those whose names begin with `family`.
void check_built_in(ListenerKeys& keys, std::string_view family, std::string_view mechanism = {}) {
  for (const ConfigKey& key : broker_keys()) {
    const std::string_view name = key.name;
    if (key.effect.kind != KeyEffect::Kind::built_in_only) continue;
    if (!name.starts_with(family) && name != "security.providers") continue;
    const std::string value = keys.text(key.name, mechanism);
    const auto is_named = [&](std::string_view each) {
      return key.type == ConfigType::class_name ? each == value : boost::iequals(each, value);
    };
    if (value.empty() || std::ranges::any_of(key.effect.built_in, is_named)) continue;
    const std::string choices = joined(key.effect.built_in, ", ");
    const bool needs_java = !name.ends_with(".type") && name != "ssl.protocol";
    keys.fail(invalid_config(
        keys.given_name(key.name, mechanism) + "=" + value + " is not supported" +
        (needs_java ? ", because Java classes and providers cannot be loaded" : "") +
        ". Remove the key" + (choices.empty() ? "" : ", or use one of these: " + choices)));
  }
}

TlsSettings parse_tls(ListenerKeys& keys) {
  check_built_in(keys, "ssl.");
  Result<TlsSettings> settings =
      read_tls_settings([&keys](const std::string& key) { return keys.find(key); });
  if (settings) return *std::move(settings);
  keys.fail(settings.error());
  return {};
}

TlsSettings::ClientAuth parse_client_auth(ListenerKeys& keys, SecurityProtocol protocol) {
  // On a SASL listener only the listener's own key applies (KIP-684).
  const std::string word = uses_sasl(protocol)
                               ? keys.find_prefixed("ssl.client.auth").value_or("none")
                               : keys.text("ssl.client.auth");
  if (word == "none") return TlsSettings::ClientAuth::none;
  return word == "requested" ? TlsSettings::ClientAuth::requested
                             : TlsSettings::ClientAuth::required;
}

// Without a truststore, every public CA may issue client certificates. Kafka does not fall back to
// that if the configs show that a truststore was meant.
void check_truststore_is_named(ListenerKeys& keys, const TlsSettings& tls) {
  if (tls.client_auth == TlsSettings::ClientAuth::none) return;
  if (!tls.truststore_location.empty() || !tls.truststore_certificates.empty()) return;
  for (const std::string key :
       {"ssl.truststore.location", "ssl.truststore.certificates", "ssl.truststore.password"})
    if (keys.find(key))
      keys.fail(invalid_config(
          keys.given_name(key) +
          (key.ends_with("password") ? " is set without a truststore" : " is empty") +
          ", and clients are asked for certificates. Set ssl.truststore.location, or remove the "
          "key to accept client "
          "certificates from all of the system's CAs"));
}

std::optional<JaasEntry> parse_jaas_of(ListenerKeys& keys, const std::string& mechanism) {
  const std::string key = keys.name_of("sasl.jaas.config", mechanism);
  const std::string text = keys.find_prefixed("sasl.jaas.config", mechanism).value_or("");
  if (text.empty()) return std::nullopt;
  Result<JaasEntry> entry = parse_jaas(text);
  if (!entry) {
    keys.fail(invalid_config(key + ": " + entry.error().message));
    return std::nullopt;
  }
  if (!entry->built_in_module())
    keys.fail(invalid_config(key + " or the JAAS file names the login module " + entry->module +
                             ", but Java classes cannot be loaded. Use Kafka's PlainLoginModule, "
                             "ScramLoginModule or OAuthBearerLoginModule, or Krb5LoginModule, "
                             "with the full class name"));
  note_failure(keys, check_login_module_allowed(*jvm_properties(), entry->module));
  return *std::move(entry);
}

// `key` is the config that names the mechanism.
MechanismConfig parse_mechanism(ListenerKeys& keys, const std::string& key,
                                const std::string& name) {
  if (std::ranges::find(kMechanismNames, name) == std::end(kMechanismNames))
    keys.fail(invalid_config(key + ": " + name +
                             " is not served; PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and "
                             "GSSAPI are"));
  check_built_in(keys, "sasl.", name);
  return {name, parse_jaas_of(keys, name), keys.name_of("sasl.jaas.config", name),
          Duration::millis(keys.integer("connections.max.reauth.ms", name))};
}

// Kafka rejects every client if the callback handler or login module belongs to another mechanism.
void check_classes_fit(ListenerKeys& keys, const MechanismConfig& mechanism) {
  const std::string handler = keys.find_prefixed(kServerHandlerKey, mechanism.name).value_or("");
  const bool fits =
      handler.empty() ||
      (mechanism.name == "PLAIN" && handler.ends_with("PlainServerCallbackHandler")) ||
      (mechanism.name == "OAUTHBEARER" && handler.ends_with("ValidatorCallbackHandler"));
  if (!fits)
    keys.fail(invalid_config(keys.name_of(kServerHandlerKey, mechanism.name) + "=" + handler +
                             " belongs to another mechanism. Remove the key"));
  if (mechanism.name == "PLAIN" && mechanism.jaas &&
      mechanism.jaas->built_in_module() != LoginModule::plain)
    keys.fail(invalid_config(mechanism.jaas_key + " names " + mechanism.jaas->module +
                             ", but the users of PLAIN must be options of "
                             "org.apache.kafka.common.security.plain.PlainLoginModule"));
}

std::string parse_oauth_url(ListenerKeys& keys, const std::string& key) {
  std::string url = keys.text(key, "OAUTHBEARER");
  if (!url.empty()) note_failure(keys, check_oauth_url_allowed(*jvm_properties(), key, url));
  return url;
}

JwtConfig parse_jwt(ListenerKeys& keys, const MechanismConfig& mechanism) {
  const std::string& name = mechanism.name;
  JwtConfig jwt;
  jwt.jwks_url = parse_oauth_url(keys, "sasl.oauthbearer.jwks.endpoint.url");
  jwt.jwks_refresh_interval =
      Duration::millis(keys.integer("sasl.oauthbearer.jwks.endpoint.refresh.ms", name));
  jwt.subject_claim = keys.text("sasl.oauthbearer.sub.claim.name", name);
  jwt.scope_claim = keys.text("sasl.oauthbearer.scope.claim.name", name);
  jwt.issuer = keys.text("sasl.oauthbearer.expected.issuer", name);
  jwt.audiences = keys.list("sasl.oauthbearer.expected.audience", name);
  jwt.clock_skew = Duration::seconds(keys.integer("sasl.oauthbearer.clock.skew.seconds", name));
  if (!mechanism.jaas) return jwt;
  if (keys.text(kServerHandlerKey, name).empty() &&
      mechanism.jaas->option("unsecuredValidatorRequiredScope"))
    keys.fail(invalid_config(mechanism.jaas_key +
                             ": unsecuredValidatorRequiredScope cannot be obeyed, because tokens "
                             "are always validated against the JWKS. Remove the option"));
  Result<TlsSettings> tls =
      read_tls_settings([&](const std::string& key) { return mechanism.jaas->option(key); });
  if (tls)
    jwt.jwks_tls = *std::move(tls);
  else
    keys.fail(invalid_config(mechanism.jaas_key + ": " + tls.error().message));
  return jwt;
}

SaslConfig parse_sasl(ListenerKeys& keys, const std::string& listener) {
  SaslConfig sasl;
  for (const std::string& name : keys.list("sasl.enabled.mechanisms")) {
    const MechanismConfig& mechanism = sasl.mechanisms.emplace_back(
        parse_mechanism(keys, "sasl.enabled.mechanisms of listener " + listener, name));
    check_classes_fit(keys, mechanism);
    if (name == "OAUTHBEARER") sasl.jwt = parse_jwt(keys, mechanism);
    if (name == "GSSAPI") {
      sasl.kerberos_service_name = keys.text("sasl.kerberos.service.name");
      sasl.kerberos_name_rules = keys.list("sasl.kerberos.principal.to.local.rules");
    }
  }
  if (sasl.mechanisms.empty())
    keys.fail(invalid_config("sasl.enabled.mechanisms is empty, but listener " + listener +
                             " needs one"));
  sasl.receive_bytes_max = static_cast<int32_t>(keys.integer("sasl.server.max.receive.size"));
  sasl.failure_delay = Duration::millis(keys.integer("connection.failed.authentication.delay.ms"));
  return sasl;
}

// Kafka's default is false, but releases up to 61bf79a allowed every change of a certificate.
bool allows_unless_forbidden(ListenerKeys& keys, const ConfigSources& sources, const char* key) {
  const bool is_given = keys.find_prefixed(key) || sources.fixed.contains(key);
  return !is_given || keys.text(key) == "true";
}

}  // namespace

Result<ListenerSecurityConfig> listener_security_config(const ConfigSources& sources,
                                                        const ListenerEndpoint& listener) {
  ListenerKeys keys(sources, listener.listener);
  ListenerSecurityConfig config;
  if (uses_tls(listener.protocol)) {
    config.tls = parse_tls(keys);
    config.tls->client_auth = parse_client_auth(keys, listener.protocol);
    check_truststore_is_named(keys, *config.tls);
    config.principal_mapping_rules = keys.text("ssl.principal.mapping.rules");
    config.allows_dn_changes = allows_unless_forbidden(keys, sources, "ssl.allow.dn.changes");
    config.allows_san_changes = allows_unless_forbidden(keys, sources, "ssl.allow.san.changes");
  }
  if (uses_sasl(listener.protocol)) config.sasl = parse_sasl(keys, listener.listener);
  return unless_failed(keys, std::move(config));
}

Result<PeerSecurityConfig> peer_security_config(const ConfigSources& sources,
                                                const Listeners& listeners) {
  ListenerKeys keys(sources, listeners.inter_broker);
  PeerSecurityConfig config;
  if (uses_tls(listeners.inter_broker_protocol)) config.tls = parse_tls(keys);
  if (uses_sasl(listeners.inter_broker_protocol)) {
    const std::string key = "sasl.mechanism.inter.broker.protocol";
    PeerSaslConfig& sasl = config.sasl.emplace();
    sasl.mechanism = parse_mechanism(keys, key, keys.text(key));
    sasl.kerberos_service_name = keys.text("sasl.kerberos.service.name");
    if (sasl.mechanism.name == "OAUTHBEARER") {
      sasl.token_url = parse_oauth_url(keys, "sasl.oauthbearer.token.endpoint.url");
      sasl.encodes_token_request_header =
          boolean_in(keys.text("sasl.oauthbearer.header.urlencode", "OAUTHBEARER")) == true;
    }
  }
  return unless_failed(keys, std::move(config));
}

Result<TlsSettings> broker_wide_tls_settings(const ConfigSources& sources) {
  ListenerKeys keys(sources, "");
  TlsSettings settings = parse_tls(keys);
  return unless_failed(keys, std::move(settings));
}

}  // namespace quokka
