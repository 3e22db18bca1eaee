// Parses sasl.jaas.config, from which Kafka's brokers and clients get their users and passwords:
//
//   org.apache.kafka.common.security.plain.PlainLoginModule required
//       username="admin" password="secret" user_alice="secret too";
//
// It also parses the file named by -Djava.security.auth.login.config, which groups such entries in
// sections, as in `Client { ...; };`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

enum class LoginModule { plain, scram, oauthbearer, kerberos };

struct JaasEntry {
  std::string module;
  std::map<std::string, std::string, std::less<>> options;

  std::optional<std::string> option(std::string_view name) const;
  // Returns nullopt for a class that neither Kafka nor the JDK provides.
  std::optional<LoginModule> built_in_module() const;
  bool operator==(const JaasEntry&) const = default;
};

// An INVALID_CONFIG error describes the problem and its position, and never shows an option's
// value.
Result<JaasEntry> parse_jaas(std::string_view text);
// The entries of a JAAS file, by section name.
using JaasSections = std::map<std::string, std::vector<JaasEntry>, std::less<>>;
Result<JaasSections> parse_jaas_file(std::string_view text);
// Formats the entry in the syntax that parse_jaas reads.
std::string text_of(const JaasEntry& entry);

}  // namespace quokka
