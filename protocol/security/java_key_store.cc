#include "protocol/security/java_key_store.h"

#include <openssl/x509.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/security/crypto.h"
#include "protocol/security/java_key_cipher.h"

namespace quokka {
namespace {

constexpr uint32_t kJksMagic = 0xFEEDFEED, kJceksMagic = 0xCECECECE;
constexpr size_t kDigestBytes = 20;
constexpr int32_t kEntriesMax = 100'000;
constexpr int kSerializedDepthMax = 8;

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
  Bytes text() { return bytes(number<uint16_t>()); }
  Bytes sized() { return bytes(number<uint32_t>()); }

 private:
  Bytes left_;
  bool ok_ = true;
};

Certificate take_certificate(Fields& fields) {
  fields.text();
  const Bytes der = fields.sized();
  const unsigned char* at = der.data();
  return fields.ok() ? Certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size()))) : nullptr;
}

// A secret key is a javax.crypto.SealedObject in Java's serialization format, which has no length
// prefix. This skips one value of the kinds that such an object consists of.
bool skip_serialized(Fields& fields, int depth) {
  if (depth > kSerializedDepthMax) return false;
  const auto skip_nested = [&] { return skip_serialized(fields, depth + 1); };
  switch (fields.number<uint8_t>()) {
    case 0x70:  // null
      return true;
    case 0x71:  // reference := handle:int32
      fields.number<int32_t>();
      return fields.ok();
    case 0x72:  // class := name:text id:int64 flags:int8 count:int16 field... 0x78 superclass
      fields.text();
      fields.bytes(9);
      for (int left = fields.number<uint16_t>(); left > 0; --left) {
        fields.bytes(1);  // field := type:int8 name:text class-name
        fields.text();
        if (!skip_nested()) return false;
      }
      return fields.number<uint8_t>() == 0x78 && skip_nested();
    case 0x73:  // object := class, and the four fields of a SealedObject
      return skip_nested() && skip_nested() && skip_nested() && skip_nested() && skip_nested();
    case 0x74:  // string := text
      fields.text();
      return fields.ok();
    case 0x75:  // byte array := class bytes
      if (!skip_nested()) return false;
      fields.sized();
      return fields.ok();
    default:
      return false;
  }
}

struct JksEntry {
  std::string alias;
  std::optional<Bytes> encrypted_key;  // nullopt for a trusted certificate entry
  std::vector<Certificate> chain;
};

// The entries refer to `content`.
Result<std::vector<JksEntry>> jks_entries(std::string_view content, std::string_view password) {
  const Error damaged = invalid_config("the JKS or JCEKS file is damaged");
  const Bytes all = bytes_of(content);
  if (all.size() < 12 + kDigestBytes) return damaged;
  const Bytes body = all.first(all.size() - kDigestBytes);
  // Without a password, Java also reads the certificates and skips the integrity check.
  const auto fits_digest = [&](const std::vector<uint8_t>& form) {
    return are_equal_secrets(sha1_of_parts({form, bytes_of("Mighty Aphrodite"), body}),
                             all.last(kDigestBytes));
  };
  if (!password.empty() && std::ranges::none_of(java_password_forms(password), fits_digest))
    return invalid_config("the password of the JKS or JCEKS file is wrong, or the file is damaged");
  Fields fields(body.subspan(4));
  const auto version = fields.number<int32_t>(), count = fields.number<int32_t>();
  if (version != 2 || count < 0 || count > kEntriesMax)
    return invalid_config(
        "the JKS or JCEKS file is not of version 2; keytool -importkeystore converts it to PKCS12");
  std::vector<JksEntry> entries;
  for (int32_t i = 0; i < count; ++i) {
    const auto kind = fields.number<int32_t>();
    const Bytes alias = fields.text();
    fields.number<int64_t>();
    constexpr uint32_t kSerializationHeader = 0xACED0005;
    if (kind == 3 && fields.number<uint32_t>() == kSerializationHeader &&
        skip_serialized(fields, 0))
      continue;
    if (kind != 1 && kind != 2) return damaged;
    JksEntry& entry = entries.emplace_back();
    entry.alias.assign(alias.begin(), alias.end());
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
  const auto magic = Fields(bytes_of(content)).number<uint32_t>();
  return magic == kJksMagic || magic == kJceksMagic;
}

Result<std::vector<KeyEntry>> read_java_key_store(std::string_view content,
                                                  std::string_view password,
                                                  std::string_view key_password) {
  Result<std::vector<JksEntry>> entries = jks_entries(content, password);
  if (!entries) return entries.error();
  std::erase_if(*entries, [](const JksEntry& each) { return !each.encrypted_key; });
  if (entries->size() > kStoreKeysMax) return too_many_keys();
  std::vector<KeyEntry> keys;
  for (JksEntry& each : *entries)
    if (PrivateKey key = open_java_key(*each.encrypted_key, key_password))
      keys.push_back({std::move(each.alias), std::move(key), std::move(each.chain)});
  if (keys.empty() && !entries->empty())
    return invalid_config(
        "the password of the key in the JKS or JCEKS file is wrong (ssl.key.password)");
  return keys;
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
