#include "broker/config/record_viewer_config.h"

namespace quokka {

RecordViewerConfig record_viewer_config(const ConfigSources& sources) {
  ConfigSources file;
  file.fixed = sources.fixed;
  return {file.effective("quokka.admin.records.enable") == "true",
          file.effective("quokka.admin.records.password").value_or("")};
}

std::string client_security_of(const BrokerConfig& config) {
  if (config.has_authorizer) return "an authorizer";
  for (const ListenerEndpoint& each : config.listeners.bound)
    if (each.protocol != SecurityProtocol::PLAINTEXT)
      return "the " + std::string(name(each.protocol)) + " listener " + each.listener;
  return {};
}

}  // namespace quokka
