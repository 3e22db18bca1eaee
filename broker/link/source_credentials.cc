#include "broker/link/source_credentials.h"

#include <utility>

#include "broker/security/stored_passwords.h"
#include "coord/link/source_security.h"

namespace quokka::links {
namespace {

bool is_secret(const std::string& key) {
  return key == "sasl.jaas.config" || key == "ssl.keystore.key";
}

// Kafka also encrypts certificates. They are public, and TLS alone should need no secret.
Properties take_secrets(Properties& security) {
  Properties secrets;
  for (const auto& [key, value] : security)
    if (is_secret(key)) secrets.emplace(key, value);
  std::erase_if(security, [](const auto& each) { return is_secret(each.first); });
  return secrets;
}

}  // namespace

bool has_secrets(const Properties& stored) {
  return std::ranges::any_of(stored, [](const auto& each) { return is_secret(each.first); });
}

Result<Properties> seal_source_security(const Properties& security, const BrokerConfig& config) {
  const Status allowed = check_source_security(security, config.quokka_link_allowed_credentials);
  if (!allowed) return allowed.error();
  if (has_secrets(security) && config.password_encoder_secret.empty())
    return invalid_config(
        "The brokers cannot store the source's credentials, because password.encoder.secret is not "
        "set. Set it to the same value in the server.properties of every broker, and restart "
        "them.");
  Properties stored = security;
  Result<Properties> sealed = StoredPasswords(config).seal(take_secrets(stored), {}, {});
  if (sealed) sealed->merge(stored);
  return sealed;
}

Result<Properties> open_source_security(const Properties& stored, const BrokerConfig& config) {
  Properties security = stored;
  OpenedSettings opened = StoredPasswords(config).open(take_secrets(security));
  if (!opened.unreadable.empty())
    return invalid_config("The broker cannot decrypt the source's credentials (" +
                          opened.unreadable.begin()->second +
                          "). All brokers need the same password.encoder.secret.");
  security.merge(opened.settings);
  const Status allowed = check_source_security(security, config.quokka_link_allowed_credentials);
  if (!allowed) return allowed.error();
  return security;
}

void open_source_streams(NodeContext& context, const Scope& scope, const Link& link,
                         Function<void(Result<std::shared_ptr<Streams>>)> done) {
  auto open = [&context, &loop = scope.loop(),
               stored = link.security]() -> Result<std::shared_ptr<Streams>> {
    const Result<Properties> security = open_source_security(stored, context.config());
    if (!security)
      return Error{security.code(),
                   fmt::format("On broker {}: {}", context.self().value, security.error().message)};
    Result<std::unique_ptr<Streams>> streams = context.ports().open_source_streams(loop, *security);
    if (!streams) return streams.error();
    return std::shared_ptr<Streams>(*std::move(streams));
  };
  scope.on_pool(context.pool(), std::move(open), std::move(done));
}

}  // namespace quokka::links
