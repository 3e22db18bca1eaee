#include "protocol/security/digest_md5.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

constexpr const char* kChallenge =
    "realm=\"elwood.innosoft.com\",nonce=\"OA6MG9tEQGm2hh\",qop=\"auth\",algorithm=md5-sess,"
    "charset=utf-8";

TEST(DigestMd5, AnswersAsInTheExampleOfRfc2831) {
  DigestMd5Client client("chris", "secret", "imap/elwood.innosoft.com", "OA6MHXh6VqTrRk");
  EXPECT_EQ(client.begin(), "");
  const Result<std::string> answer = client.next(kChallenge);
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_NE(
      answer->find("username=\"chris\",realm=\"elwood.innosoft.com\",nonce=\"OA6MG9tEQGm2hh\""),
      std::string::npos)
      << *answer;
  EXPECT_NE(answer->find("response=d388dad90d4bbd760a152321f2143af7,"), std::string::npos)
      << *answer;
  EXPECT_FALSE(client.is_complete());
  ASSERT_TRUE(client.next("rspauth=ea40f60335c427b5527b84dbabcdfffd"));
  EXPECT_TRUE(client.is_complete());
}

TEST(DigestMd5, ServerMustProveThatItKnowsThePassword) {
  DigestMd5Client client("chris", "secret", "imap/elwood.innosoft.com", "OA6MHXh6VqTrRk");
  ASSERT_TRUE(client.next(kChallenge));
  EXPECT_FALSE(client.next("rspauth=ea40f60335c427b5527b84dbabcdffff"));
  EXPECT_FALSE(client.is_complete());
}

TEST(DigestMd5, BadChallengesAreErrors) {
  for (const char* challenge :
       {"", "nonsense", "realm=\"open", "realm=\"r\"", "nonce=\"n\",qop=\"auth-conf\""}) {
    DigestMd5Client client("u", "p", "zookeeper/zk-sasl-md5");
    EXPECT_FALSE(client.next(challenge)) << challenge;
  }
}

TEST(DigestMd5, QuotesNames) {
  DigestMd5Client client("a\"b\\c", "p", "zookeeper/zk-sasl-md5");
  const Result<std::string> answer =
      client.next("nonce=\"n\\\"1\",realm=\"one\",realm=\"two\",qop=\"auth-int,auth\"");
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_NE(answer->find(R"(username="a\"b\\c",realm="one",nonce="n\"1")"), std::string::npos)
      << *answer;
}

}  // namespace
}  // namespace quokka
