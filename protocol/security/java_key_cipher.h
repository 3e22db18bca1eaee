// Decrypts the private keys in JKS and JCEKS files, which use two proprietary ciphers of Sun.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/security/key_store.h"

namespace quokka {

// Returns the forms in which Java may have hashed the password: its characters in UTF-16, and for
// text that is not ASCII also its bytes as characters, which is how Kafka reads a properties file.
std::vector<std::vector<uint8_t>> java_password_forms(std::string_view password);
std::vector<uint8_t> sha1_of_parts(std::initializer_list<Bytes> parts);

// `encrypted` is a PKCS8 EncryptedPrivateKeyInfo, which names its cipher. Returns nullptr if the
// password is wrong or the key is damaged.
PrivateKey open_java_key(Bytes encrypted, std::string_view password);

}  // namespace quokka
