#include "coord/link/source_security.h"

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "protocol/security/jaas.h"

namespace quokka::links {
namespace {

constexpr const char* kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";
constexpr std::string_view kSecurityKeys[] = {"sasl.jaas.config",
                                              "sasl.kerberos.service.name",
                                              "sasl.login.callback.handler.class",
                                              "sasl.login.connect.timeout.ms",
                                              "sasl.login.read.timeout.ms",
                                              "sasl.mechanism",
                                              "sasl.oauthbearer.header.urlencode",
                                              kTokenUrlKey,
                                              "security.protocol",
                                              "ssl.cipher.suites",
                                              "ssl.enabled.protocols",
                                              "ssl.endpoint.identification.algorithm",
                                              "ssl.keystore.certificate.chain",
                                              "ssl.keystore.key",
                                              "ssl.truststore.certificates"};

Status check_listed(std::string_view key, std::string_view place,
                    const std::vector<std::string>& allowed) {
  if (std::ranges::contains(allowed, place)) return {};
  return invalid_config("The source config names " + std::string(place) + " in " +
                        std::string(key) +
                        ". A link may use a file or URL only if quokka.link.allowed.credentials "
                        "lists it in the server.properties of every broker.");
}

Status check_jaas(const std::string& text, const std::vector<std::string>& allowed) {
  const Result<JaasEntry> entry = parse_jaas(text);
  if (!entry) return entry.error();
  for (const auto& [option, value] : entry->options) {
    if (option != "keyTab" && option != "ticketCache" && !option.ends_with(".location")) continue;
    if (Status listed = check_listed("sasl.jaas.config", value, allowed); !listed) return listed;
  }
  // Without a file, the library would use the ticket cache of the broker's own user.
  const bool may_use_cache = entry->option("useTicketCache").has_value() &&
                             boolean_in(entry->option("useTicketCache").value_or("")) != false;
  if (may_use_cache && !entry->option("ticketCache"))
    return invalid_config(
        "sasl.jaas.config of a link must name its ticketCache, or use a keyTab without "
        "useTicketCache. The file must exist on every broker.");
  return {};
}

}  // namespace

bool is_source_security_key(std::string_view key) {
  return std::ranges::contains(kSecurityKeys, key);
}

Status check_source_security(const Properties& security, const std::vector<std::string>& allowed) {
  for (const auto& [key, value] : security) {
    if (!is_source_security_key(key))
      return invalid_config("A link cannot have the client config " + key + ".");
    if (key != kTokenUrlKey) continue;
    if (Status listed = check_listed(key, value, allowed); !listed) return listed;
  }
  const auto protocol = security.find("security.protocol");
  if (protocol == security.end() || protocol->second == "PLAINTEXT" || protocol->second == "SSL")
    return {};
  const auto mechanism = security.find("sasl.mechanism");
  const auto jaas = security.find("sasl.jaas.config");
  // A missing key would select the broker's own JAAS file.
  if (mechanism == security.end() || jaas == security.end())
    return invalid_config("With SASL, a link needs sasl.mechanism and sasl.jaas.config.");
  if (jaas->second.empty()) return {};
  return check_jaas(jaas->second, allowed);
}

}  // namespace quokka::links
