#include "protocol/security/trust_store.h"

#include <gtest/gtest.h>
#include <openssl/x509.h>

#include <fstream>
#include <iterator>
#include <random>

namespace quokka {
namespace {

std::string store_file(const std::string& name) {
  std::ifstream file("protocol/security/testdata/" + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST(TrustStore, AKeyEntryMakesOnlyItsOwnCertificateTrusted) {
  const auto own = read_key_store(store_file("broker.jks"), "secret1", "").value();
  for (const char* name : {"broker.p12", "java8.p12", "broker.jks", "broker.jceks"}) {
    const auto trusted = read_trust_store(store_file(name), "secret1");
    ASSERT_TRUE(trusted) << name << ": " << trusted.error().message;
    ASSERT_EQ(trusted->size(), 1u) << name;
    EXPECT_EQ(X509_cmp(trusted->front().get(), own.front().chain.front().get()), 0) << name;
  }
}

TEST(TrustStore, TrustedEntriesAreReadInEveryFormat) {
  const auto own = read_key_store(store_file("broker.jks"), "secret1", "").value();
  for (const char* name : {"authority.pem", "trust.p12", "trust.jks"}) {
    const auto trusted = read_trust_store(store_file(name), "secret1");
    ASSERT_TRUE(trusted) << name << ": " << trusted.error().message;
    ASSERT_EQ(trusted->size(), 1u) << name;
    EXPECT_EQ(X509_cmp(trusted->front().get(), own.front().chain.back().get()), 0) << name;
  }
}

TEST(TrustStore, AWrongPasswordAndDamageAreErrors) {
  std::mt19937 random(20261225);
  for (const char* name : {"trust.p12", "trust.jks"}) {
    const std::string whole = store_file(name);
    EXPECT_FALSE(read_trust_store(whole, "wrong")) << name;
    for (int round = 0; round < 20; ++round)
      EXPECT_FALSE(read_trust_store(whole.substr(0, random() % whole.size()), "secret1")) << name;
  }
}

}  // namespace
}  // namespace quokka
