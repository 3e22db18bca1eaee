#include "protocol/security/key_store.h"

#include <openssl/err.h>
#include <openssl/provider.h>
#include <openssl/x509.h>

#include <algorithm>
#include <utility>

#include "protocol/security/certificate_path.h"
#include "protocol/security/java_key_store.h"
#include "protocol/security/pem_text.h"
#include "protocol/security/pkcs12_store.h"

namespace quokka {
namespace {

// Java 8 encrypted the certificates in PKCS12 files with 40-bit RC2, which OpenSSL 3 has only in
// its legacy provider. Once a provider is loaded like this, OpenSSL no longer loads the default one
// by itself, so both are loaded here.
class Providers {
 public:
  Providers() = default;
  ~Providers() {
    OSSL_PROVIDER_unload(legacy_);
    OSSL_PROVIDER_unload(default_);
  }
  Providers(const Providers&) = delete;
  Providers& operator=(const Providers&) = delete;

 private:
  // The OpenSSL in the archive does not know Red Hat's path.
  static OSSL_PROVIDER* load_legacy() {
    OSSL_PROVIDER* const found = OSSL_PROVIDER_load(nullptr, "legacy");
    return found != nullptr ? found
                            : OSSL_PROVIDER_load(nullptr, "/usr/lib64/ossl-modules/legacy.so");
  }

  OSSL_PROVIDER* const legacy_ = load_legacy();
  OSSL_PROVIDER* const default_ = OSSL_PROVIDER_load(nullptr, "default");
};

// The chains of the result still hold all certificates that the format offers for the key.
Result<std::vector<KeyEntry>> stored_keys(std::string_view content, std::string_view password,
                                          std::string_view key_password) {
  if (is_java_key_store(content)) return read_java_key_store(content, password, key_password);
  if (!is_pem(content))
    return read_pkcs12_key_store(content, std::string(password), std::string(key_password));
  Result<PrivateKey> key = private_key_in_pem(content, key_password);
  if (!key) return key.error();
  std::vector<KeyEntry> entries;
  if (*key) entries.push_back({"", *std::move(key), certificates_in_pem(content)});
  return entries;
}

Certificate share_certificate(const Certificate& certificate) {
  X509_up_ref(certificate.get());
  return Certificate(certificate.get());
}

// Empty if no certificate belongs to the key.
std::vector<Certificate> chain_of_key(const KeyEntry& stored) {
  const auto own = std::ranges::find_if(stored.chain, [&](const Certificate& each) {
    return X509_check_private_key(each.get(), stored.key.get()) == 1;
  });
  std::vector<Certificate> chain;
  if (own != stored.chain.end()) chain.push_back(share_certificate(*own));
  append_issuers(chain, stored.chain);
  return chain;
}

}  // namespace

void load_legacy_ciphers() { static const Providers loaded; }

void KeyDeleter::operator()(evp_pkey_st* key) const { EVP_PKEY_free(key); }
void CertificateDeleter::operator()(x509_st* certificate) const { X509_free(certificate); }

Error too_many_keys() {
  return invalid_config("it has more than " + std::to_string(kStoreKeysMax) + " private keys");
}

Result<std::vector<KeyEntry>> read_key_store(std::string_view content, std::string_view password,
                                             std::string_view key_password) {
  if (content.size() > kStoreBytesMax) return invalid_config("it has more than 64 MiB");
  Result<std::vector<KeyEntry>> keys =
      stored_keys(content, password, key_password.empty() ? password : key_password);
  ERR_clear_error();
  if (!keys || keys->empty()) return keys;
  for (KeyEntry& each : *keys) each.chain = chain_of_key(each);
  std::erase_if(*keys, [](const KeyEntry& each) { return each.chain.empty(); });
  if (keys->empty()) return invalid_config("no certificate in it belongs to the private key");
  return keys;
}

void append_issuers(std::vector<Certificate>& chain, const std::vector<Certificate>& candidates) {
  for (size_t i = 0; i < chain.size(); ++i) {
    X509* const issued = chain[i].get();
    for (const Certificate& each : candidates) {
      const auto is_same = [&each](const Certificate& listed) {
        return X509_cmp(listed.get(), each.get()) == 0;
      };
      if (chain.size() < kIntermediatesMax + 2 &&
          X509_NAME_cmp(X509_get_subject_name(each.get()), X509_get_issuer_name(issued)) == 0 &&
          std::ranges::none_of(chain, is_same) &&
          X509_verify(issued, X509_get0_pubkey(each.get())) == 1)
        chain.push_back(share_certificate(each));
    }
  }
  ERR_clear_error();
}

}  // namespace quokka
