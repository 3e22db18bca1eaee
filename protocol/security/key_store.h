// Private keys and certificates as users have them: PEM, PKCS12 (also as Java 8 wrote it), and JKS.
// The first bytes of a file tell its format. ssl.keystore.type is not asked, because it is often
// wrong.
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

// Makes the ciphers of Java 8's PKCS12 files available for the rest of the process. Any thread.
void load_legacy_ciphers();

struct KeyStore {
  PrivateKey key;                  // nullptr if there is none
  std::vector<Certificate> chain;  // of the key, its own certificate first
};

// `password` opens the file, `key_password` the key; "" is the same as `password`. INVALID_CONFIG
// says what is wrong, and never shows a password.
Result<KeyStore> read_key_store(std::string_view content, std::string_view password,
                                std::string_view key_password);

}  // namespace quokka
