// Reads private keys and certificates from keystores in PEM, PKCS12 (including the variant that
// Java 8 wrote), JKS and JCEKS. The format is detected from the content. ssl.keystore.type is
// ignored, because it is often wrong.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

struct evp_pkey_st;
struct x509_st;

namespace quokka {

struct KeyDeleter {
  void operator()(evp_pkey_st* key) const;
};
struct CertificateDeleter {
  void operator()(x509_st* certificate) const;
};
using PrivateKey = std::unique_ptr<evp_pkey_st, KeyDeleter>;
using Certificate = std::unique_ptr<x509_st, CertificateDeleter>;

inline constexpr size_t kStoreBytesMax = 64 << 20;
inline constexpr size_t kStoreKeysMax = 256;
Error too_many_keys();

// Makes the ciphers of Java 8's PKCS12 files available for the rest of the process. Thread-safe.
void load_legacy_ciphers();

struct KeyEntry {
  std::string alias;  // empty in PEM
  PrivateKey key;
  std::vector<Certificate> chain;  // the key's own certificate, followed by its issuers
};

// Returns the private keys that have a certificate, in the order of the file. Each chain has only
// the certificates that belong to its key. `password` opens the keystore. `key_password` decrypts
// the keys, and defaults to `password` if it is empty. Keys that cannot be decrypted are skipped,
// and it is an error if none can be. Errors are INVALID_CONFIG and never show a password.
Result<std::vector<KeyEntry>> read_key_store(std::string_view content, std::string_view password,
                                             std::string_view key_password);

// Appends the candidates that have signed a certificate of the chain, directly or indirectly. A
// cross-signed CA contributes all its certificates.
void append_issuers(std::vector<Certificate>& chain, const std::vector<Certificate>& candidates);

}  // namespace quokka
