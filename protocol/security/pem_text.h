// Reads PEM text in every layout that Kafka accepts. A properties file joins continued lines, so a
// key or certificate often arrives on one line, while OpenSSL insists on line breaks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/key_store.h"

namespace quokka {

bool is_pem(std::string_view content);

// Returns the certificates in the order of the text, up to the first damaged one.
std::vector<Certificate> certificates_in_pem(std::string_view content);
// Returns the first private key, or nullptr if there is none. INVALID_CONFIG if it cannot be read.
Result<PrivateKey> private_key_in_pem(std::string_view content, std::string_view password);

}  // namespace quokka
