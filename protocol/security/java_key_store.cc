#include "protocol/security/java_key_store.h"

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/owned.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr uint32_t kMagic = 0xFEEDFEED;
constexpr size_t kDigestBytes = 20;
constexpr int32_t kEntriesMax = 100'000;

std::vector<uint8_t> sha1(std::initializer_list<Bytes> parts) {
  std::vector<uint8_t> all, digest(kDigestBytes);
  for (const Bytes part : parts) all.insert(all.end(), part.begin(), part.end());
  EVP_Digest(all.data(), all.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  return digest;
}

// Converts to UTF-16, as Java hashes it. Keystore passwords are assumed to be ASCII.
std::vector<uint8_t> as_java_text(std::string_view password) {
  std::vector<uint8_t> text;
  for (const char c : password) {
    text.push_back(0);
    text.push_back(static_cast<uint8_t>(c));
  }
  return text;
}

class Fields {
 public:
  explicit Fields(Bytes bytes) : left_(bytes) {}
  bool ok() const { return ok_; }
  Bytes bytes(size_t count) {
    if (!ok_ || count > left_.size()) {
      ok_ = false;
      return {};
    }
    const Bytes taken = left_.first(count);
    left_ = left_.subspan(count);
    return taken;
  }
  template <class Number>
  Number number() {
    const Bytes raw = bytes(sizeof(Number));
    return ok_ ? load_be<Number>(raw.data()) : Number{};
  }
  void skip_text() { bytes(number<uint16_t>()); }
  Bytes sized() { return bytes(number<uint32_t>()); }

 private:
  Bytes left_;
  bool ok_ = true;
};

Certificate take_certificate(Fields& fields) {
  fields.skip_text();
  const Bytes der = fields.sized();
  const unsigned char* at = der.data();
  return fields.ok() ? Certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size()))) : nullptr;
}

// Decrypts a key with Sun's proprietary cipher. Its key stream is a chain of SHA-1 digests, each
// over the password and the previous digest. The chain starts from the salt in front of the key.
PrivateKey open_key(Bytes encrypted, const std::vector<uint8_t>& password) {
  const unsigned char* at = encrypted.data();
  const Owned<X509_SIG, X509_SIG_free> wrapped(
      d2i_X509_SIG(nullptr, &at, static_cast<long>(encrypted.size())));
  if (!wrapped) return nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(wrapped.get(), nullptr, &octets);
  const Bytes sealed(ASN1_STRING_get0_data(octets),
                     static_cast<size_t>(ASN1_STRING_length(octets)));
  std::vector<uint8_t> key, digest;
  bool is_right = false;
  if (sealed.size() > 2 * kDigestBytes) {
    const Bytes hidden = sealed.subspan(kDigestBytes, sealed.size() - 2 * kDigestBytes);
    digest.assign(sealed.begin(), sealed.begin() + kDigestBytes);
    for (size_t i = 0; i < hidden.size(); ++i) {
      if (i % kDigestBytes == 0) digest = sha1({password, digest});
      key.push_back(hidden[i] ^ digest[i % kDigestBytes]);
    }
    is_right = are_equal_secrets(sha1({password, key}), sealed.last(kDigestBytes));
  }
  if (!is_right) return nullptr;
  const unsigned char* plain = key.data();
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(
      d2i_PKCS8_PRIV_KEY_INFO(nullptr, &plain, static_cast<long>(key.size())));
  return PrivateKey(info ? EVP_PKCS82PKEY(info.get()) : nullptr);
}

struct JksEntry {
  std::optional<Bytes> encrypted_key;  // nullopt for a trusted certificate entry
  std::vector<Certificate> chain;
};

// The entries refer to `content`.
Result<std::vector<JksEntry>> jks_entries(std::string_view content, std::string_view password) {
  const Error damaged = invalid_config("the JKS file is damaged");
  const Bytes all = bytes_of(content);
  if (all.size() < 12 + kDigestBytes) return damaged;
  const Bytes body = all.first(all.size() - kDigestBytes);
  // Without a password, Java also reads the certificates and skips the integrity check.
  if (!password.empty() &&
      !are_equal_secrets(sha1({as_java_text(password), bytes_of("Mighty Aphrodite"), body}),
                         all.last(kDigestBytes)))
    return invalid_config("the password of the JKS file is wrong, or the file is damaged");
  Fields fields(body.subspan(4));
  const auto version = fields.number<int32_t>(), count = fields.number<int32_t>();
  if (version != 2 || count < 0 || count > kEntriesMax)
    return invalid_config(
        "the JKS file is not of version 2; keytool -importkeystore converts it to PKCS12");
  std::vector<JksEntry> entries;
  for (int32_t i = 0; i < count; ++i) {
    const auto kind = fields.number<int32_t>();
    fields.skip_text();
    fields.number<int64_t>();
    if (kind != 1 && kind != 2) return damaged;
    JksEntry& entry = entries.emplace_back();
    if (kind == 1) entry.encrypted_key = fields.sized();
    const int32_t length = kind == 1 ? fields.number<int32_t>() : 1;
    for (int32_t link = 0; link < length && fields.ok(); ++link) {
      entry.chain.push_back(take_certificate(fields));
      if (!entry.chain.back()) return damaged;
    }
    if (!fields.ok()) return damaged;
  }
  return entries;
}

}  // namespace

bool is_java_key_store(std::string_view content) {
  return content.size() >= 4 &&
         load_be<uint32_t>(reinterpret_cast<const uint8_t*>(content.data())) == kMagic;
}

Result<KeyStore> read_java_key_store(std::string_view content, std::string_view password,
                                     std::string_view key_password) {
  Result<std::vector<JksEntry>> entries = jks_entries(content, password);
  if (!entries) return entries.error();
  KeyStore store;
  const auto first_key = std::ranges::find_if(
      *entries, [](const JksEntry& each) { return each.encrypted_key.has_value(); });
  if (first_key == entries->end()) return store;
  store.key = open_key(*first_key->encrypted_key, as_java_text(key_password));
  if (!store.key)
    return invalid_config("the password of the key in the JKS file is wrong (ssl.key.password)");
  store.chain = std::move(first_key->chain);
  return store;
}

Result<std::vector<Certificate>> read_java_trust_store(std::string_view content,
                                                       std::string_view password) {
  Result<std::vector<JksEntry>> entries = jks_entries(content, password);
  if (!entries) return entries.error();
  std::vector<Certificate> trusted;
  for (JksEntry& each : *entries)
    if (!each.chain.empty()) trusted.push_back(std::move(each.chain.front()));
  return trusted;
}

}  // namespace quokka
