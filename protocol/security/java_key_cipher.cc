#include "protocol/security/java_key_cipher.h"

#include <openssl/evp.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include <array>
#include <utility>

#include "protocol/base/owned.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr size_t kSha1Bytes = 20, kMd5Bytes = 16, kJceksSaltBytes = 8, kDesBlockBytes = 8;
constexpr const char* kJceksCipher = "1.3.6.1.4.1.42.2.19.1";  // PBEWithMD5AndTripleDES
constexpr long kJceksIterationsMax = 5'000'000;                // as in Java

Bytes octets_of(const ASN1_STRING* text) {
  return {ASN1_STRING_get0_data(text), static_cast<size_t>(ASN1_STRING_length(text))};
}

PrivateKey key_in_pkcs8(const std::vector<uint8_t>& der) {
  const unsigned char* at = der.data();
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> plain(
      d2i_PKCS8_PRIV_KEY_INFO(nullptr, &at, static_cast<long>(der.size())));
  return PrivateKey(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr);
}

// sealed := salt:20 hidden check:20. The key stream is a chain of SHA-1 digests, each over the
// password and the previous digest. The chain starts from the salt.
PrivateKey open_jks_key(Bytes sealed, const std::vector<uint8_t>& password) {
  if (sealed.size() <= 2 * kSha1Bytes) return nullptr;
  const Bytes hidden = sealed.subspan(kSha1Bytes, sealed.size() - 2 * kSha1Bytes);
  std::vector<uint8_t> key, digest(sealed.begin(), sealed.begin() + kSha1Bytes);
  for (size_t i = 0; i < hidden.size(); ++i) {
    if (i % kSha1Bytes == 0) digest = sha1_of_parts({password, digest});
    key.push_back(hidden[i] ^ digest[i % kSha1Bytes]);
  }
  if (!are_equal_secrets(sha1_of_parts({password, key}), sealed.last(kSha1Bytes))) return nullptr;
  return key_in_pkcs8(key);
}

// Each half of the salt is hashed with the password repeatedly. The two results are the 24 bytes
// of the Triple DES key, followed by the IV.
std::array<uint8_t, 2 * kMd5Bytes> jceks_key_and_iv(Bytes salt, long iterations,
                                                    std::string_view password) {
  std::array<uint8_t, 2 * kMd5Bytes> derived{};
  const Owned<EVP_MD, EVP_MD_free> md5(EVP_MD_fetch(nullptr, "MD5", nullptr));
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> hash(EVP_MD_CTX_new());
  for (size_t half = 0; half < 2; ++half) {
    uint8_t* const digest = derived.data() + half * kMd5Bytes;
    Bytes input = salt.subspan(half * salt.size() / 2, salt.size() / 2);
    for (long i = 0; i < iterations && EVP_DigestInit_ex2(hash.get(), md5.get(), nullptr) == 1;
         ++i) {
      EVP_DigestUpdate(hash.get(), input.data(), input.size());
      EVP_DigestUpdate(hash.get(), password.data(), password.size());
      EVP_DigestFinal_ex(hash.get(), digest, nullptr);
      input = Bytes(digest, kMd5Bytes);
    }
  }
  return derived;
}

PrivateKey open_jceks_key(const X509_ALGOR& cipher, Bytes sealed, std::string_view password) {
  const Owned<PBEPARAM, PBEPARAM_free> parameters(static_cast<PBEPARAM*>(
      ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), cipher.parameter)));
  if (!parameters) return nullptr;
  const Bytes salt = octets_of(parameters->salt);
  const long iterations = ASN1_INTEGER_get(parameters->iter);
  if (salt.size() != kJceksSaltBytes || iterations > kJceksIterationsMax) return nullptr;
  const auto derived = jceks_key_and_iv(salt, iterations, password);
  const Owned<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> des(EVP_CIPHER_CTX_new());
  std::vector<uint8_t> key(sealed.size() + kDesBlockBytes);
  int length = 0, last_length = 0;
  if (EVP_DecryptInit_ex(des.get(), EVP_des_ede3_cbc(), nullptr, derived.data(),
                         derived.data() + 3 * kDesBlockBytes) != 1 ||
      EVP_DecryptUpdate(des.get(), key.data(), &length, sealed.data(),
                        static_cast<int>(sealed.size())) != 1 ||
      EVP_DecryptFinal_ex(des.get(), key.data() + length, &last_length) != 1)
    return nullptr;
  key.resize(static_cast<size_t>(length + last_length));
  return key_in_pkcs8(key);
}

}  // namespace

std::vector<std::vector<uint8_t>> java_password_forms(std::string_view password) {
  std::vector<std::vector<uint8_t>> forms(1);
  for (const char c : password) forms[0].insert(forms[0].end(), {0, static_cast<uint8_t>(c)});
  if (password.empty()) return forms;
  int length = 0;
  unsigned char* const utf16 =
      OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &length);
  if (utf16 == nullptr) return forms;
  std::vector<uint8_t> decoded(utf16, utf16 + length - 2);  // without the terminator
  OPENSSL_free(utf16);
  if (decoded != forms[0]) forms.push_back(std::move(decoded));
  return forms;
}

std::vector<uint8_t> sha1_of_parts(std::initializer_list<Bytes> parts) {
  std::vector<uint8_t> all, digest(kSha1Bytes);
  for (const Bytes part : parts) all.insert(all.end(), part.begin(), part.end());
  EVP_Digest(all.data(), all.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  return digest;
}

PrivateKey open_java_key(Bytes encrypted, std::string_view password) {
  const unsigned char* at = encrypted.data();
  const Owned<X509_SIG, X509_SIG_free> wrapped(
      d2i_X509_SIG(nullptr, &at, static_cast<long>(encrypted.size())));
  if (!wrapped) return nullptr;
  const X509_ALGOR* cipher = nullptr;
  const ASN1_OCTET_STRING* sealed = nullptr;
  X509_SIG_get0(wrapped.get(), &cipher, &sealed);
  const Owned<ASN1_OBJECT, ASN1_OBJECT_free> jceks(OBJ_txt2obj(kJceksCipher, 1));
  if (OBJ_cmp(cipher->algorithm, jceks.get()) == 0)
    return open_jceks_key(*cipher, octets_of(sealed), password);
  for (const std::vector<uint8_t>& form : java_password_forms(password))
    if (PrivateKey key = open_jks_key(octets_of(sealed), form)) return key;
  return nullptr;
}

}  // namespace quokka
