#include "protocol/security/jvm_security.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <charconv>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/current.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/java_options.h"

namespace quokka {
namespace {

constexpr auto kObeyed = JvmOption::Effect::obeyed, kHarmless = JvmOption::Effect::harmless,
               kLost = JvmOption::Effect::lost, kRejected = JvmOption::Effect::rejected;
constexpr auto kProcess = JvmFeature::process, kTls = JvmFeature::tls,
               kKerberos = JvmFeature::kerberos, kZookeeperTls = JvmFeature::zookeeper_tls;

constexpr const char* kDisallowedModules = "org.apache.kafka.disallowed.login.modules";
constexpr const char* kAllowedUrls = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
constexpr const char* kSecurityProperties = "java.security.properties";
constexpr const char* kJuteMaxbuffer = "jute.maxbuffer";

// The first is a little below the default of ZooKeeper's servers. A larger znode than the second
// could not be parsed again (kJsonBytesMax).
constexpr size_t kZookeeperRequestBytesDefault = 1'000'000, kZookeeperRequestBytesMax = 4 << 20;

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
    {"zookeeper.server.principal", kObeyed, kKerberos,
     "Sets the Kerberos principal of all ZooKeeper servers."},
    {"zookeeper.server.realm", kObeyed, kKerberos, "Sets the Kerberos realm of ZooKeeper servers."},
    {"zookeeper.fips-mode", kObeyed, kZookeeperTls,
     "Requires a server's certificate to have its name in zookeeper.connect, not only its "
     "address."},
    {"zookeeper.request.timeout", kLost, kProcess,
     "A request to ZooKeeper waits until its connection or session times out.", "0"},
    {"zookeeper.*", kHarmless, kProcess, "Configures ZooKeeper servers, or tunes the Java client."},
    {kJuteMaxbuffer, kObeyed, kProcess,
     "Raises the size limit of requests to ZooKeeper from 1 MB to at most 4 MiB."},
    {"java.net.preferIPv4Stack", kObeyed, kProcess,
     "Listeners on all interfaces accept only IPv4 connections."},
    {"java.net.preferIPv6Addresses", kHarmless, kProcess, "All addresses of a host are tried."},
    {"sun.net.inetaddr.*", kHarmless, kProcess, "Host names are resolved for each connection."},
    {"networkaddress.cache.*", kHarmless, kProcess, "Host names are resolved for each connection."},
    {"jdk.net.hosts.file", kLost, kProcess,
     "The system resolves host names. Move the entries to /etc/hosts."},
    {"sun.net.spi.nameservice.*", kLost, kProcess,
     "The system resolves host names. Name the DNS servers in /etc/resolv.conf."},
    {"http.proxy*", kObeyed, kProcess,
     "Names the proxy for S3 and OIDC providers. The user and the password apply only to S3."},
    {"https.proxy*", kObeyed, kProcess,
     "Names the proxy for S3 and OIDC providers. The user and the password apply only to S3."},
    {"http.nonProxyHosts", kObeyed, kProcess, "Lists the hosts that need no proxy."},
    {"socksProxy*", kObeyed, kProcess, "Names the proxy for S3 and OIDC providers."},
    {"login.config*", kLost, kProcess,
     "Only the JAAS file in -Djava.security.auth.login.config is read."},
    {"jdk.security.allowNonCaAnchor", kObeyed, kTls,
     "Trusts an issuer in the truststore that has keyCertSign but is not marked as a CA."},
    {"com.sun.security.enableAIAcaIssuers", kLost, kTls,
     "Missing intermediate CAs are not downloaded. Add them to the truststore.", "false"},
    {"jsse.enableSNIExtension", kLost, kTls, "TLS clients always send the server's name.", "true"},
    {"com.sun.management.jmxremote*", kLost, kProcess,
     "There is no JMX. Read the metrics from /metrics on quokka.admin.port."},
    {"log4j.configuration*", kLost, kProcess,
     "The Log4j file is not read. Set LOG_DIR and QUOKKA_LOG_LEVEL."},
    {"kafka.logs.dir", kLost, kProcess, "LOG_DIR names the directory of server.log."},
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

// Returns the properties in the file of -Djava.security.properties. The JVM ignores a file that it
// cannot read.
Result<Properties> security_properties(const Properties& java_properties) {
  const std::string option = property_text(java_properties, kSecurityProperties);
  const Result<std::string> path = path_in_java_option(option, java_properties);
  if (!path)
    return invalid_config(std::string("-D") + kSecurityProperties + ": " + path.error().message);
  std::ifstream file(*path, std::ios::binary);
  if (file.peek() == EOF) return Properties();
  Result<Properties> properties =
      parse_properties(std::string(std::istreambuf_iterator<char>(file), {}));
  if (!properties) return invalid_config(*path + ", " + properties.error().message);
  return properties;
}

// Parses a size as Java's Integer.decode does: decimal, hexadecimal or octal.
std::optional<size_t> java_size_in(std::string_view text) {
  text = trimmed(text);
  int base = text.starts_with('0') ? 8 : 10;
  for (const std::string_view prefix : {"0x", "0X", "#"})
    if (text.starts_with(prefix)) {
      text.remove_prefix(prefix.size());
      base = 16;
    }
  size_t size = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), size, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return size;
}

// One warning stands for all properties of a row.
void warn_of_lost_properties(const Properties& properties, const std::string& origin,
                             std::vector<std::string>& warnings) {
  std::set<const JvmOption*> reported;
  for (const auto& [name, value] : properties) {
    const JvmOption* const option = find_jvm_option(name);
    if (option == nullptr || option->effect != kLost) continue;
    if (!option->harmless_value.empty() && boost::iequals(value, option->harmless_value)) continue;
    if (reported.insert(option).second)
      warnings.push_back(origin + name + " has no effect. " + std::string(option->meaning));
  }
}

// Empty for a word that needs no warning. The arguments of an agent may contain secrets.
std::string warning_about_jvm_word(const std::string& word) {
  if (word.starts_with("-javaagent:") || word.starts_with("-agentpath:"))
    return "The JVM option " + word.substr(0, word.find('=')) +
           " has no effect, because agents cannot be loaded. If it exports metrics, read them from "
           "/metrics on quokka.admin.port";
  if (word.starts_with('@') || word.starts_with("-XX:VMOptionsFile="))
    return "The JVM options in " + word +
           " have no effect, because the file is not read. Move its -D options to KAFKA_OPTS";
  return {};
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
  if (path.empty() || feature != kTls) return {};
  const Result<Properties> in_file = security_properties(java_properties);
  if (!in_file) return in_file.error();
  return check_properties(*in_file, feature, path + " (-Djava.security.properties): ");
}

std::vector<std::string> jvm_option_warnings(
    const std::function<const char*(const char* name)>& lookup) {
  std::vector<std::string> warnings;
  const Properties properties = java_properties_of_environment(lookup);
  warn_of_lost_properties(properties, "The JVM option -D", warnings);
  if (const Result<Properties> in_file = security_properties(properties))
    warn_of_lost_properties(*in_file, "In the file of -Djava.security.properties, ", warnings);
  if (properties.contains(kJuteMaxbuffer)) {
    const std::optional<size_t> size = java_size_in(properties.at(kJuteMaxbuffer));
    if (!size)
      warnings.emplace_back(
          "The JVM option -Djute.maxbuffer has no effect, because it is not a number of bytes");
    else if (*size > kZookeeperRequestBytesMax)
      warnings.emplace_back(
          "The JVM option -Djute.maxbuffer applies only up to 4 MiB. A larger znode cannot be read "
          "or written");
  }
  for (const char* variable : kJvmOptionVariables) {
    const char* const value = lookup(variable);
    std::istringstream words(value == nullptr ? "" : value);
    for (std::string word; words >> word;)
      if (std::string warning = warning_about_jvm_word(word); !warning.empty())
        warnings.push_back(std::move(warning));
  }
  return warnings;
}

size_t zookeeper_request_bytes_max(const Properties& java_properties) {
  return std::clamp(java_size_in(property_text(java_properties, kJuteMaxbuffer)).value_or(0),
                    kZookeeperRequestBytesDefault, kZookeeperRequestBytesMax);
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
  if (!std::ranges::contains(modules, module)) return {};
  return invalid_config(std::string(module) + " is not allowed. Remove it from the JVM option -D" +
                        kDisallowedModules + " to use it");
}

Status check_oauth_url_allowed(const Properties& java_properties, std::string_view key,
                               std::string_view url) {
  if (!java_properties.contains(kAllowedUrls)) return {};
  const std::vector<std::string> urls = property_list(java_properties, kAllowedUrls);
  if (std::ranges::contains(urls, url)) return {};
  return invalid_config("The URL in " + std::string(key) +
                        " is not allowed. Add it to the JVM option -D" + kAllowedUrls);
}

}  // namespace quokka
