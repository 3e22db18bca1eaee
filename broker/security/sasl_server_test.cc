// Tests OAUTHBEARER from the identity provider's JWKS to the exchange with the client, and the
// reasons that are logged for failed authentications.
#include "broker/security/sasl_server.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "broker/security/testing/token_issuer_for_test.h"

namespace quokka::test {
namespace {

constexpr WallTime kLoginTime{1'700'000'000'000};

class TokenLogin : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "token-login-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    directory = name;
    publish(first.key_set());
    keys = TokenKeys::open({.url = "file://" + directory + "/keys.json",
                            .tls = nullptr,
                            .interval = Duration::seconds(3600)})
               .value();
  }
  void TearDown() override { std::filesystem::remove_all(directory); }
  void publish(const std::string& key_set) const {
    std::ofstream(directory + "/keys.json") << key_set;
  }

  // Returns the authenticated user, or the reason for the failure.
  std::string login(const std::string& token, const std::string& header = "n,,",
                    WallTime now = kLoginTime) const {
    SaslSettings settings;
    settings.mechanisms = {std::string(kOauthBearer)};
    settings.token_keys = keys;
    const SaslServer server(settings, credentials);
    const auto exchange = server.begin_exchange(kOauthBearer);
    Result<SaslExchange::Step> step = exchange->next(header +
                                                         "\x01"
                                                         "auth=Bearer " +
                                                         token + "\x01\x01",
                                                     now);
    if (step && !step->is_complete) {
      EXPECT_EQ(step->answer, R"({"status":"invalid_token"})");
      step = exchange->next("\x01", now);
    }
    return step ? exchange->principal() : step.error().message;
  }

  const TokenIssuer first{"k1"}, second{"k2"};
  const std::string claims = R"({"sub":"alice,bob","iat":1699999000,"exp":1700000100})";
  std::string directory;
  std::shared_ptr<TokenKeys> keys;
  Credentials credentials;
};

TEST_F(TokenLogin, NamesTheUser) {
  EXPECT_EQ(login(first.sign(claims)), "User:alice,bob");
  EXPECT_EQ(login(first.sign(claims), "n,a=alice=2Cbob,"), "User:alice,bob");
  EXPECT_NE(login(first.sign(claims), "n,a=carol,").find("different from the user of the token"),
            std::string::npos);
  EXPECT_EQ(login(first.sign(claims), "n,a==2D,"), "Invalid OAUTHBEARER client first message");
  EXPECT_EQ(login(first.sign(claims), "n,,", {kLoginTime.ms + 200'000}),
            "Authentication failed: the token has expired");
  EXPECT_EQ(login("nonsense"), "Authentication failed: this is no signed JSON Web Token");
}

TEST_F(TokenLogin, ANewKeyIsReadAfterATokenThatNeedsIt) {
  keys->look(kLoginTime);
  publish(second.key_set());
  keys->look(kLoginTime);
  EXPECT_NE(login(second.sign(claims)).find("a key that is not in the key set"), std::string::npos)
      << "it is not time yet";
  keys->look(kLoginTime);
  EXPECT_EQ(login(second.sign(claims)), "User:alice,bob");
  publish("half a file");
  keys->look({kLoginTime.ms + 3'600'000});
  EXPECT_EQ(login(second.sign(claims)), "User:alice,bob") << "the old keys stay";
}

// Returns the logged reason for rejecting a first message. The response to the client must not
// reveal which users exist.
std::string reason_of_refusal(std::string_view mechanism, std::string_view message) {
  SaslSettings settings;
  settings.mechanisms = {"PLAIN", "SCRAM-SHA-256"};
  settings.plain_users = {{"alice", "secret"}};
  const Credentials credentials;
  const SaslServer server(settings, credentials);
  const auto exchange = server.begin_exchange(mechanism);
  const Result<SaslExchange::Step> step = exchange->next(message, kLoginTime);
  EXPECT_FALSE(step.ok());
  EXPECT_EQ(step.error().message.find("alice"), std::string::npos);
  return exchange->reason();
}

TEST(FailedLogin, TheLogNamesTheUser) {
  EXPECT_EQ(reason_of_refusal("PLAIN", std::string_view("\0alice\0wrong", 12)),
            "wrong password of user 'alice'");
  EXPECT_EQ(reason_of_refusal("PLAIN", std::string_view("\0bob\0secret", 11)),
            "there is no user 'bob'");
  EXPECT_EQ(reason_of_refusal("SCRAM-SHA-256", "n,,n=bob,r=nonce"),
            "user 'bob' does not exist or has no password for this mechanism");
  const std::string long_name(100'000, 'x');
  EXPECT_LT(reason_of_refusal("SCRAM-SHA-256", "n,,n=" + long_name + ",r=nonce").size(), 300u);
}

}  // namespace
}  // namespace quokka::test
