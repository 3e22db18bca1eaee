#include "protocol/security/key_choice.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cctype>
#include <memory>
#include <tuple>
#include <utility>

#include "protocol/base/owned.h"
#include "protocol/security/host_name_match.h"

namespace quokka {
namespace {

using KeyEntries = std::vector<KeyEntry>;

// Java's default key manager, SunX509, takes the first suitable alias from a HashMap. This returns
// the bucket of the alias in a map with `count` entries.
uint32_t java_hash_bucket(const std::string& alias, size_t count) {
  uint32_t hash = 0, buckets = 16;
  for (const char c : alias)
    hash = 31 * hash + static_cast<uint32_t>(std::tolower(static_cast<unsigned char>(c)));
  while (count > buckets / 4 * 3) buckets *= 2;
  return (hash ^ hash >> 16) & (buckets - 1);
}

int key_type_rank(const KeyEntry& entry) {
  int rank = 0;
  for (const char* type : {"EC", "ED25519", "ED448", "RSA", "RSA-PSS"}) {
    if (EVP_PKEY_is_a(entry.key.get(), type) == 1) break;
    ++rank;
  }
  return rank;
}

bool is_usable_key(const KeyEntry& entry, CertificateUse use) {
  X509* const own = entry.chain.front().get();
  return is_within_validity(own) && permits_use(own, use);
}

// Sessions may outlive their TlsContext, so the keys belong to the SSL_CTX.
int key_entries_index() {
  static const int index = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* keys, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<KeyEntries*>(keys);
      });
  return index;
}

void free_borrowed_certificates(STACK_OF(X509) * certificates) { sk_X509_free(certificates); }

// `use` is SSL_use_cert_and_key or its form for a context. It replaces the key of the same type.
template <class Target, class Use>
bool install_key(Target* target, Use use, const KeyEntry& entry) {
  const Owned<STACK_OF(X509), free_borrowed_certificates> issuers(sk_X509_new_null());
  for (size_t i = 1; i < entry.chain.size(); ++i) sk_X509_push(issuers.get(), entry.chain[i].get());
  return use(target, entry.chain.front().get(), entry.key.get(),
             entry.chain.size() > 1 ? issuers.get() : nullptr, 1) == 1;
}

Error unusable_key_error(const KeyEntry& entry) {
  const unsigned long error = ERR_peek_last_error();
  const int reason = ERR_GET_REASON(error);
  const char* const text = ERR_reason_error_string(error);
  ERR_clear_error();
  std::string why = text == nullptr ? "unknown reason" : text;
  if (reason == SSL_R_EE_KEY_TOO_SMALL)
    why = explain_certificate_error(X509_V_ERR_EE_KEY_TOO_SMALL);
  if (reason == SSL_R_CA_KEY_TOO_SMALL)
    why = explain_certificate_error(X509_V_ERR_CA_KEY_TOO_SMALL);
  if (reason == SSL_R_CA_MD_TOO_WEAK) why = explain_certificate_error(X509_V_ERR_CA_MD_TOO_WEAK);
  return invalid_config("the certificate" + (entry.alias.empty() ? "" : " '" + entry.alias + "'") +
                        " cannot be used: " + why);
}

int choose_server_key(SSL* session, void* all) {
  const char* const host = SSL_get_servername(session, TLSEXT_NAMETYPE_host_name);
  if (host == nullptr) return 1;
  const auto& keys = *static_cast<const KeyEntries*>(all);
  // In reverse, so that the most preferred key of each type stays.
  for (auto each = keys.rbegin(); each != keys.rend(); ++each)
    if (is_certificate_for(each->chain.front().get(), host) &&
        !install_key(session, &SSL_use_cert_and_key, *each))
      return 0;
  return 1;
}

// Subjects count as well as issuers, because the server may trust the certificate itself.
bool is_named_by_server(const KeyEntry& entry, const STACK_OF(X509_NAME) * names) {
  for (int i = 0; i < sk_X509_NAME_num(names); ++i)
    for (const Certificate& each : entry.chain)
      if (X509_NAME_cmp(sk_X509_NAME_value(names, i), X509_get_issuer_name(each.get())) == 0 ||
          X509_NAME_cmp(sk_X509_NAME_value(names, i), X509_get_subject_name(each.get())) == 0)
        return true;
  return sk_X509_NAME_num(names) <= 0;
}

// Without a certificate, a server with ssl.client.auth=requested still admits the client.
int choose_client_key(SSL* session, void* all) {
  SSL_certs_clear(session);
  for (const KeyEntry& each : *static_cast<const KeyEntries*>(all))
    if (is_named_by_server(each, SSL_get0_peer_CA_list(session)))
      return install_key(session, &SSL_use_cert_and_key, each) ? 1 : 0;
  return 1;
}

}  // namespace

std::vector<KeyEntry> preferred_keys(std::vector<KeyEntry> keys, CertificateUse use) {
  const size_t count = keys.size();
  if (use == CertificateUse::server)
    std::erase_if(keys,
                  [](const KeyEntry& each) { return EVP_PKEY_is_a(each.key.get(), "DSA") == 1; });
  // The ranks are computed once, because a certificate may expire during the sort.
  std::vector<std::tuple<bool, int, uint32_t, size_t>> ranks;
  for (size_t i = 0; i < keys.size(); ++i)
    ranks.emplace_back(!is_usable_key(keys[i], use), key_type_rank(keys[i]),
                       java_hash_bucket(keys[i].alias, count), i);
  std::ranges::sort(ranks);
  KeyEntries sorted;
  for (const auto& [is_unusable, type, bucket, place] : ranks) {
    if (use == CertificateUse::server && is_unusable && !std::get<bool>(ranks.front())) break;
    sorted.push_back(std::move(keys[place]));
  }
  return sorted;
}

Status use_keys(SSL_CTX* context, std::vector<KeyEntry> keys, CertificateUse use) {
  auto taken = std::make_unique<KeyEntries>();
  // In reverse, so that the most preferred key of each type stays.
  for (size_t i = keys.size(); i-- > 0;) {
    if (install_key(context, &SSL_CTX_use_cert_and_key, keys[i]))
      taken->insert(taken->begin(), std::move(keys[i]));
    else if (i == 0)  // The next key would change the identity.
      return unusable_key_error(keys[i]);
    ERR_clear_error();
  }
  if (use == CertificateUse::client)
    SSL_CTX_set_cert_cb(context, &choose_client_key, taken.get());
  else if (taken->size() > 1)
    SSL_CTX_set_cert_cb(context, &choose_server_key, taken.get());
  const int stored = SSL_CTX_set_ex_data(context, key_entries_index(), taken.release());
  QUOKKA_CHECK(stored == 1, "no memory for the keys of a TLS context");
  return {};
}

}  // namespace quokka
