// Reads the certificates that Java trusts when it uses a file as a truststore.
//
//   PEM       every certificate
//   JKS       trusted certificate entries, and the first certificate of each key entry
//   JCEKS     the same
//   PKCS12    certificates that carry Java's trust attribute, and the certificate of each key
//
// The issuers in the chain of a key entry are not trusted. Private keys are never decrypted.
#pragma once

#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/security/key_store.h"

namespace quokka {

// The result is never empty. An INVALID_CONFIG error describes the problem, and never shows the
// password.
// A store in which Java finds no certificate is an error, unless `may_be_empty` is set.
Result<std::vector<Certificate>> read_trust_store(std::string_view content,
                                                  std::string_view password,
                                                  bool may_be_empty = false);

}  // namespace quokka
