#include "protocol/security/tls_offer.h"

#include <algorithm>
#include <string_view>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

struct CipherSuite {
  std::string_view java_name, openssl_name;

  bool is_tls13() const { return java_name == openssl_name; }
};

// The suites that Java 17 enables, in its order of preference.
constexpr CipherSuite kCipherSuites[] = {
    {"TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"},
    {"TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"},
    {"TLS_CHACHA20_POLY1305_SHA256", "TLS_CHACHA20_POLY1305_SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"},
    {"TLS_DHE_RSA_WITH_AES_256_GCM_SHA384", "DHE-RSA-AES256-GCM-SHA384"},
    {"TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "DHE-RSA-CHACHA20-POLY1305"},
    {"TLS_DHE_RSA_WITH_AES_128_GCM_SHA256", "DHE-RSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384", "ECDHE-ECDSA-AES256-SHA384"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384", "ECDHE-RSA-AES256-SHA384"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256"},
    {"TLS_DHE_RSA_WITH_AES_256_CBC_SHA256", "DHE-RSA-AES256-SHA256"},
    {"TLS_DHE_RSA_WITH_AES_128_CBC_SHA256", "DHE-RSA-AES128-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"},
    {"TLS_DHE_RSA_WITH_AES_256_CBC_SHA", "DHE-RSA-AES256-SHA"},
    {"TLS_DHE_RSA_WITH_AES_128_CBC_SHA", "DHE-RSA-AES128-SHA"},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"},
    {"TLS_RSA_WITH_AES_256_CBC_SHA256", "AES256-SHA256"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256"},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"},
};

// Old lists name such suites. Java accepts the names, and negotiates none of them (DSS: not with
// the RSA and EC keys that are in use).
bool is_disabled_in_java(std::string_view name) {
  if (!name.starts_with("TLS_") && !name.starts_with("SSL_")) return false;
  constexpr std::string_view kMarks[] = {"_RC4_",  "DES",    "_anon_", "_NULL_",
                                         "_ECDH_", "_KRB5_", "_DSS_",  "_SCSV"};
  return std::ranges::any_of(kMarks, [&](std::string_view mark) { return name.contains(mark); });
}

Result<TlsOffer> offer_of_suites(const std::vector<std::string>& names) {
  TlsOffer offer;
  const auto add = [&offer](const CipherSuite& suite) {
    (suite.is_tls13() ? offer.tls13_suites : offer.tls12_suites).emplace_back(suite.openssl_name);
  };
  if (names.empty()) std::ranges::for_each(kCipherSuites, add);
  for (const std::string& name : names) {
    const auto suite = std::ranges::find_if(kCipherSuites, [&](const CipherSuite& each) {
      return each.java_name == name || each.openssl_name == name;
    });
    if (suite != std::end(kCipherSuites))
      add(*suite);
    else if (!is_disabled_in_java(name))
      return invalid_config("ssl.cipher.suites: " + name +
                            " is not a cipher suite that Kafka supports. Remove it, or write the "
                            "standard name of a suite, such as TLS_AES_256_GCM_SHA384");
  }
  return offer;
}

}  // namespace

Result<TlsOffer> choose_tls_offer(const std::vector<std::string>& protocols,
                                  const std::vector<std::string>& cipher_suites) {
  bool has_tls12 = protocols.empty(), has_tls13 = protocols.empty();
  for (const std::string& name : protocols) {
    if (name == "TLSv1.2")
      has_tls12 = true;
    else if (name == "TLSv1.3")
      has_tls13 = true;
    else if (name != "TLSv1" && name != "TLSv1.1")  // Kafka's documentation used to list these.
      return invalid_config("ssl.enabled.protocols: " + name +
                            " is not known; TLSv1.2 and TLSv1.3 are supported");
  }
  if (!has_tls12 && !has_tls13)
    return invalid_config("ssl.enabled.protocols=" + joined(protocols, ",") +
                          ": it needs TLSv1.2 or TLSv1.3");
  Result<TlsOffer> offer = offer_of_suites(cipher_suites);
  if (!offer) return offer;
  if (!has_tls12) offer->tls12_suites.clear();
  if (!has_tls13) offer->tls13_suites.clear();
  if (offer->tls12_suites.empty() && offer->tls13_suites.empty())
    return invalid_config("ssl.cipher.suites=" + joined(cipher_suites, ",") +
                          ": none of these suites can be used with the TLS versions in "
                          "ssl.enabled.protocols. Add a suite or a version");
  return offer;
}

}  // namespace quokka
