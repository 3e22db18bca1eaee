// The configs of the dashboard's record viewer.
#pragma once

#include <string>

#include "broker/config/broker_config.h"

namespace quokka {

struct RecordViewerConfig {
  bool shows_records = false;
  std::string records_password;  // empty if none is set
};

// Reads only server.properties and its overrides, so that no client can turn the viewer on.
RecordViewerConfig record_viewer_config(const ConfigSources& sources);

// Returns one security feature of this broker for an error message, such as "the SSL listener
// EXTERNAL". Returns "" if the broker has no TLS listener, no SASL listener and no authorizer.
std::string client_security_of(const BrokerConfig& config);

}  // namespace quokka
