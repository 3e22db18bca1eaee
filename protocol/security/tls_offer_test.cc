#include "protocol/security/tls_offer.h"

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include "protocol/base/owned.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

using SuiteNames = std::vector<std::string>;

TEST(TlsOffer, AVersionWithoutAListedSuiteIsNotOffered) {
  const TlsOffer newer = choose_tls_offer({}, {"TLS_AES_256_GCM_SHA384"}).value();
  EXPECT_EQ(newer.tls12_suites, SuiteNames());
  EXPECT_EQ(newer.tls13_suites, SuiteNames{"TLS_AES_256_GCM_SHA384"});
  const TlsOffer older =
      choose_tls_offer({}, {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES256-SHA"}).value();
  EXPECT_EQ(older.tls12_suites, (SuiteNames{"AES128-SHA", "AES256-SHA"}));
  EXPECT_EQ(older.tls13_suites, SuiteNames());
  EXPECT_FALSE(choose_tls_offer({"TLSv1.2"}, {"TLS_AES_256_GCM_SHA384"}));
}

TEST(TlsOffer, SuitesThatJavaDisablesAreLeftOutAndUnknownOnesAreRejected) {
  const SuiteNames listed = {"SSL_RSA_WITH_3DES_EDE_CBC_SHA", "TLS_RSA_WITH_NULL_SHA256",
                             "TLS_ECDH_anon_WITH_AES_128_CBC_SHA", "TLS_RSA_WITH_AES_128_CBC_SHA"};
  EXPECT_EQ(choose_tls_offer({}, listed)->tls12_suites, SuiteNames{"AES128-SHA"});
  for (const char* name : {"ALL", "eNULL:@SECLEVEL=0", "TLS_AES_128_CCM_8_SHA256"})
    EXPECT_FALSE(choose_tls_offer({}, {"TLS_AES_256_GCM_SHA384", name})) << name;
}

TEST(TlsOffer, OpenSslHasEveryDefaultSuiteUnderBothNames) {
  TlsOffer offer = choose_tls_offer({}, {}).value();
  // Some builds of OpenSSL have no finite-field Diffie-Hellman.
  std::erase_if(offer.tls12_suites,
                [](const std::string& name) { return name.starts_with("DHE-"); });
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_method()));
  SSL_CTX_set_cipher_list(context.get(), joined(offer.tls12_suites, ":").c_str());
  SSL_CTX_set_ciphersuites(context.get(), joined(offer.tls13_suites, ":").c_str());
  const auto* const suites = SSL_CTX_get_ciphers(context.get());
  SuiteNames standard;
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i)
    standard.emplace_back(SSL_CIPHER_standard_name(sk_SSL_CIPHER_value(suites, i)));
  const TlsOffer again = choose_tls_offer({}, standard).value();
  EXPECT_EQ(again.tls12_suites, offer.tls12_suites);
  EXPECT_EQ(again.tls13_suites, offer.tls13_suites);
}

}  // namespace
}  // namespace quokka
