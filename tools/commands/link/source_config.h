// Turns the file of --source-config into the security configs that a link stores.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

struct SourceConfigFile {
  Properties security;
  std::vector<std::string> ignored_keys;  // that have nothing to do with security
};

// `properties` are those of a Kafka client. Keystores, truststores and the JAAS file are read here
// and sent as text, because the brokers read no file for a link.
Result<SourceConfigFile> source_security_of(const Properties& properties);

}  // namespace quokka
