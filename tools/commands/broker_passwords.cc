#include "tools/commands/broker_passwords.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "protocol/base/text_parts.h"
#include "protocol/security/password_encoder.h"
#include "tools/cli/tool_properties.h"

namespace quokka {
namespace {

constexpr std::string_view kEncoder = "password.encoder.";
// These also match with a listener prefix, as in listener.name.internal.ssl.key.password.
constexpr std::string_view kPasswords[] = {
    "ssl.keystore.password",      "ssl.key.password", "ssl.truststore.password",
    "sasl.jaas.config",           "ssl.keystore.key", "ssl.keystore.certificate.chain",
    "ssl.truststore.certificates"};

bool is_password(std::string_view key) {
  return std::any_of(std::begin(kPasswords), std::end(kPasswords),
                     [key](std::string_view each) { return key.ends_with(each); });
}

Result<PasswordEncoding> encoding_in(const Properties& settings) {
  PasswordEncoding encoding;
  set_all(settings, {{"password.encoder.secret", &encoding.secret},
                     {"password.encoder.keyfactory.algorithm", &encoding.key_factory},
                     {"password.encoder.cipher.algorithm", &encoding.cipher}});
  int64_t bits = encoding.key_bits, iterations = encoding.iterations;
  for (const Status& set : {set_number(settings, "password.encoder.key.length", 8, bits),
                            set_number(settings, "password.encoder.iterations", 1024, iterations)})
    if (!set) return set.error();
  encoding.key_bits = static_cast<int32_t>(std::min<int64_t>(bits, INT32_MAX));
  encoding.iterations = static_cast<int32_t>(std::min<int64_t>(iterations, INT32_MAX));
  if (const Status usable = check_password_encoding(encoding); !usable) return usable.error();
  return encoding;
}

}  // namespace

Result<std::map<std::string, std::string>> with_encrypted_passwords(
    const std::map<std::string, std::string>& settings) {
  std::map<std::string, std::string> stored;
  std::vector<std::string> passwords;
  for (const auto& [key, value] : settings) {
    if (!key.starts_with(kEncoder)) stored[key] = value;
    if (is_password(key)) passwords.push_back(key);
  }
  if (passwords.empty()) return stored;
  if (!settings.contains("password.encoder.secret"))
    return invalid_request("password.encoder.secret must be specified to update " +
                           joined(passwords, ", ") +
                           ": passwords are stored encrypted, and the broker needs the same secret "
                           "in its server.properties");
  const Result<PasswordEncoding> encoding =
      encoding_in(Properties(settings.begin(), settings.end()));
  if (!encoding) return encoding.error();
  for (const std::string& key : passwords) {
    Result<std::string> encoded = encode_password(*encoding, stored.at(key));
    if (!encoded) return encoded.error();
    stored[key] = *std::move(encoded);
  }
  return stored;
}

}  // namespace quokka
