// An error or a warning about the configs of a broker.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quokka {

struct ConfigProblem {
  enum class Severity : uint8_t { error, warning };

  Severity severity = Severity::error;
  std::string key;      // as it was given; "" if the problem belongs to no single key
  std::string message;  // never contains a secret

  bool is_error() const { return severity == Severity::error; }
};

inline ConfigProblem config_error(std::string key, std::string message) {
  return {ConfigProblem::Severity::error, std::move(key), std::move(message)};
}
inline ConfigProblem config_warning(std::string key, std::string message) {
  return {ConfigProblem::Severity::warning, std::move(key), std::move(message)};
}

// Returns the words of a message that may be config keys, in their order.
std::vector<std::string> keys_in(std::string_view message);

}  // namespace quokka
