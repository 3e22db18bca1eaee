// The password of a user who logs in with SCRAM, as kafka-configs is given it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

// Numbers of requests; nullopt and "" for what is none.
std::optional<int8_t> mechanism_number(std::string_view mechanism);
std::string mechanism_numbered(int8_t number);

struct NewCredential {
  std::string mechanism;
  int32_t iterations = 0;
  std::vector<uint8_t> salt, salted_password;
};

// `words`: "iterations=8192,password=secret" or "password=secret". The password is salted here, and
// no broker sees it.
Result<NewCredential> new_credential(const std::string& mechanism, std::string_view words);

}  // namespace quokka
