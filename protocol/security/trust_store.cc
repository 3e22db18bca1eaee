#include "protocol/security/trust_store.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <set>
#include <string>
#include <utility>

#include "protocol/base/owned.h"
#include "protocol/security/java_key_store.h"

namespace quokka {
namespace {

// keytool marks trusted certificate entries with this attribute (Oracle's trustedKeyUsage).
constexpr const char* kJavaTrustAttribute = "2.16.840.1.113894.746875.1.1";

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

std::vector<Certificate> trusted_in_pem(std::string_view content) {
  std::vector<Certificate> trusted;
  const Owned<BIO, BIO_free> text(
      BIO_new_mem_buf(content.data(), static_cast<int>(content.size())));
  while (X509* certificate = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr))
    trusted.emplace_back(certificate);
  ERR_clear_error();  // The end of the text is reported as an error.
  return trusted;
}

// The attribute that links a key to its certificate. Empty if the bag has none.
std::string local_key_id(const PKCS12_SAFEBAG* bag) {
  const ASN1_TYPE* const id = PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id == nullptr || id->type != V_ASN1_OCTET_STRING) return {};
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(id->value.octet_string)),
          static_cast<size_t>(ASN1_STRING_length(id->value.octet_string))};
}

struct Pkcs12Entries {
  struct CertificateBag {
    Certificate certificate;
    std::string key_id;
    bool is_marked_trusted = false;
  };

  void add(const PKCS12_SAFEBAG* bag) {
    const int kind = PKCS12_SAFEBAG_get_nid(bag);
    if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) {
      if (std::string id = local_key_id(bag); !id.empty()) key_ids.insert(std::move(id));
    } else if (Certificate certificate{PKCS12_SAFEBAG_get1_cert(bag)}) {
      const Owned<ASN1_OBJECT, ASN1_OBJECT_free> mark(OBJ_txt2obj(kJavaTrustAttribute, 1));
      const int place = X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1);
      certificates.push_back({std::move(certificate), local_key_id(bag), place >= 0});
    }
  }

  std::set<std::string> key_ids;
  std::vector<CertificateBag> certificates;
};

Result<Pkcs12Entries> entries_of_pkcs12(std::string_view content, const std::string& password) {
  load_legacy_ciphers();
  const auto* begin = reinterpret_cast<const unsigned char*>(content.data());
  const Owned<PKCS12, PKCS12_free> store(
      d2i_PKCS12(nullptr, &begin, static_cast<long>(content.size())));
  if (!store) return invalid_config("it is neither PEM nor PKCS12 nor JKS");
  const Error unopened = invalid_config("it cannot be opened; is the password right?");
  // PKCS12 has two encodings of an empty password.
  const char* secret = password.c_str();
  if (PKCS12_mac_present(store.get()) == 1 && PKCS12_verify_mac(store.get(), secret, -1) != 1) {
    if (!password.empty() || PKCS12_verify_mac(store.get(), nullptr, 0) != 1) return unopened;
    secret = nullptr;
  }
  const Owned<STACK_OF(PKCS7), free_safes> safes(PKCS12_unpack_authsafes(store.get()));
  if (!safes) return unopened;
  Pkcs12Entries entries;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    PKCS7* const safe = sk_PKCS7_value(safes.get(), i);
    const Owned<STACK_OF(PKCS12_SAFEBAG), free_bags> bags(
        PKCS7_type_is_encrypted(safe) ? PKCS12_unpack_p7encdata(safe, secret, -1)
                                      : PKCS12_unpack_p7data(safe));
    if (!bags) return unopened;
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k)
      entries.add(sk_PKCS12_SAFEBAG_value(bags.get(), k));
  }
  return entries;
}

Result<std::vector<Certificate>> trusted_in_pkcs12(std::string_view content,
                                                   std::string_view password) {
  Result<Pkcs12Entries> entries = entries_of_pkcs12(content, std::string(password));
  ERR_clear_error();
  if (!entries) return entries.error();
  std::vector<Certificate> trusted;
  for (Pkcs12Entries::CertificateBag& each : entries->certificates)
    if (each.is_marked_trusted || entries->key_ids.contains(each.key_id))
      trusted.push_back(std::move(each.certificate));
  if (trusted.empty() && !entries->certificates.empty())
    return invalid_config(
        "no certificate in this PKCS12 file is marked as trusted, so Kafka would trust none of "
        "them. Import the CA with keytool -importcert, or use its PEM file as the truststore");
  return trusted;
}

}  // namespace

Result<std::vector<Certificate>> read_trust_store(std::string_view content,
                                                  std::string_view password) {
  if (content.size() > kStoreBytesMax) return invalid_config("it has more than 64 MiB");
  Result<std::vector<Certificate>> trusted = std::vector<Certificate>();
  if (content.find("-----BEGIN ") != std::string_view::npos)
    trusted = trusted_in_pem(content);
  else if (is_java_key_store(content))
    trusted = read_java_trust_store(content, password);
  else
    trusted = trusted_in_pkcs12(content, password);
  if (trusted && trusted->empty()) return invalid_config("there is no certificate in it");
  return trusted;
}

}  // namespace quokka
