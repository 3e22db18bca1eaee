// The JVM options that restrict who may connect to Kafka. Each one is either obeyed, or makes the
// feature that it would restrict unavailable, so that no restriction is silently lost. Other
// options that change what Kafka does are obeyed, or cause a warning that says what is lost.
//
// Like a JVM's system properties, the options belong to the process.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "protocol/security/tls_settings.h"

namespace quokka {

// Call it once, before any security config is parsed.
void set_jvm_properties(Properties java_properties);
// Thread-safe. Never returns nullptr.
std::shared_ptr<const Properties> jvm_properties();

// The feature that an option restricts.
enum class JvmFeature { process, tls, kerberos, zookeeper_tls };

struct JvmOption {
  enum class Effect { obeyed, harmless, lost, rejected };

  std::string_view name;  // A trailing * matches any suffix.
  Effect effect;
  JvmFeature feature;
  std::string_view meaning;
  std::string_view harmless_value = {};  // With this value, nothing is lost or rejected.
};

// The first row that matches an option applies. Options that match no row restrict nothing.
std::span<const JvmOption> jvm_options();
// Returns nullptr if no row matches.
const JvmOption* find_jvm_option(std::string_view name);

// INVALID_CONFIG if an option restricts the feature and cannot be obeyed. The message names the
// option, but not its value. Reads the file in -Djava.security.properties.
Status check_jvm_options(const Properties& java_properties, JvmFeature feature);

// Returns a warning for each JVM option whose effect is lost: system properties, Java agents and
// argument files. No warning shows the value of a property. `lookup` is getenv, or a replacement.
std::vector<std::string> jvm_option_warnings(
    const std::function<const char*(const char* name)>& lookup);

// The size limit of a request to ZooKeeper, which -Djute.maxbuffer raises.
size_t zookeeper_request_bytes_max(const Properties& java_properties);

// The truststore, protocols and cipher suites of endpoints that do not configure their own.
TlsSettings jvm_tls_defaults(const Properties& java_properties, bool is_server);

// INVALID_CONFIG if -Dorg.apache.kafka.disallowed.login.modules lists the class.
Status check_login_module_allowed(const Properties& java_properties, std::string_view module);
// INVALID_CONFIG if -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls is set and lacks the URL,
// which is the value of the config `key`.
Status check_oauth_url_allowed(const Properties& java_properties, std::string_view key,
                               std::string_view url);

}  // namespace quokka
