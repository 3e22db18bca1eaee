// Reads JKS, the default keystore format of Java's keytool before Java 9, and its variant JCEKS:
//
//   file        := (0xFEEDFEED | 0xCECECECE) version:int32 count:int32 entry... digest
//   entry       := 1 alias:text time:int64 key:bytes chain:int32 certificate...   (private key)
//                | 2 alias:text time:int64 certificate                    (trusted certificate)
//                | 3 alias:text time:int64 serialized-java-object   (secret key, JCEKS only)
//   certificate := "X.509":text der:bytes
//
// A text has an int16 length prefix, and bytes have an int32 one. The digest is the SHA-1 of the
// store password, "Mighty Aphrodite" and all preceding bytes. A private key is encrypted with its
// own password.
#pragma once

#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/key_store.h"

namespace quokka {

bool is_java_key_store(std::string_view content);

// Returns the keys that `key_password` decrypts. Fails with INVALID_CONFIG if a password is wrong
// or the file is corrupt.
Result<std::vector<KeyEntry>> read_java_key_store(std::string_view content,
                                                  std::string_view password,
                                                  std::string_view key_password);
// Returns the trusted certificate entries, and the first certificate of each key entry.
Result<std::vector<Certificate>> read_java_trust_store(std::string_view content,
                                                       std::string_view password);

}  // namespace quokka
