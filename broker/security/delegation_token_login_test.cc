// Tests authentication with delegation tokens, by a client that knows the HMAC.
#include <gtest/gtest.h>

#include "broker/security/sasl_server.h"
#include "protocol/security/sasl_client.h"

namespace quokka {
namespace {

constexpr WallTime kExpiry{1'700'000'000'000}, kBefore{kExpiry.ms - 1}, kAfter{kExpiry.ms + 1};

class DelegationTokenLogin : public ::testing::Test {
 protected:
  void SetUp() override {
    DelegationTokens::Token token{
        {"id", "User:alice", "User:bob", {}, 1, kExpiry.ms + 100, kExpiry.ms}, {1, 2, 3}};
    credentials.tokens().set(std::make_shared<const DelegationTokens::Token>(std::move(token)));
  }
  // Returns the completed exchange, or the reason why it failed.
  Result<std::shared_ptr<SaslExchange>> log_in(const SaslLogin& login, WallTime now) const {
    SaslSettings settings;
    settings.mechanisms = {login.mechanism};
    const SaslServer server(settings, credentials);
    std::shared_ptr<SaslExchange> exchange = server.begin_exchange(login.mechanism);
    const std::unique_ptr<SaslClient> client = make_sasl_client(login);
    std::string message = client->begin();
    while (true) {
      const Result<SaslExchange::Step> step = exchange->next(message, now);
      if (!step) return step.error();
      const Result<std::string> next = client->next(step->answer.value_or(""));
      if (!next) return next.error();
      if (step->is_complete) return exchange;
      message = *next;
    }
  }

  Credentials credentials;
};

TEST_F(DelegationTokenLogin, TheClientIsTheOwnerAsLongAsTheTokenLives) {
  for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    const auto exchange = log_in({mechanism, "id", "AQID", true}, kBefore);
    ASSERT_TRUE(exchange) << exchange.error().message;
    EXPECT_EQ((*exchange)->principal(), "User:alice");
    EXPECT_TRUE((*exchange)->has_delegation_token());
    EXPECT_EQ((*exchange)->expires()->ms, kExpiry.ms);
    EXPECT_EQ(log_in({mechanism, "id", "AQID", true}, kAfter).error().message,
              "Authentication failed: the delegation token has expired");
  }
}

TEST_F(DelegationTokenLogin, NobodyLearnsWhichTokensThereAre) {
  const Error wrong = log_in({"SCRAM-SHA-256", "id", "AQIE", true}, kAfter).error(),
              unknown = log_in({"SCRAM-SHA-256", "di", "AQID", true}, kAfter).error();
  EXPECT_EQ(wrong.code, ErrorCode::SASL_AUTHENTICATION_FAILED);
  EXPECT_EQ(wrong.message, unknown.message);
  EXPECT_NE(wrong.message.find("there is no delegation token with this id"), std::string::npos);
}

TEST_F(DelegationTokenLogin, ATokenIsNoUserAndAUserNoToken) {
  EXPECT_FALSE(log_in({"SCRAM-SHA-256", "id", "AQID", false}, kBefore));
  credentials.set(
      {znodes::ConfigType::users, "carol", std::nullopt},
      {{"SCRAM-SHA-256",
        encode(make_scram_credential(
            Digest::sha256, {1},
            derive_key(Digest::sha256, "secret", std::vector<uint8_t>{1}, 4096), 4096))}});
  const auto exchange = log_in({"SCRAM-SHA-256", "carol", "secret", false}, kBefore);
  ASSERT_TRUE(exchange) << exchange.error().message;
  EXPECT_FALSE((*exchange)->has_delegation_token());
  EXPECT_FALSE((*exchange)->expires());
  EXPECT_FALSE(log_in({"SCRAM-SHA-256", "carol", "secret", true}, kBefore));
}

}  // namespace
}  // namespace quokka
