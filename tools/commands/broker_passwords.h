// Encrypts the passwords among the broker configs that kafka-configs writes directly to ZooKeeper.
// The broker decrypts them when it starts.
#pragma once

#include <map>
#include <string>

#include "protocol/base/result.h"

namespace quokka {

// Returns the configs with their passwords encrypted. The password.encoder.* keys control the
// encryption, and are removed. Fails with INVALID_REQUEST if the secret is missing, and with
// INVALID_CONFIG if an encoder config is unusable.
Result<std::map<std::string, std::string>> with_encrypted_passwords(
    const std::map<std::string, std::string>& settings);

}  // namespace quokka
