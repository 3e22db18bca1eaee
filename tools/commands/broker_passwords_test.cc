#include "tools/commands/broker_passwords.h"

#include <gtest/gtest.h>

#include "protocol/security/password_encoder.h"

namespace quokka {
namespace {

TEST(BrokerPasswords, AreStoredAsTheBrokerOpensThem) {
  const auto stored =
      with_encrypted_passwords({{"listener.name.internal.ssl.key.password", "open sesame"},
                                {"log.cleaner.threads", "2"},
                                {"password.encoder.iterations", "2048"},
                                {"password.encoder.secret", "s3cret"}});
  ASSERT_TRUE(stored) << stored.error().message;
  EXPECT_EQ(stored->size(), 2u) << "how they are encrypted is not stored";
  EXPECT_EQ(stored->at("log.cleaner.threads"), "2");
  const std::string& password = stored->at("listener.name.internal.ssl.key.password");
  EXPECT_NE(password.find("iterations:2048"), std::string::npos) << password;
  EXPECT_EQ(*decode_password("s3cret", password), "open sesame");
}

TEST(BrokerPasswords, NeedASecretThatCanBeUsed) {
  EXPECT_NE(with_encrypted_passwords({{"ssl.truststore.certificates", "-----BEGIN"}})
                .error()
                .message.find("password.encoder.secret must be specified"),
            std::string::npos);
  EXPECT_FALSE(with_encrypted_passwords({{"ssl.key.password", "p"},
                                         {"password.encoder.secret", "s"},
                                         {"password.encoder.iterations", "many"}}));
}

}  // namespace
}  // namespace quokka
