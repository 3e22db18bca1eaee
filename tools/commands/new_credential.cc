#include "tools/commands/new_credential.h"

#include <utility>

#include "protocol/base/text_parts.h"
#include "protocol/security/scram.h"

namespace quokka {
namespace {

constexpr std::pair<int8_t, std::string_view> kMechanisms[] = {{1, "SCRAM-SHA-256"},
                                                               {2, "SCRAM-SHA-512"}};
constexpr size_t kSaltBytes = 20;

}  // namespace

std::optional<int8_t> mechanism_number(std::string_view mechanism) {
  for (const auto& [number, name] : kMechanisms)
    if (name == mechanism) return number;
  return std::nullopt;
}

std::string mechanism_numbered(int8_t wanted) {
  for (const auto& [number, name] : kMechanisms)
    if (number == wanted) return std::string(name);
  return {};
}

Result<NewCredential> new_credential(const std::string& mechanism, std::string_view words) {
  constexpr std::string_view kIterations = "iterations=", kPassword = "password=";
  const Error wrong =
      invalid_request("Invalid credential property " + mechanism + ": it needs the form " +
                      mechanism + "=[iterations=8192,password=...]");
  NewCredential credential{mechanism, kScramIterationsMin, random_bytes(kSaltBytes), {}};
  if (words.starts_with(kIterations)) {
    const size_t comma = words.find(',');
    const std::optional<int32_t> iterations =
        number_in<int32_t>(words.substr(kIterations.size(), comma - kIterations.size()));
    if (!iterations || comma == std::string_view::npos) return wrong;
    if (*iterations != -1) credential.iterations = *iterations;
    words.remove_prefix(comma + 1);
  }
  if (!words.starts_with(kPassword)) return wrong;
  if (credential.iterations < kScramIterationsMin || credential.iterations > kScramIterationsMax)
    return invalid_request("Iterations " + std::to_string(credential.iterations) +
                           " must be from " + std::to_string(kScramIterationsMin) + " to " +
                           std::to_string(kScramIterationsMax) + " for " + mechanism);
  credential.salted_password = derive_key(*scram_digest(mechanism), words.substr(kPassword.size()),
                                          credential.salt, credential.iterations);
  return credential;
}

}  // namespace quokka
