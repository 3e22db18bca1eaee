// Turns the password that is given to kafka-configs into a SCRAM credential.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Convert between mechanism names and their codes in the wire protocol. An unknown mechanism gives
// nullopt or "".
std::optional<int8_t> mechanism_number(std::string_view mechanism);
std::string mechanism_numbered(int8_t number);

struct NewCredential {
  std::string mechanism;
  int32_t iterations = 0;
  std::vector<uint8_t> salt, salted_password;
};

// `words` has the form "iterations=8192,password=secret" or "password=secret". The password is
// salted here, so no broker sees it.
Result<NewCredential> new_credential(const std::string& mechanism, std::string_view words);

}  // namespace quokka
