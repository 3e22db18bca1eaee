#include "protocol/security/tls_settings.h"

#include <gtest/gtest.h>

#include "protocol/base/properties.h"

namespace quokka {
namespace {

Result<TlsSettings> tls_settings_in(const Properties& keys) {
  return read_tls_settings([&](const std::string& key) {
    return keys.contains(key) ? std::optional(keys.at(key)) : std::nullopt;
  });
}

TEST(TlsSettings, AnEmptyListLeavesTheDefault) {
  EXPECT_EQ(tls_settings_in({{"ssl.enabled.protocols", " "}}).value(), TlsSettings());
}

TEST(TlsSettings, ValuesAreTrimmed) {
  const TlsSettings settings =
      tls_settings_in({{"ssl.keystore.location", "/a b "}, {"ssl.key.password", "pw\t"}}).value();
  EXPECT_EQ(settings.keystore_location, "/a b");
  EXPECT_EQ(settings.key_password, "pw");
}

TEST(TlsSettings, OnlyAnEmptyAlgorithmTurnsHostnameVerificationOff) {
  const std::string key = "ssl.endpoint.identification.algorithm";
  EXPECT_TRUE(tls_settings_in({})->checks_host_name);
  EXPECT_TRUE(tls_settings_in({{key, "none"}})->checks_host_name);
  EXPECT_FALSE(tls_settings_in({{key, " "}})->checks_host_name);
}

TEST(TlsSettings, TwoTruststoresAreRejected) {
  EXPECT_FALSE(
      tls_settings_in({{"ssl.truststore.location", "/a"}, {"ssl.truststore.certificates", "b"}}));
}

}  // namespace
}  // namespace quokka
