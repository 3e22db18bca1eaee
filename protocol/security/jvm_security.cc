#include "protocol/security/jvm_security.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/current.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr auto kObeyed = JvmOption::Effect::obeyed, kHarmless = JvmOption::Effect::harmless,
               kRejected = JvmOption::Effect::rejected;
constexpr auto kProcess = JvmFeature::process, kTls = JvmFeature::tls,
               kKerberos = JvmFeature::kerberos, kZookeeperTls = JvmFeature::zookeeper_tls;

constexpr const char* kDisallowedModules = "org.apache.kafka.disallowed.login.modules";
constexpr const char* kAllowedUrls = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
constexpr const char* kSecurityProperties = "java.security.properties";

constexpr JvmOption kJvmOptions[] = {
    {"java.security.auth.login.config", kObeyed, kProcess, "Names the JAAS file."},
    {"java.security.krb5.conf", kObeyed, kKerberos, "Names krb5.conf."},
    {"java.security.krb5.realm", kRejected, kKerberos, "Set default_realm in krb5.conf."},
    {"java.security.krb5.kdc", kRejected, kKerberos, "Name the KDC in krb5.conf."},
    {"java.security.manager", kRejected, kProcess, "A Java security policy cannot be enforced.",
     "allow"},
    {kSecurityProperties, kObeyed, kTls,
     "The properties in this file are checked against this table."},
    {kDisallowedModules, kObeyed, kProcess, "Lists login modules that must not be used."},
    {kAllowedUrls, kObeyed, kProcess, "Lists the only JWKS and token URLs that may be used."},
    {"javax.net.ssl.trustStore*", kObeyed, kTls,
     "Sets the truststore of endpoints that configure none."},
    {"javax.net.ssl.keyStore*", kHarmless, kTls, "Kafka does not use this keystore either."},
    {"jdk.tls.server.protocols", kObeyed, kTls, "Applies if ssl.enabled.protocols is empty."},
    {"jdk.tls.client.protocols", kObeyed, kTls, "Applies if ssl.enabled.protocols is empty."},
    {"jdk.tls.server.cipherSuites", kObeyed, kTls, "Applies if ssl.cipher.suites is empty."},
    {"jdk.tls.client.cipherSuites", kObeyed, kTls, "Applies if ssl.cipher.suites is empty."},
    {"jdk.tls.rejectClientInitiatedRenegotiation", kHarmless, kTls,
     "Renegotiation is always rejected."},
    {"jdk.tls.ephemeralDHKeySize", kHarmless, kTls,
     "The DH group is as strong as the certificate's key."},
    {"jdk.tls.acknowledgeCloseNotify", kHarmless, kTls, "Tunes Java's TLS implementation."},
    {"jdk.tls.maxHandshakeMessageSize", kHarmless, kTls, "Tunes Java's TLS implementation."},
    {"jdk.tls.server.enableSessionTicketExtension", kHarmless, kTls,
     "Tunes Java's TLS implementation."},
    {"jdk.tls.client.enableSessionTicketExtension", kHarmless, kTls,
     "Tunes Java's TLS implementation."},
    {"jdk.tls.*", kRejected, kTls,
     "Restrict TLS with ssl.enabled.protocols and ssl.cipher.suites, or in openssl.cnf."},
    {"jdk.certpath.*", kRejected, kTls, "Restrict certificates in openssl.cnf."},
    {"jdk.disabled.namedCurves", kRejected, kTls, "Restrict curves in openssl.cnf."},
    {"com.sun.net.ssl.checkRevocation", kRejected, kTls, "Certificate revocation is not checked.",
     "false"},
    {"com.redhat.fips", kRejected, kTls, "Enable FIPS mode in openssl.cnf.", "false"},
    {"security.provider.*", kRejected, kTls, "Java security providers cannot be loaded."},
    {"zookeeper.ssl.crl", kRejected, kZookeeperTls, "Certificate revocation is not checked.",
     "false"},
    {"zookeeper.ssl.ocsp", kRejected, kZookeeperTls, "Certificate revocation is not checked.",
     "false"},
    {"zookeeper.ssl.context.supplier.class", kRejected, kZookeeperTls,
     "Java classes cannot be loaded."},
    {"zookeeper.ssl.*", kObeyed, kZookeeperTls,
     "Applies if the corresponding zookeeper.ssl config is not set."},
    {"zookeeper.client.secure", kObeyed, kZookeeperTls,
     "Applies if zookeeper.ssl.client.enable is not set."},
    {"zookeeper.sasl.client*", kObeyed, kProcess, "Configures SASL authentication to ZooKeeper."},
};

Current<Properties>& current_jvm_properties() {
  static Current<Properties> properties(std::make_shared<const Properties>());
  return properties;
}

std::string property_text(const Properties& properties, const std::string& name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string() : found->second;
}

std::vector<std::string> property_list(const Properties& properties, const std::string& name) {
  std::string text = property_text(properties, name);
  std::erase(text, '"');  // The JVM accepts a list in quotation marks.
  const std::vector<std::string_view> parts = between_commas(text);
  return {parts.begin(), parts.end()};
}

// `origin` precedes the name of a property in the message.
Status check_properties(const Properties& properties, JvmFeature feature,
                        const std::string& origin) {
  for (const auto& [name, value] : properties) {
    const JvmOption* const option = find_jvm_option(name);
    if (option == nullptr || option->effect != kRejected || option->feature != feature) continue;
    if (!option->harmless_value.empty() && boost::iequals(value, option->harmless_value)) continue;
    if (name == "java.security.manager" && value == "disallow") continue;
    return invalid_config(origin + name + " cannot be obeyed. " + std::string(option->meaning) +
                          " Remove it to go on without this restriction");
  }
  return {};
}

// The JVM ignores a file that it cannot read.
Status check_security_properties_file(std::string path, JvmFeature feature) {
  if (path.starts_with('=')) path.erase(0, 1);
  if (path.starts_with("file:")) path.erase(0, 5);
  std::ifstream file(path, std::ios::binary);
  if (file.peek() == EOF) return {};
  const Result<Properties> properties =
      parse_properties(std::string(std::istreambuf_iterator<char>(file), {}));
  if (!properties) return invalid_config(path + ", " + properties.error().message);
  return check_properties(*properties, feature, path + " (-Djava.security.properties): ");
}

}  // namespace

void set_jvm_properties(Properties java_properties) {
  current_jvm_properties().set(std::make_shared<const Properties>(std::move(java_properties)));
}

std::shared_ptr<const Properties> jvm_properties() { return current_jvm_properties().get(); }

std::span<const JvmOption> jvm_options() { return kJvmOptions; }

const JvmOption* find_jvm_option(std::string_view name) {
  const auto row = std::ranges::find_if(kJvmOptions, [name](const JvmOption& each) {
    return each.name.ends_with('*') ? name.starts_with(each.name.substr(0, each.name.size() - 1))
                                    : name == each.name;
  });
  return row == std::end(kJvmOptions) ? nullptr : &*row;
}

Status check_jvm_options(const Properties& java_properties, JvmFeature feature) {
  if (Status status = check_properties(java_properties, feature, "The JVM option -D"); !status)
    return status;
  const std::string path = property_text(java_properties, kSecurityProperties);
  return path.empty() || feature != kTls ? Status() : check_security_properties_file(path, feature);
}

TlsSettings jvm_tls_defaults(const Properties& java_properties, bool is_server) {
  const std::string side = is_server ? "jdk.tls.server." : "jdk.tls.client.";
  TlsSettings settings;
  settings.truststore_location = property_text(java_properties, "javax.net.ssl.trustStore");
  settings.truststore_password = property_text(java_properties, "javax.net.ssl.trustStorePassword");
  settings.enabled_protocols = property_list(java_properties, side + "protocols");
  settings.cipher_suites = property_list(java_properties, side + "cipherSuites");
  return settings;
}

Status check_login_module_allowed(const Properties& java_properties, std::string_view module) {
  const std::vector<std::string> modules = property_list(java_properties, kDisallowedModules);
  if (std::ranges::find(modules, module) == modules.end()) return {};
  return invalid_config(std::string(module) + " is not allowed. Remove it from the JVM option -D" +
                        kDisallowedModules + " to use it");
}

Status check_oauth_url_allowed(const Properties& java_properties, std::string_view key,
                               std::string_view url) {
  if (!java_properties.contains(kAllowedUrls)) return {};
  const std::vector<std::string> urls = property_list(java_properties, kAllowedUrls);
  if (std::ranges::find(urls, url) != urls.end()) return {};
  return invalid_config("The URL in " + std::string(key) +
                        " is not allowed. Add it to the JVM option -D" + kAllowedUrls);
}

}  // namespace quokka
