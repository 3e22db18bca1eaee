#include "protocol/security/pkcs12_store.h"

#include <openssl/pkcs12.h>

#include <algorithm>
#include <set>
#include <utility>

#include "protocol/base/owned.h"

namespace quokka {
namespace {

// keytool marks trusted certificate entries with this attribute (Oracle's trustedKeyUsage).
constexpr const char* kJavaTrustAttribute = "2.16.840.1.113894.746875.1.1";

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

struct Pkcs12Bags {
  std::vector<Owned<STACK_OF(PKCS12_SAFEBAG), free_bags>> safes;  // own the bags below
  std::vector<PKCS12_SAFEBAG*> keys, certificates;
};

// The attribute that links a key to its certificate. Empty if the bag has none.
std::string local_key_id(const PKCS12_SAFEBAG* bag) {
  const ASN1_TYPE* const id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id == nullptr || id->type != V_ASN1_OCTET_STRING) return {};
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(id->value.octet_string)),
          static_cast<size_t>(ASN1_STRING_length(id->value.octet_string))};
}

bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
  const Owned<ASN1_OBJECT, ASN1_OBJECT_free> mark(OBJ_txt2obj(kJavaTrustAttribute, 1));
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

std::string friendly_name(PKCS12_SAFEBAG* bag) {
  char* const name = PKCS12_get_friendlyname(bag);
  std::string text = name == nullptr ? "" : name;
  OPENSSL_free(name);
  return text;
}

constexpr const char* kUnopenedPkcs12 = "it cannot be opened; is the password right?";

Result<Pkcs12Bags> bags_of_pkcs12(std::string_view content, const std::string& password) {
  load_legacy_ciphers();
  const auto* begin = reinterpret_cast<const unsigned char*>(content.data());
  const Owned<PKCS12, PKCS12_free> store(
      d2i_PKCS12(nullptr, &begin, static_cast<long>(content.size())));
  if (!store) return invalid_config("it is not a PEM, PKCS12, JKS or JCEKS file");
  const Error unopened = invalid_config(kUnopenedPkcs12);
  // PKCS12 has two encodings of an empty password.
  const char* secret = password.c_str();
  if (PKCS12_mac_present(store.get()) == 1 && PKCS12_verify_mac(store.get(), secret, -1) != 1) {
    if (!password.empty() || PKCS12_verify_mac(store.get(), nullptr, 0) != 1) return unopened;
    secret = nullptr;
  }
  const Owned<STACK_OF(PKCS7), free_safes> safes(PKCS12_unpack_authsafes(store.get()));
  if (!safes) return unopened;
  Pkcs12Bags found;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    PKCS7* const safe = sk_PKCS7_value(safes.get(), i);
    const auto& bags = found.safes.emplace_back(PKCS7_type_is_encrypted(safe)
                                                    ? PKCS12_unpack_p7encdata(safe, secret, -1)
                                                    : PKCS12_unpack_p7data(safe));
    if (!bags) return unopened;
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k) {
      PKCS12_SAFEBAG* const bag = sk_PKCS12_SAFEBAG_value(bags.get(), k);
      const int kind = PKCS12_SAFEBAG_get_nid(bag);
      if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) found.keys.push_back(bag);
      if (kind == NID_certBag) found.certificates.push_back(bag);
    }
  }
  return found;
}

PrivateKey open_key_bag(const PKCS12_SAFEBAG* bag, const std::string& password) {
  if (PKCS12_SAFEBAG_get_nid(bag) == NID_keyBag)
    return PrivateKey(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag)));
  Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> plain(
      PKCS12_decrypt_skey(bag, password.c_str(), -1));
  if (!plain && password.empty()) plain.reset(PKCS12_decrypt_skey(bag, nullptr, 0));
  return PrivateKey(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr);
}

// The certificates with this key id come first: a renewed certificate has the same key as the old
// one, which the file may still contain.
std::vector<Certificate> certificates_for_key(const Pkcs12Bags& bags, const std::string& key_id) {
  std::vector<PKCS12_SAFEBAG*> ordered = bags.certificates;
  std::stable_partition(ordered.begin(), ordered.end(),
                        [&](const PKCS12_SAFEBAG* bag) { return local_key_id(bag) == key_id; });
  std::vector<Certificate> certificates;
  for (const PKCS12_SAFEBAG* bag : ordered)
    if (Certificate each{PKCS12_SAFEBAG_get1_cert(bag)}) certificates.push_back(std::move(each));
  return certificates;
}

}  // namespace

Result<std::vector<KeyEntry>> read_pkcs12_key_store(std::string_view content,
                                                    const std::string& password,
                                                    const std::string& key_password) {
  const Result<Pkcs12Bags> bags = bags_of_pkcs12(content, password);
  if (!bags) return bags.error();
  if (bags->keys.size() > kStoreKeysMax) return too_many_keys();
  std::vector<KeyEntry> entries;
  int unnamed = 0;  // Java numbers the entries that have no alias.
  for (PKCS12_SAFEBAG* bag : bags->keys) {
    std::string alias = friendly_name(bag);
    if (alias.empty()) alias = std::to_string(++unnamed);
    PrivateKey key = open_key_bag(bag, key_password);
    if (!key && password != key_password) key = open_key_bag(bag, password);
    if (key)
      entries.push_back(
          {std::move(alias), std::move(key), certificates_for_key(*bags, local_key_id(bag))});
  }
  if (entries.empty() && !bags->keys.empty())
    return invalid_config("the password of the key in the PKCS12 file is wrong (ssl.key.password)");
  return entries;
}

Result<std::vector<Certificate>> read_pkcs12_trust_store(std::string_view content,
                                                         const std::string& password,
                                                         bool may_be_empty) {
  const Result<Pkcs12Bags> bags = bags_of_pkcs12(content, password);
  // Without a password, Java skips the encrypted certificates.
  if (!bags && may_be_empty && password.empty() && bags.error().message == kUnopenedPkcs12)
    return std::vector<Certificate>();
  if (!bags) return bags.error();
  std::set<std::string> key_ids;
  for (const PKCS12_SAFEBAG* bag : bags->keys) key_ids.insert(local_key_id(bag));
  key_ids.erase("");
  std::vector<Certificate> trusted;
  for (const PKCS12_SAFEBAG* bag : bags->certificates)
    if (is_marked_trusted(bag) || key_ids.contains(local_key_id(bag)))
      if (Certificate each{PKCS12_SAFEBAG_get1_cert(bag)}) trusted.push_back(std::move(each));
  if (trusted.empty() && !bags->certificates.empty() && !may_be_empty)
    return invalid_config(
        "no certificate in this PKCS12 file is marked as trusted, so Kafka would trust none of "
        "them. Import the CA with keytool -importcert, or use its PEM file as the truststore");
  return trusted;
}

}  // namespace quokka
