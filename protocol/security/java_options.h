// Reads the JVM system properties that Kafka would be started with, and the JAAS file and krb5.conf
// that they name.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"
#include "protocol/security/jaas.h"

namespace quokka {

// Returns the options -Dname=value. Words are separated by blanks and have no quotation marks, as
// in kafka-run-class.sh.
Properties java_properties_in(const std::string& options);

// The environment variables whose words reach the JVM under Kafka's scripts. A later one overrides
// an earlier one.
inline constexpr const char* kJvmOptionVariables[] = {
    "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",  "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS",   "KAFKA_LOG4J_OPTS", "KAFKA_OPTS",
    "EXTRA_ARGS",        "_JAVA_OPTIONS"};
// The system properties in all of these variables. `lookup` is getenv, or a replacement in a test.
Properties java_properties_of_environment(
    const std::function<const char*(const char* name)>& lookup);

// The JAAS file that -Djava.security.auth.login.config names; empty without the option.
// INVALID_CONFIG names the file. ${name} in a value is replaced by that system property, which must
// be set.
Result<JaasSections> jaas_file(const Properties& java_properties);
// The entries of one of its sections; none without the section.
Result<std::vector<JaasEntry>> jaas_section(const Properties& java_properties,
                                            const std::string& section);
// The first entry whose login module is one for this SASL mechanism; "" if there is none.
std::string login_for(std::string_view mechanism, const std::vector<JaasEntry>& entries);

// Java takes the path of krb5.conf from -Djava.security.krb5.conf, MIT's library from the variable
// KRB5_CONFIG. Sets the variable unless it is set. To be called before there are other threads,
// which may read variables.
void name_kerberos_configuration(const Properties& java_properties);

}  // namespace quokka
