// The format JKS, in which Java's keytool kept keys before Java 9:
//
//   FEEDFEED version:int32 count:int32 entry... sha1 of the password, "Mighty Aphrodite" and all
//   before entry: 1 alias:text time:int64 key:bytes chain:int32 certificate...       a key; only
//   its owner's password opens it
//          2 alias:text time:int64 certificate                                a trusted certificate
//   certificate: "X.509":text der:bytes        text: length:int16, bytes: length:int32
#pragma once

#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/key_store.h"

namespace quokka {

bool is_java_key_store(std::string_view content);

// INVALID_CONFIG for a wrong password and a damaged file.
Result<KeyStore> read_java_key_store(std::string_view content, std::string_view password,
                                     std::string_view key_password);
// The trusted certificate entries, and the first certificate of each key entry.
Result<std::vector<Certificate>> read_java_trust_store(std::string_view content,
                                                       std::string_view password);

}  // namespace quokka
