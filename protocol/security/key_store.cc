#include "protocol/security/key_store.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <algorithm>

#include "protocol/base/bytes.h"
#include "protocol/base/owned.h"
#include "protocol/security/java_key_store.h"

namespace quokka {
namespace {

int give_password(char* into, int size, int /*writing*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  if (text.size() > static_cast<size_t>(size)) return -1;
  std::copy(text.begin(), text.end(), into);
  return static_cast<int>(text.size());
}

std::string reason() {
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  const char* text = ERR_reason_error_string(error);
  return text == nullptr ? "unknown format" : text;
}

Result<KeyStore> read_pem(std::string_view content, const std::string& key_password) {
  KeyStore store;
  const auto bio = [&] {
    return Owned<BIO, BIO_free>(BIO_new_mem_buf(content.data(), static_cast<int>(content.size())));
  };
  if (content.find("PRIVATE KEY-----") != std::string_view::npos) {
    std::string password = key_password;
    store.key.reset(PEM_read_bio_PrivateKey(bio().get(), nullptr, &give_password, &password));
    if (!store.key)
      return invalid_config("the private key cannot be read (" + reason() +
                            "); is its password right?");
  }
  std::vector<Certificate> certificates;
  const auto text = bio();
  while (x509_st* certificate = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr))
    certificates.emplace_back(certificate);
  ERR_clear_error();  // the last read always fails with "no start line"
  store.chain = std::move(certificates);
  return store;
}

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
  OSSL_PROVIDER* const legacy_ = OSSL_PROVIDER_load(nullptr, "legacy");
  OSSL_PROVIDER* const default_ = OSSL_PROVIDER_load(nullptr, "default");
};

Result<KeyStore> read_pkcs12(std::string_view content, const std::string& password) {
  load_legacy_ciphers();
  const auto* begin = reinterpret_cast<const unsigned char*>(content.data());
  const Owned<PKCS12, PKCS12_free> parsed(
      d2i_PKCS12(nullptr, &begin, static_cast<long>(content.size())));
  if (!parsed) return invalid_config("it is neither PEM nor PKCS12 nor JKS");
  evp_pkey_st* key = nullptr;
  x509_st* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(parsed.get(), password.c_str(), &key, &certificate, &others) != 1)
    return invalid_config("it cannot be opened (" + reason() + "); is the password right?");
  KeyStore store;
  store.key.reset(key);
  if (certificate != nullptr) store.chain.emplace_back(certificate);
  // The certificates come in the reverse order of the file.
  for (int i = sk_X509_num(others) - 1; i >= 0; --i)
    store.chain.emplace_back(sk_X509_value(others, i));
  sk_X509_free(others);
  return store;
}

}  // namespace

void load_legacy_ciphers() { static const Providers loaded; }

void KeyDeleter::operator()(evp_pkey_st* key) const { EVP_PKEY_free(key); }
void CertificateDeleter::operator()(x509_st* certificate) const { X509_free(certificate); }

Result<KeyStore> read_key_store(std::string_view content, std::string_view password,
                                std::string_view key_password) {
  if (content.size() > kStoreBytesMax) return invalid_config("it has more than 64 MiB");
  if (content.find("-----BEGIN ") != std::string_view::npos)
    return read_pem(content, std::string(key_password.empty() ? password : key_password));
  if (is_java_key_store(content))
    return read_java_key_store(content, password, key_password.empty() ? password : key_password);
  return read_pkcs12(content, std::string(password));
}

}  // namespace quokka
