#include "protocol/client/token_login.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

#include "protocol/client/blocking_client.h"
#include "protocol/client/testing/web_server_for_test.h"
#include "protocol/security/crypto.h"

namespace quokka::test {
namespace {

// The client does not verify the signature.
std::string token(int64_t expires_s) {
  std::string claims =
      to_base64(bytes_of("{\"sub\":\"alice\",\"exp\":" + std::to_string(expires_s) + "}"));
  claims.resize(claims.find_last_not_of('=') + 1);
  return "eyJ9." + claims + ".c2ln";
}

constexpr WallTime at(int64_t seconds) { return {seconds * 1000}; }

class Tokens : public ::testing::Test {
 protected:
  Result<std::shared_ptr<TokenLogin>> open() const {
    return TokenLogin::open([this](const std::string& key) {
      const auto found = settings.find(key);
      return found == settings.end() ? std::nullopt : std::optional(found->second);
    });
  }
  std::map<std::string, std::string> settings;
};

TEST_F(Tokens, TheIdentityProviderIsAskedAsKafkaAsksIt) {
  const std::string answer = R"({"access_token":")" + token(2000) + R"(","expires_in":1000})";
  WebServer server("HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(answer.size()) +
                   "\r\n\r\n" + answer);
  settings = {
      {"sasl.oauthbearer.token.endpoint.url", server.url},
      {"sasl.login.callback.handler.class",
       "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler"},
      {"sasl.jaas.config",
       "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
       "clientId=\"me\" clientSecret=\"x:y\" scope=\"a b/c\";"}};
  const std::shared_ptr<TokenLogin> login = open().value();
  EXPECT_NE(login->login()->problem, "") << "before the first token";
  EXPECT_TRUE(login->renew(at(1000)));
  EXPECT_EQ(login->login()->password, token(2000));
  EXPECT_EQ(login->login()->problem, "");
  const std::string asked = server.stop();
  EXPECT_NE(asked.find("Authorization: Basic " + to_base64(bytes_of("me:x:y")) + "\r\n"),
            std::string::npos);
  EXPECT_TRUE(asked.ends_with("\r\n\r\ngrant_type=client_credentials&scope=a+b%2Fc")) << asked;
}

TEST_F(Tokens, ExtensionsAreValidatedAndFollowTheToken) {
  const WebServer server("HTTP/1.0 200 OK\r\n\r\n{\"access_token\":\"" + token(2000) + "\"}");
  const auto with = [&](const std::string& options) {
    return TokenLogin::open(
        {server.url, "a.Module required clientId=a clientSecret=b " + options + ";"});
  };
  const auto login = with("extension_pool='p 1' extension_logicalCluster='lkc-1'").value();
  ASSERT_TRUE(login->renew(at(1000)));
  EXPECT_EQ(make_sasl_client(*login->login())->begin(),
            "n,,\1auth=Bearer " + token(2000) + "\1logicalCluster=lkc-1\1pool=p 1\1\1");
  for (const std::string invalid :
       {"auth='x'", "a1='x'", "='x'", "a=''", "a='x\1b=y'", "a='\xc3\xa4'"})
    EXPECT_NE(with("extension_" + invalid).error().message.find("SASL extension"),
              std::string::npos);
}

TEST_F(Tokens, IdAndSecretAreEncodedIfTheIdentityProviderWantsThat) {
  WebServer server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  settings = {{"sasl.oauthbearer.token.endpoint.url", server.url},
              {"sasl.oauthbearer.header.urlencode", "true"},
              {"sasl.jaas.config",
               "a.OAuthBearerLoginModule required clientId=\"me\" clientSecret=\"x:y+\";"}};
  EXPECT_FALSE(open().value()->renew(at(1000)));
  EXPECT_NE(
      server.stop().find("Authorization: Basic " + to_base64(bytes_of("me:x%3Ay%2B")) + "\r\n"),
      std::string::npos);
}

TEST_F(Tokens, ATemporaryFailureIsRetriedAndARejectionIsNot) {
  const std::string granted = "HTTP/1.0 200 OK\r\n\r\n{\"access_token\":\"" + token(2000) + "\"}";
  const WebServer server(
      {"HTTP/1.0 503 Busy\r\n\r\n", granted, "HTTP/1.0 401 Unauthorized\r\n\r\n", granted},
      nullptr);
  settings = {{"sasl.oauthbearer.token.endpoint.url", server.url},
              {"sasl.login.retry.backoff.ms", "1"},
              {"sasl.jaas.config", "a.OAuthBearerLoginModule required clientId=a clientSecret=b;"}};
  EXPECT_TRUE(open().value()->renew(at(1000)));
  EXPECT_FALSE(open().value()->renew(at(1000)));
  settings["sasl.login.read.timeout.ms"] = "soon";
  EXPECT_EQ(open().code(), ErrorCode::INVALID_CONFIG);
}

TEST_F(Tokens, TheCallersDeadlineEndsTheWaitForASilentProvider) {
  const WebServer silent({}, nullptr);
  settings = {{"sasl.oauthbearer.token.endpoint.url", silent.url},
              {"sasl.login.read.timeout.ms", "12000"},
              {"sasl.jaas.config", "a.OAuthBearerLoginModule required clientId=a clientSecret=b;"}};
  BlockingClientSettings client;
  client.tokens = open().value();
  WaitingLoop loop;
  const MonoTime began = loop.now();
  loop.set_deadline(began + Duration::millis(300));
  EXPECT_NE(login_source(client, &loop)()->problem.find("cannot get a token"), std::string::npos);
  EXPECT_LT(loop.now() - began, Duration::seconds(9));
}

TEST_F(Tokens, ATokenIsReplacedBeforeItExpires) {
  std::string directory = std::filesystem::temp_directory_path() / "token-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const std::string file = directory + "/token";
  settings = {{"sasl.oauthbearer.token.endpoint.url", "file://" + file}};
  const std::shared_ptr<TokenLogin> login = open().value();
  std::ofstream(file) << token(2000) << "\n";
  EXPECT_TRUE(login->renew(at(1000)));
  std::ofstream(file) << token(3000);
  EXPECT_TRUE(login->renew(at(1799)));
  EXPECT_EQ(login->login()->password, token(2000));
  std::filesystem::remove(file);
  EXPECT_FALSE(login->renew(at(1800)));
  EXPECT_EQ(login->login()->password, token(2000)) << "it is still valid";
  EXPECT_FALSE(login->renew(at(2000)));
  EXPECT_NE(login->login()->problem.find("the file " + file + " cannot be read"),
            std::string::npos);
  std::ofstream(file) << token(3000);
  EXPECT_TRUE(login->renew(at(2001)));
  EXPECT_EQ(login->login()->password, token(3000));
  std::filesystem::remove_all(directory);
}

TEST_F(Tokens, AnUnavailableProviderIsAskedWithABackoff) {
  settings = {{"sasl.oauthbearer.token.endpoint.url", "file:///nonexistent/token"}};
  const std::shared_ptr<TokenLogin> login = open().value();
  int attempts = 0;
  for (int64_t ms = 0; ms < 60'000; ms += 10)
    if (!login->renew({ms})) ++attempts;
  EXPECT_GE(attempts, 10);
  EXPECT_LE(attempts, 20);
  EXPECT_NE(login->login()->problem.find("cannot be read"), std::string::npos);
}

TEST_F(Tokens, SettingsThatCannotWorkAreRefused) {
  const auto refusal = [&] { return open().error().message; };
  EXPECT_NE(refusal().find("sasl.oauthbearer.token.endpoint.url is missing"), std::string::npos);
  settings["sasl.oauthbearer.token.endpoint.url"] = "https://login.example.com/token";
  settings["sasl.jaas.config"] =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
      "clientId=\"me\";";
  EXPECT_NE(refusal().find("clientId and clientSecret"), std::string::npos);
  settings["sasl.login.callback.handler.class"] = "com.example.Handler";
  EXPECT_NE(refusal().find("classes cannot be loaded"), std::string::npos);
}

}  // namespace
}  // namespace quokka::test
