// Reads sasl.jaas.config, by which Kafka's brokers and clients get their users and passwords:
//
//   org.apache.kafka.common.security.plain.PlainLoginModule required username="admin"
//   password="secret" user_alice="secret too";
//
// and the file named by -Djava.security.auth.login.config, where such entries stand in sections:
// Client { ...; };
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
  // nullopt for a class that neither Kafka nor the JDK provides.
  std::optional<LoginModule> built_in_module() const;
  bool operator==(const JaasEntry&) const = default;
};

// INVALID_CONFIG says what is wrong and where, and never shows an option's value.
Result<JaasEntry> parse_jaas(std::string_view text);
// The entries of a whole file by the names of its sections.
using JaasSections = std::map<std::string, std::vector<JaasEntry>, std::less<>>;
Result<JaasSections> parse_jaas_file(std::string_view text);
// As parse_jaas reads it.
std::string text_of(const JaasEntry& entry);

}  // namespace quokka
