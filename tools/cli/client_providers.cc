#include "tools/cli/client_providers.h"

#include <algorithm>
#include <utility>

#include "protocol/base/config_providers.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/security/jvm_security.h"
#include "tools/cli/options.h"

namespace quokka {
namespace {

Status check_provider_classes_allowed(const Properties& configs) {
  const std::string option = "org.apache.kafka.automatic.config.providers";
  const std::shared_ptr<const Properties> options = jvm_properties();
  const auto list = options->find(option);
  const auto names = configs.find("config.providers");
  if (list == options->end() || names == configs.end()) return {};
  const std::vector<std::string_view> allowed = between_commas(list->second);
  for (const std::string_view name : between_commas(names->second)) {
    const auto named = configs.find("config.providers." + std::string(name) + ".class");
    if (named != configs.end() && !std::ranges::contains(allowed, trimmed(named->second)))
      return invalid_config(named->first + "=" + named->second + " is not allowed by -D" + option);
  }
  return {};
}

}  // namespace

Status resolve_client_configs(Properties& configs) {
  if (Status allowed = check_provider_classes_allowed(configs); !allowed) return allowed;
  ConfigProviders providers(configs);
  if (!providers.errors().empty()) return invalid_config(providers.errors().begin()->second);
  for (const auto& [key, text] : providers.warnings()) warn(text);
  std::erase_if(configs, [](const auto& each) { return is_provider_key(each.first); });
  for (auto& [key, value] : configs) {
    ResolvedValue resolved = providers.resolve(value);
    value = std::move(resolved.value);
    if (resolved.outcome == ResolvedValue::Outcome::resolved) continue;
    const std::string message = without_secret(key) + ": " + resolved.reason;
    if (resolved.outcome >= ResolvedValue::Outcome::failed || key.starts_with("ssl.") ||
        key.starts_with("sasl.") || key.starts_with("security."))
      return invalid_config(message);
    warn(message + ". It is taken as written");
  }
  return {};
}

}  // namespace quokka
