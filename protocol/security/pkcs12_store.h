// Reads PKCS12 files as Java does: as entries with aliases. OpenSSL's PKCS12_parse knows only one
// key, and takes every other certificate for a part of its chain.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/key_store.h"

namespace quokka {

// Returns the keys that one of the two passwords decrypts, in the order of the file.
Result<std::vector<KeyEntry>> read_pkcs12_key_store(std::string_view content,
                                                    const std::string& password,
                                                    const std::string& key_password);
// Returns the certificates that carry Java's trust attribute, and the certificate of each key.
Result<std::vector<Certificate>> read_pkcs12_trust_store(std::string_view content,
                                                         const std::string& password,
                                                         bool may_be_empty);

}  // namespace quokka
