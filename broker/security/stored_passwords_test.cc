#include "broker/security/stored_passwords.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

constexpr const char *kKey = "listener.name.clients.ssl.key.password",
                     *kJaas = "listener.name.clients.plain.sasl.jaas.config";

StoredPasswords passwords_with(const std::string& secret, const std::string& old_secret = "") {
  ConfigSources sources;
  if (!secret.empty()) sources.fixed["password.encoder.secret"] = secret;
  if (!old_secret.empty()) sources.fixed["password.encoder.old.secret"] = old_secret;
  sources.fixed["zookeeper.connect"] = "localhost:2181";
  return StoredPasswords(make_broker_config(sources).value());
}

TEST(StoredPasswords, OnlyPasswordsAreEncrypted) {
  EXPECT_TRUE(is_stored_encrypted(kKey));
  EXPECT_TRUE(is_stored_encrypted(kJaas));
  EXPECT_FALSE(is_stored_encrypted("listener.name.clients.ssl.keystore.location"));
  const Properties wanted{{kKey, "k"}, {kJaas, "j"}, {"log.cleaner.threads", "2"}};
  const Properties stored = *passwords_with("s").seal(wanted, {}, {});
  EXPECT_EQ(stored.at("log.cleaner.threads"), "2");
  EXPECT_NE(stored.at(kKey).find("encryptedPassword:"), std::string::npos);
  const OpenedSettings opened = passwords_with("s").open(stored);
  EXPECT_EQ(opened.settings, wanted);
  EXPECT_TRUE(opened.unreadable.empty());
}

TEST(StoredPasswords, WhatDoesNotChangeStaysAsItIsStored) {
  const StoredPasswords passwords = passwords_with("s");
  const Properties stored = *passwords.seal({{kKey, "k"}, {kJaas, "j"}}, {}, {});
  const Properties changed =
      *passwords.seal({{kKey, "k"}, {kJaas, "other"}}, passwords.open(stored), stored);
  EXPECT_EQ(changed.at(kKey), stored.at(kKey));
  EXPECT_NE(changed.at(kJaas), stored.at(kJaas));
  EXPECT_EQ(passwords.open(changed).settings.at(kJaas), "other");
}

TEST(StoredPasswords, WithoutTheSecretNothingIsReadOrChangedButWhatIsThereStays) {
  const Properties stored = *passwords_with("s").seal({{kKey, "k"}}, {}, {});
  for (const StoredPasswords& passwords : {passwords_with(""), passwords_with("another")}) {
    const OpenedSettings opened = passwords.open(stored);
    EXPECT_EQ(opened.unreadable.count(kKey), 1u);
    Properties wanted = opened.settings;
    wanted["log.cleaner.threads"] = "2";
    EXPECT_EQ(passwords.seal(wanted, opened, stored)->at(kKey), stored.at(kKey));
  }
  const Result<Properties> refused = passwords_with("").seal({{kKey, "k"}}, {}, {});
  EXPECT_EQ(refused.code(), ErrorCode::INVALID_CONFIG);
  EXPECT_EQ(refused.error().message, "Password encoder secret not configured");
}

TEST(StoredPasswords, AfterAChangeOfTheSecretTheOldOneOpensThem) {
  const Properties stored =
      *passwords_with("old").seal({{kKey, "k"}, {"log.cleaner.threads", "2"}}, {}, {});
  const StoredPasswords passwords = passwords_with("new", "old");
  EXPECT_EQ(passwords.open(stored).settings.at(kKey), "k") << "before it is encoded anew";
  const std::optional<Properties> renewed = passwords.renewed(stored);
  ASSERT_TRUE(renewed);
  EXPECT_EQ(passwords_with("new").open(*renewed).settings,
            (Properties{{kKey, "k"}, {"log.cleaner.threads", "2"}}));
  EXPECT_EQ(passwords.renewed(*renewed), std::nullopt) << "nothing is left to do at the next start";
  EXPECT_EQ(passwords_with("new", "neither").renewed(stored), std::nullopt);
  EXPECT_EQ(passwords_with("new").renewed(stored), std::nullopt);
}

}  // namespace
}  // namespace quokka
