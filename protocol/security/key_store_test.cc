// Tests keystores that openssl and Java's keytool created, all with the same key and CA.
#include "protocol/security/key_store.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <random>

#include "protocol/security/key_choice.h"
#include "protocol/security/tls_context.h"
#include "protocol/security/trust_store.h"

namespace quokka {
namespace {

const std::string kData = "protocol/security/testdata/";

std::string content(const std::string& name) {
  std::ifstream file(kData + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST(KeyStore, EveryFormatIsKnownByItsContent) {
  for (const char* name : {"broker.pem", "broker.p12", "java8.p12", "broker.jks", "broker.jceks"}) {
    const auto keys = read_key_store(content(name), "secret1", "");
    ASSERT_TRUE(keys) << name << ": " << keys.error().message;
    ASSERT_EQ(keys->size(), 1u) << name;
    EXPECT_EQ(keys->front().chain.size(), 2u) << name;
  }
  for (const char* name : {"authority.pem", "trust.p12", "trust.jks"}) {
    const auto keys = read_key_store(content(name), "secret1", "");
    ASSERT_TRUE(keys) << name << ": " << keys.error().message;
    EXPECT_TRUE(keys->empty()) << name;
  }
}

TEST(KeyStore, PemNeedsNoLineBreaks) {
  for (const char* separator : {"", " ", "\r\n", "\n    ", "\\n"}) {
    std::string text = "\xEF\xBB\xBF";
    for (const char c : content("broker.pem")) text += c == '\n' ? separator : std::string(1, c);
    const auto keys = read_key_store(text, "", "");
    ASSERT_TRUE(keys && keys->size() == 1) << "'" << separator << "'";
    EXPECT_EQ(keys->front().chain.size(), 2u);
    EXPECT_EQ(read_trust_store(text, "").value().size(), 2u);
  }
  EXPECT_FALSE(read_trust_store("# " + content("authority.pem"), "")) << "it is commented out";
}

// several.p12 has the keys "zulu", "alpha" and "mike" in this order, and an unrelated CA. Java 17
// chooses "mike".
TEST(KeyStore, AliasesDecideAmongEqualKeysAsInJava) {
  auto keys = read_key_store(content("several.p12"), "secret1", "");
  ASSERT_TRUE(keys && keys->size() == 3);
  for (const KeyEntry& each : *keys) EXPECT_EQ(each.chain.size(), 1u) << each.alias;
  EXPECT_EQ(preferred_keys(*std::move(keys), CertificateUse::server).front().alias, "mike");
}

TEST(KeyStore, APasswordMayHaveOtherCharactersThanAscii) {
  const auto keys = read_key_store(content("umlaut.jks"), "gr\xC3\xBC\xC3\x9F-dich", "");
  EXPECT_TRUE(keys && keys->size() == 1);
}

TEST(KeyStore, AWrongPasswordIsSaidAndNotShown) {
  for (const char* name : {"broker.p12", "java8.p12", "broker.jks", "broker.jceks", "trust.jks"}) {
    const auto store = read_key_store(content(name), "hush", "");
    ASSERT_FALSE(store) << name;
    EXPECT_EQ(store.code(), ErrorCode::INVALID_CONFIG);
    EXPECT_NE(store.error().message.find("password"), std::string::npos) << store.error().message;
    EXPECT_EQ(store.error().message.find("hush"), std::string::npos);
  }
}

TEST(KeyStore, DamagedFilesAreErrors) {
  std::mt19937 random(20261223);
  for (const char* name : {"broker.p12", "broker.jks", "trust.jks"}) {
    const std::string whole = content(name);
    for (size_t length = 0; length < whole.size(); length += 1 + length / 8)
      EXPECT_FALSE(read_key_store(whole.substr(0, length), "secret1", "")) << name;
    // Without a password the integrity check of a JKS file is skipped, so the parser sees the
    // damage.
    for (int round = 0; round < 300; ++round) {
      std::string damaged = whole;
      damaged[random() % damaged.size()] = static_cast<char>(random());
      (void)read_key_store(damaged, "", "secret1");
    }
  }
  // broker.jceks also has a secret key. Its private key is too slow to decrypt many times.
  const std::string jceks = content("broker.jceks");
  for (size_t length = 0; length < jceks.size(); ++length)
    EXPECT_FALSE(read_trust_store(jceks.substr(0, length), ""));
  EXPECT_FALSE(read_key_store(jceks, "secret1", "wrong"));
  EXPECT_FALSE(read_key_store("", "", ""));
  EXPECT_FALSE(
      read_key_store("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", "", ""));
}

TlsSettings broker_settings() {
  TlsSettings settings;
  settings.keystore_location = kData + "broker.jks";
  settings.keystore_password = "secret1";
  settings.truststore_location = kData + "trust.jks";
  settings.truststore_password = "secret1";
  return settings;
}

std::string error_of(const TlsSettings& settings,
                     TlsContext::Side side = TlsContext::Side::server) {
  const auto context = TlsContext::make(settings, side);
  return context ? "" : context.error().message;
}

TEST(TlsContext, SaysWhichSettingIsWrong) {
  EXPECT_EQ(error_of(broker_settings()), "");
  EXPECT_EQ(error_of({}, TlsContext::Side::client), "");
  EXPECT_NE(error_of({}).find("ssl.keystore.location"), std::string::npos);
  TlsSettings settings = broker_settings();
  settings.keystore_location = "/nowhere";
  EXPECT_NE(error_of(settings).find("ssl.keystore.location=/nowhere"), std::string::npos);
  settings = broker_settings();
  settings.keystore_location = kData + "trust.jks";
  EXPECT_NE(error_of(settings).find("there is no private key"), std::string::npos);
  settings = broker_settings();
  settings.enabled_protocols = {"TLSv1.2", "TLSv1.1", "TLSv1"};
  EXPECT_EQ(error_of(settings), "") << "as Kafka's documentation had it";
  settings.enabled_protocols = {"TLSv1.1"};
  EXPECT_NE(error_of(settings).find("ssl.enabled.protocols"), std::string::npos);
  settings = broker_settings();
  settings.cipher_suites = {"TLS_NO_SUCH_CIPHER"};
  EXPECT_NE(error_of(settings).find("ssl.cipher.suites"), std::string::npos);
  settings.cipher_suites = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"};
  EXPECT_EQ(error_of(settings), "");
}

TEST(TlsContext, KnowsWhenItsCertificateExpires) {
  EXPECT_GT((*TlsContext::make(broker_settings(), TlsContext::Side::server))->expires().ms,
            int64_t{4'000'000'000'000});
  EXPECT_EQ((*TlsContext::make({}, TlsContext::Side::client))->expires().ms, INT64_MAX);
}

}  // namespace
}  // namespace quokka
