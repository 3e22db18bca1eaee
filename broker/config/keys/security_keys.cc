// TLS, SASL, authorization, delegation tokens, stored passwords.
#include "broker/config/keys/key_tables.h"
#include "broker/config/listener_security_config.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr std::string_view kClientAuth[] = {"required", "requested", "none"};

// The Java classes and providers whose behaviour is built in.
constexpr std::string_view kServerHandlers[] = {"org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
                                                "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
                                                "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"};
constexpr std::string_view kLoginHandlers[] = {"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                                               "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler"};
constexpr std::string_view kClientHandlers[] = {"org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler",
                                                "org.apache.kafka.common.security.kerberos.KerberosClientCallbackHandler"};
constexpr std::string_view kLoginClasses[] = {"org.apache.kafka.common.security.authenticator.DefaultLogin",
                                              "org.apache.kafka.common.security.kerberos.KerberosLogin"};
constexpr std::string_view kEngineFactories[] = {"org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
                                                 "org.apache.kafka.common.security.ssl.CommonNameLoggingSslEngineFactory"};
constexpr std::string_view kKeyManagers[] = {"SunX509", "NewSunX509", "PKIX"};
constexpr std::string_view kTrustManagers[] = {"PKIX", "SunPKIX", "SunX509", "X509", "X.509"};
constexpr std::string_view kStoreTypes[] = {"JKS", "JCEKS", "PKCS12", "PEM"};
constexpr std::string_view kContextProtocols[] = {"TLSv1.3", "TLSv1.2", "TLSv1.1", "TLSv1", "TLS", "SSLv3", "SSL"};
constexpr std::string_view kTlsProviders[] = {"SunJSSE"};
constexpr std::string_view kRandomGenerators[] = {"DRBG", "NativePRNG", "NativePRNGBlocking", "NativePRNGNonBlocking", "SHA1PRNG"};

constexpr const char* kNoRevocation = "whether a certificate was revoked is not checked, so a revoked one would be trusted";

constexpr ConfigKey kSecurityRows[] = {
    {"alter.config.policy.class.name", class_name, nullptr, read_only, any_value, refused(kNoClasses),
     "Java class that validates config changes."},
    {"authorizer.class.name", text, "", read_only, any_value, at_start(COMPUTED(BrokerConfig, has_authorizer)),
     "Enables authorization with ACLs if set to kafka.security.authorizer.AclAuthorizer. If it "
     "is empty, every client may do everything."},
    {"connection.failed.authentication.delay.ms", int32, "100", read_only, at_least(0), at_once(COMPUTED(SaslConfig, failure_delay)),
     "Delay before a connection that failed to authenticate is closed."},
    {"connections.max.reauth.ms", int64, "0", read_only, any_value, at_once(COMPUTED(MechanismConfig, session_max)),
     "Time after which a SASL connection must authenticate again. 0 means no limit."},
    {"delegation.token.expiry.check.interval.ms", int64, "3600000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, delegation_token_expiry_check_interval_ms)),
     "How often expired delegation tokens are removed."},
    {"delegation.token.expiry.time.ms", int64, "86400000", read_only, at_least(1), at_start(FIELD(BrokerConfig, delegation_token_expiry_time_ms)),
     "How long a delegation token is valid after its creation or renewal."},
    {"delegation.token.master.key", password, nullptr, read_only, any_value, at_start(COMPUTED(BrokerConfig, delegation_token_secret_key)),
     "Deprecated alias of delegation.token.secret.key."},
    {"delegation.token.max.lifetime.ms", int64, "604800000", read_only, at_least(1), at_start(FIELD(BrokerConfig, delegation_token_max_lifetime_ms)),
     "Maximum lifetime of a delegation token, including renewals."},
    {"delegation.token.secret.key", password, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, delegation_token_secret_key)),
     "Secret that signs delegation tokens and enables them. It must be the same on all brokers."},
    {"early.start.listeners", text, nullptr, read_only, any_value, not_needed, "Listeners that open before the authorizer is ready."},
    {"password.encoder.cipher.algorithm", text, "AES/CBC/PKCS5Padding", read_only, any_value,
     at_start(FIELD(BrokerConfig, password_encoder_cipher_algorithm)),
     "Cipher that encrypts passwords in dynamic configs."},
    {"password.encoder.iterations", int32, "4096", read_only, at_least(1024), at_start(FIELD(BrokerConfig, password_encoder_iterations)),
     "Number of key derivation iterations for passwords in dynamic configs. The maximum is "
     "1000000."},
    {"password.encoder.key.length", int32, "128", read_only, at_least(8), at_start(FIELD(BrokerConfig, password_encoder_key_length)),
     "Key length in bits for passwords in dynamic configs."},
    {"password.encoder.keyfactory.algorithm", text, nullptr, read_only, any_value,
     at_start(FIELD(BrokerConfig, password_encoder_keyfactory_algorithm)),
     "Key derivation algorithm for passwords in dynamic configs."},
    {"password.encoder.old.secret", password, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, password_encoder_old_secret)),
     "Previous password.encoder.secret. At startup, the broker encrypts its stored passwords "
     "again with the new secret."},
    {"password.encoder.secret", password, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, password_encoder_secret)),
     "Secret that encrypts passwords in dynamic configs."},
    {"principal.builder.class", class_name, "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder", per_broker, any_value,
     refused("classes cannot be loaded, and clients would be known by other names"),
     "Java class that derives the principal of a connection."},
    {"sasl.client.callback.handler.class", class_name, nullptr, read_only, any_value, built_in_only(kClientHandlers),
     "Java class that handles SASL client callbacks."},
    {"sasl.enabled.mechanisms", list, "GSSAPI", per_broker, any_value, at_once(COMPUTED(SaslConfig, mechanisms)),
     "SASL mechanisms that clients may use: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or "
     "GSSAPI."},
    {"sasl.jaas.config", password, nullptr, per_broker, any_value, at_once(COMPUTED(MechanismConfig, jaas)),
     "JAAS login module and its options. It needs the prefix "
     "listener.name.<listener>.<mechanism>."},
    {"sasl.kerberos.kinit.cmd", text, "/usr/bin/kinit", per_broker, any_value, not_needed, "Path of kinit."},
    {"sasl.kerberos.min.time.before.relogin", int64, "60000", per_broker, any_value, not_needed,
     "Minimum time between Kerberos ticket renewals."},
    {"sasl.kerberos.principal.to.local.rules", list, "DEFAULT", per_broker, any_value, at_once(COMPUTED(SaslConfig, kerberos_name_rules)),
     "Rules that map Kerberos principals to short names."},
    {"sasl.kerberos.service.name", text, nullptr, per_broker, any_value, at_once(COMPUTED(SaslConfig, kerberos_service_name)),
     "Service name in the brokers' Kerberos principals, such as kafka in kafka/host@REALM."},
    {"sasl.kerberos.ticket.renew.jitter", real, "0.05", per_broker, any_value, not_needed,
     "Jitter of the ticket renewal time."},
    {"sasl.kerberos.ticket.renew.window.factor", real, "0.8", per_broker, any_value, not_needed,
     "Fraction of a ticket's lifetime after which it is renewed."},
    {"sasl.login.callback.handler.class", class_name, nullptr, read_only, any_value, built_in_only(kLoginHandlers),
     "Java class that handles JAAS login callbacks."},
    {"sasl.login.class", class_name, nullptr, read_only, any_value, built_in_only(kLoginClasses),
     "Java class that performs the JAAS login."},
    {"sasl.login.connect.timeout.ms", int32, nullptr, read_only, any_value, no_effect,
     "Connect timeout for the identity provider."},
    {"sasl.login.read.timeout.ms", int32, nullptr, read_only, any_value, no_effect,
     "Read timeout for the identity provider."},
    {"sasl.login.refresh.buffer.seconds", int16, "300", per_broker, any_value, no_effect,
     "Minimum time between the refresh of a token and its expiry."},
    {"sasl.login.refresh.min.period.seconds", int16, "60", per_broker, any_value, no_effect,
     "Minimum time between token refreshes."},
    {"sasl.login.refresh.window.factor", real, "0.8", per_broker, any_value, no_effect,
     "Fraction of a token's lifetime after which it is refreshed. Quokka always uses 0.8."},
    {"sasl.login.refresh.window.jitter", real, "0.05", per_broker, any_value, no_effect,
     "Jitter of the token refresh time."},
    {"sasl.login.retry.backoff.max.ms", int64, "10000", read_only, any_value, no_effect,
     "Maximum backoff between token requests to the identity provider."},
    {"sasl.login.retry.backoff.ms", int64, "100", read_only, any_value, no_effect,
     "Initial backoff between token requests to the identity provider."},
    {"sasl.mechanism.controller.protocol", text, "GSSAPI", read_only, any_value, kraft_only,
     "SASL mechanism for connections to KRaft controllers."},
    {"sasl.mechanism.inter.broker.protocol", text, "GSSAPI", per_broker, any_value, at_once(COMPUTED(PeerSaslConfig, mechanism)),
     "SASL mechanism with which this broker authenticates to other brokers."},
    {"sasl.oauthbearer.clock.skew.seconds", int32, "30", read_only, any_value, at_once(COMPUTED(JwtConfig, clock_skew)),
     "Clock skew that is tolerated when the times in a JWT are checked."},
    {"sasl.oauthbearer.expected.audience", list, nullptr, read_only, any_value, at_once(COMPUTED(JwtConfig, audiences)),
     "Audiences of which a JWT must name at least one. If the key is not set, a JWT that names "
     "an audience is rejected."},
    {"sasl.oauthbearer.expected.issuer", text, nullptr, read_only, any_value, at_once(COMPUTED(JwtConfig, issuer)),
     "Issuer that a JWT must name. If the key is not set, any issuer is accepted."},
    {"sasl.oauthbearer.jwks.endpoint.refresh.ms", int64, "3600000", read_only, any_value, at_once(COMPUTED(JwtConfig, jwks_refresh_interval)),
     "How often the JWKS is fetched again."},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", int64, "10000", read_only, any_value, no_effect,
     "Maximum backoff between attempts to fetch the JWKS. Quokka retries every 10 seconds."},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", int64, "100", read_only, any_value, no_effect,
     "Initial backoff between attempts to fetch the JWKS."},
    {"sasl.oauthbearer.jwks.endpoint.url", text, nullptr, read_only, any_value, at_once(COMPUTED(JwtConfig, jwks_url)),
     "URL (https, http or file) of the JWKS with which the OIDC provider's tokens are verified."},
    {"sasl.oauthbearer.scope.claim.name", text, "scope", read_only, any_value, at_once(COMPUTED(JwtConfig, scope_claim)),
     "JWT claim that holds the scope."},
    {"sasl.oauthbearer.sub.claim.name", text, "sub", read_only, any_value, at_once(COMPUTED(JwtConfig, subject_claim)),
     "JWT claim that holds the user name."},
    {"sasl.oauthbearer.token.endpoint.url", text, nullptr, read_only, any_value, at_once(COMPUTED(PeerSaslConfig, token_url)),
     "URL of the OIDC token endpoint, or of a token file, for inter-broker authentication."},
    {"sasl.server.callback.handler.class", class_name, nullptr, read_only, any_value, built_in_only(kServerHandlers),
     "Java class that handles SASL server callbacks."},
    {"sasl.server.max.receive.size", int32, "524288", read_only, any_value, at_once(COMPUTED(SaslConfig, receive_bytes_max)),
     "Maximum size of a request before SASL authentication has completed."},
    {"security.providers", text, nullptr, read_only, any_value, built_in_only(), "Java security providers."},
    {"ssl.allow.dn.changes", boolean, "false", read_only, any_value, at_once(COMPUTED(ListenerSecurityConfig, allows_dn_changes)),
     "Whether a dynamic keystore update may change the certificate's distinguished name. If the "
     "key is not set, Quokka allows it."},
    {"ssl.allow.san.changes", boolean, "false", read_only, any_value, at_once(COMPUTED(ListenerSecurityConfig, allows_san_changes)),
     "Whether a dynamic keystore update may change the certificate's subject alternative names. "
     "If the key is not set, Quokka allows it."},
    {"ssl.cipher.suites", list, "", per_broker, any_value, at_once(COMPUTED(TlsSettings, cipher_suites)),
     "Enabled cipher suites. If the list is empty, those of Java 17 are enabled."},
    {"ssl.client.auth", text, "none", per_broker, one_of(kClientAuth), at_once(COMPUTED(TlsSettings, client_auth)),
     "Whether clients must (required) or may (requested) present a certificate, for mTLS. On a "
     "SASL_SSL listener it applies only with the listener prefix."},
    {"ssl.enabled.protocols", list, "TLSv1.2,TLSv1.3", per_broker, any_value, at_once(COMPUTED(TlsSettings, enabled_protocols)),
     "Enabled TLS versions."},
    {"ssl.endpoint.identification.algorithm", text, "https", per_broker, any_value, at_once(COMPUTED(TlsSettings, checks_host_name)),
     "Enables host name verification of other brokers' certificates. An empty value disables it."},
    {"ssl.engine.factory.class", class_name, nullptr, per_broker, any_value, built_in_only(kEngineFactories),
     "Java class that creates TLS engines."},
    {"ssl.key.password", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, key_password)), "Password of the private key."},
    {"ssl.keymanager.algorithm", text, "SunX509", per_broker, any_value, built_in_only(kKeyManagers), "Algorithm of the Java key manager."},
    {"ssl.keystore.certificate.chain", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, keystore_certificate_chain)),
     "Certificate chain as PEM text, instead of a keystore file."},
    {"ssl.keystore.key", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, keystore_key)),
     "Private key as PEM text, instead of a keystore file."},
    {"ssl.keystore.location", text, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, keystore_location)),
     "Keystore file (PEM, PKCS12, JKS or JCEKS) with the private key and its certificate chain."},
    {"ssl.keystore.password", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, keystore_password)),
     "Password of the keystore."},
    {"ssl.keystore.type", text, "JKS", per_listener, any_value, built_in_only(kStoreTypes),
     "Format of the keystore. Quokka detects the format from the file's content."},
    {"ssl.principal.mapping.rules", text, "DEFAULT", read_only, any_value, at_start(COMPUTED(ListenerSecurityConfig, principal_mapping_rules)),
     "Rules that map the distinguished name of a client certificate to a principal."},
    {"ssl.protocol", text, "TLSv1.3", per_broker, any_value, built_in_only(kContextProtocols),
     "Protocol of Java's SSLContext. Only ssl.enabled.protocols selects the TLS versions."},
    {"ssl.provider", text, nullptr, per_broker, any_value, built_in_only(kTlsProviders),
     "Java security provider for TLS."},
    {"ssl.secure.random.implementation", text, nullptr, per_broker, any_value, built_in_only(kRandomGenerators),
     "Java random number generator for TLS."},
    {"ssl.trustmanager.algorithm", text, "PKIX", per_broker, any_value, built_in_only(kTrustManagers), "Algorithm of the Java trust manager."},
    {"ssl.truststore.certificates", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, truststore_certificates)),
     "Trusted CA certificates as PEM text, instead of a truststore file."},
    {"ssl.truststore.location", text, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, truststore_location)),
     "Truststore file (PEM, PKCS12, JKS or JCEKS) with the trusted CA certificates."},
    {"ssl.truststore.password", password, nullptr, per_listener, any_value, at_once(COMPUTED(TlsSettings, truststore_password)),
     "Password of the truststore."},
    {"ssl.truststore.type", text, "JKS", per_listener, any_value, built_in_only(kStoreTypes),
     "Format of the truststore. Quokka detects the format from the file's content."},
    {"zookeeper.set.acl", boolean, "false", read_only, any_value, at_start(coord_member("set_acl")),
     "Whether new znodes are protected by ZooKeeper ACLs. The broker must authenticate to "
     "ZooKeeper."},
    {"zookeeper.ssl.cipher.suites", list, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, cipher_suites)),
     "Cipher suites for connections to ZooKeeper."},
    {"zookeeper.ssl.client.enable", boolean, "false", read_only, any_value, at_start(coord_member("tls")),
     "Whether connections to ZooKeeper use TLS."},
    {"zookeeper.ssl.crl.enable", boolean, "false", read_only, any_value, refused(kNoRevocation),
     "Whether revocation lists are checked for ZooKeeper's certificates."},
    {"zookeeper.ssl.enabled.protocols", list, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, enabled_protocols)),
     "TLS versions for connections to ZooKeeper. Defaults to zookeeper.ssl.protocol."},
    {"zookeeper.ssl.endpoint.identification.algorithm", text, "HTTPS", read_only, any_value, at_start(COMPUTED(TlsSettings, checks_host_name)),
     "Enables host name verification of ZooKeeper's certificates. An empty value disables it."},
    {"zookeeper.ssl.keystore.location", text, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, keystore_location)),
     "Keystore with the client certificate for mTLS to ZooKeeper."},
    {"zookeeper.ssl.keystore.password", password, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, keystore_password)),
     "Password of the file in zookeeper.ssl.keystore.location."},
    {"zookeeper.ssl.keystore.type", text, nullptr, read_only, any_value, not_needed, "Format of the file in zookeeper.ssl.keystore.location."},
    {"zookeeper.ssl.ocsp.enable", boolean, "false", read_only, any_value, refused(kNoRevocation),
     "Whether OCSP is used for ZooKeeper's certificates."},
    {"zookeeper.ssl.protocol", text, "TLSv1.2", read_only, any_value, at_start(COMPUTED(TlsSettings, enabled_protocols)),
     "TLS version for connections to ZooKeeper if zookeeper.ssl.enabled.protocols is not set."},
    {"zookeeper.ssl.truststore.location", text, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, truststore_location)),
     "Truststore with the CA certificates that ZooKeeper's certificates are verified against."},
    {"zookeeper.ssl.truststore.password", password, nullptr, read_only, any_value, at_start(COMPUTED(TlsSettings, truststore_password)),
     "Password of the file in zookeeper.ssl.truststore.location."},
    {"zookeeper.ssl.truststore.type", text, nullptr, read_only, any_value, not_needed, "Format of the file in zookeeper.ssl.truststore.location."},
};

}  // namespace

constinit const KeyTable kSecurityKeys = {"Security", kSecurityRows};

}  // namespace quokka
