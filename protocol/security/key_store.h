// Reads private keys and certificates from keystores in PEM, PKCS12 (including the variant that
// Java 8 wrote) and JKS. The format is detected from the content. ssl.keystore.type is ignored,
// because it is often wrong.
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

// Makes the ciphers of Java 8's PKCS12 files available for the rest of the process. Thread-safe.
void load_legacy_ciphers();

struct KeyStore {
  PrivateKey key;                  // nullptr if there is none
  std::vector<Certificate> chain;  // begins with the key's own certificate
};

// `password` is the key store's password, and `key_password` decrypts the private key. If
// `key_password` is empty, `password` is used for both. An INVALID_CONFIG error describes the
// problem, and never shows a password.
Result<KeyStore> read_key_store(std::string_view content, std::string_view password,
                                std::string_view key_password);

}  // namespace quokka
