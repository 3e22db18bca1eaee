// Passwords among the settings of brokers, which kafka-configs writes to ZooKeeper itself:
// encrypted, as the broker opens them when it starts.
#pragma once

#include <map>
#include <string>

#include "protocol/base/result.h"

namespace quokka {

// The settings with their passwords encrypted and without password.encoder.*, which says how and is
// not stored. INVALID_REQUEST if the secret is missing, INVALID_CONFIG if an encoder setting cannot
// be used.
Result<std::map<std::string, std::string>> with_encrypted_passwords(
    const std::map<std::string, std::string>& settings);

}  // namespace quokka
