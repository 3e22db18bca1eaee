#include "tools/cli/client_settings.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <vector>

#include "protocol/base/text_parts.h"
#include "protocol/client/name_resolver.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/security/bearer_client.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

constexpr Duration kPatience = Duration::seconds(2);  // with the other names, when one has an address

// Names are looked up again for every connection; one that is wrong is better said at once than after a minute of attempts.
void leave_out_unknown(std::vector<HostPort>& servers) {
  WaitingLoop loop;
  NameResolver names(loop);
  std::vector<bool> is_unknown(servers.size());
  size_t waiting = servers.size();
  bool is_one_known = false;
  for (size_t i = 0; i < servers.size(); ++i) {
    names.resolve(servers[i].host, [&, i](Result<Addresses> found) {
      --waiting;
      is_unknown[i] = !found.ok();
      is_one_known = is_one_known || found.ok();
      if (!found.ok()) warn("Couldn't resolve server " + servers[i].str() + " from bootstrap.servers: " + found.error().message);
    });
  }
  loop.run_until([&] { return waiting == 0 || is_one_known; });
  loop.run_until([&] { return waiting == 0; }, kPatience);
  size_t at = 0;
  std::erase_if(servers, [&](const HostPort&) { return is_unknown[at++]; });
}

std::string value(const Properties& properties, const char* key, const char* otherwise = "") {
  const auto found = properties.find(key);
  return found == properties.end() ? otherwise : std::string(trimmed(found->second));
}

// sasl.jaas.config, or else what the section KafkaClient of the JAAS file in KAFKA_OPTS has for the mechanism, as with Kafka's tools.
Result<std::string> jaas_of(const Properties& properties, const std::string& mechanism) {
  if (const auto own = properties.find("sasl.jaas.config"); own != properties.end()) return own->second;
  const Result<std::vector<JaasEntry>> entries = jaas_section(*jvm_properties(), "KafkaClient");
  if (!entries) return entries.error();
  return login_for(mechanism, *entries);
}

// security.protocol and what goes with it.
Status secure(const Properties& properties, BlockingClientSettings& settings) {
  const std::string protocol = boost::to_upper_copy(value(properties, "security.protocol", "PLAINTEXT"));
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" && protocol != "SASL_SSL")
    return invalid_config("security.protocol=" + protocol + " is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL");
  const auto given = [&](const std::string& key) {
    const auto found = properties.find(key);
    return found == properties.end() ? std::nullopt : std::optional(found->second);
  };
  if (protocol.ends_with("SSL")) {
    const Result<TlsSettings> tls = read_tls_settings(given);
    if (!tls) return tls.error();
    Result<std::shared_ptr<const TlsContext>> context = TlsContext::make(*tls, TlsContext::Side::client);
    if (!context) return context.error();
    settings.tls = std::make_shared<CurrentTls>(*std::move(context));
  }
  if (!protocol.starts_with("SASL")) return {};
  const std::string mechanism = value(properties, "sasl.mechanism", "GSSAPI");
  const Result<std::string> jaas = jaas_of(properties, mechanism);
  if (!jaas) return jaas.error();
  if (mechanism == kOauthBearer) {
    Result<std::shared_ptr<TokenLogin>> tokens =
        TokenLogin::open([&](const std::string& key) { return key == "sasl.jaas.config" && !jaas->empty() ? std::optional(*jaas) : given(key); });
    if (!tokens) return tokens.error();
    settings.tokens = *std::move(tokens);
  } else {
    if (jaas->empty())
      return invalid_config("there is no login for sasl.mechanism=" + mechanism +
                            ": set sasl.jaas.config, or name a JAAS file with a section KafkaClient by "
                            "KAFKA_OPTS=-Djava.security.auth.login.config=<file>");
    Result<SaslLogin> login = parse_sasl_login(mechanism, *jaas, value(properties, "sasl.kerberos.service.name"));
    if (!login) return login.error();
    settings.login = *std::move(login);
  }
  return {};
}

}  // namespace

Result<BlockingClientSettings> client_settings(const std::string& servers, const Properties& properties, const std::string& client_id) {
  BlockingClientSettings settings;
  auto parsed = parse_servers(servers);
  if (!parsed.ok()) return parsed.error();
  settings.servers = std::move(*parsed);
  settings.client_id = client_id;
  set_text(properties, "client.id", settings.client_id);
  if (const Status secured = secure(properties, settings); !secured) return secured.error();
  for (const auto& [key, duration] : {std::pair{"request.timeout.ms", &settings.request_timeout},
                                      std::pair{"default.api.timeout.ms", &settings.api_timeout},
                                      std::pair{"retry.backoff.ms", &settings.retry_backoff}}) {
    if (Status status = set_millis(properties, key, *duration); !status.ok()) return status.error();
  }
  leave_out_unknown(settings.servers);
  if (settings.servers.empty()) {
    return Error{ErrorCode::INVALID_CONFIG, "No resolvable bootstrap urls given in bootstrap.servers: " + servers};
  }
  return settings;
}

}  // namespace quokka
