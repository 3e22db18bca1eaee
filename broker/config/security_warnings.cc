#include "broker/config/security_warnings.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>

#include "broker/config/broker_keys.h"
#include "broker/config/listener_keys.h"

namespace quokka {
namespace {

std::string prefix_of(const ListenerEndpoint& listener) {
  return "listener.name." + boost::to_lower_copy(listener.listener) + ".";
}

// Empty if the name is as Kafka expects it.
std::string warning_about_name(const std::string& name, const Listeners& listeners) {
  const std::string lower = boost::to_lower_copy(name);
  const ConfigKey* const key = find_broker_key(name);
  // This client key is missing from the broker's key table, but inter-broker OAUTHBEARER obeys it.
  if (name.ends_with(".sasl.oauthbearer.header.urlencode")) return {};
  if (key == nullptr && lower.starts_with("listener.name.") &&
      (lower.contains(".ssl.") || lower.contains(".sasl.")))
    return "unknown key " + name + " has no effect";
  if (key == nullptr || !is_security_key(name)) return {};
  const auto listener = std::ranges::find_if(listeners.bound, [&](const ListenerEndpoint& each) {
    return lower.starts_with(prefix_of(each));
  });
  if (name != key->name && listener == listeners.bound.end())
    return name + " has no effect, because this broker has no listener of that name";
  if (std::string_view(key->name) == "sasl.jaas.config" &&
      (name == key->name || lower == prefix_of(*listener) + key->name))
    return name + " has no effect without the prefix listener.name.<listener>.<mechanism>.";
  if (!is_name_of(*key, name)) return name + " has no effect with this prefix";
  if (name != lower)
    return name + " applies here, but Kafka would ignore it. Write it in lower case";
  return {};
}

}  // namespace

std::vector<std::string> security_warnings(const Properties& given, const Listeners& listeners) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : given)
    if (std::string warning = warning_about_name(name, listeners); !warning.empty())
      warnings.push_back(std::move(warning));
  const auto client_auth = given.find("ssl.client.auth");
  if (client_auth == given.end() || trimmed(client_auth->second) == "none") return warnings;
  ConfigSources sources;
  sources.fixed = given;
  for (const ListenerEndpoint& listener : listeners.bound)
    if (listener.protocol == SecurityProtocol::SASL_SSL &&
        !sources.of_listener(listener.listener, "ssl.client.auth"))
      warnings.push_back("ssl.client.auth does not apply to the SASL_SSL listener " +
                         listener.listener + ". Set " + prefix_of(listener) +
                         "ssl.client.auth to require client certificates there");
  return warnings;
}

}  // namespace quokka
