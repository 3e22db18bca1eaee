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

// Parses the JAAS file that -Djava.security.auth.login.config names, as a path or a file: URL.
// Without that option, Java reads ~/.java.login.config if it exists, and the result is empty
// otherwise. ${name} in the path or in a value is replaced by that system property, which must be
// set. An INVALID_CONFIG error names the file.
Result<JaasSections> jaas_file(const Properties& java_properties);
// Returns the entries of one section of the JAAS file, or none if the section is missing.
Result<std::vector<JaasEntry>> jaas_section(const Properties& java_properties,
                                            const std::string& section);
// Returns the entry of this SASL mechanism, or "" if there is none. As in Kafka, several entries of
// one login module add up, and the first value of an option applies. A PLAIN or SCRAM entry without
// a user name takes the credentials of the other one.
std::string login_for(std::string_view mechanism, const std::vector<JaasEntry>& entries);

// Returns the path that the value of an option such as -Djava.security.properties names. It may
// begin with a second =, contain ${name}, and be a file: URL. INVALID_CONFIG for any other URL.
Result<std::string> path_in_java_option(std::string_view value, const Properties& java_properties);

// Java takes the path of krb5.conf from -Djava.security.krb5.conf, but MIT's library takes it from
// the environment variable KRB5_CONFIG. This sets the variable unless it is already set. Call it
// before starting other threads, which may read the environment.
void name_kerberos_configuration(const Properties& java_properties);

}  // namespace quokka
