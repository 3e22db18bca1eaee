#include "protocol/security/scram.h"

#include <gtest/gtest.h>

#include "protocol/security/sasl_client.h"

namespace quokka {
namespace {

ScramCredential credential_for(Digest digest, const std::string& password, const std::string& salt,
                               int32_t iterations = 4096) {
  const Bytes bytes = bytes_of(salt);
  return make_scram_credential(digest, {bytes.begin(), bytes.end()},
                               derive_key(digest, password, bytes, iterations), iterations);
}

// Runs the whole exchange, and returns the user that the server authenticated.
Result<std::string> authenticate(Digest digest, const std::string& user,
                                 const std::string& password, const ScramCredential& stored) {
  ScramClient client(digest, user, password);
  ScramServer server(digest);
  if (const Status begun = server.begin(client.begin()); !begun) return begun.error();
  const Result<std::string> proof = client.prove(server.challenge(stored));
  if (!proof) return proof.error();
  const Result<std::string> last = server.finish(*proof);
  if (!last) return last.error();
  if (const Status verified = client.verify(*last); !verified) return verified.error();
  return server.user();
}

TEST(Scram, ServerAcceptsTheExchangeOfRfc7677) {
  // Section 3: user "user", password "pencil". The server's nonce is random here, so the client's
  // side is checked with it.
  const ScramCredential credential = make_scram_credential(
      Digest::sha256, *from_base64("W22ZaJ0SNY7soEsUEjb6gQ=="),
      derive_key(Digest::sha256, "pencil", *from_base64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096), 4096);
  EXPECT_EQ(to_base64(credential.stored_key), "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=");
  EXPECT_EQ(to_base64(credential.server_key), "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
}

TEST(Scram, BothSidesAgree) {
  for (const Digest digest : {Digest::sha256, Digest::sha512}) {
    const Result<std::string> user =
        authenticate(digest, "a,l=ice ü", "s,e=cret", credential_for(digest, "s,e=cret", "salt"));
    ASSERT_TRUE(user) << user.error().message;
    EXPECT_EQ(*user, "a,l=ice ü");
  }
}

TEST(Scram, WrongPasswordIsRefused) {
  const Result<std::string> user = authenticate(Digest::sha256, "alice", "wrong",
                                                credential_for(Digest::sha256, "right", "salt"));
  EXPECT_EQ(user.code(), ErrorCode::SASL_AUTHENTICATION_FAILED);
}

TEST(Scram, ClientNoticesAServerThatDoesNotKnowThePassword) {
  ScramClient client(Digest::sha256, "alice", "secret");
  ScramServer server(Digest::sha256);
  ASSERT_TRUE(server.begin(client.begin()));
  ASSERT_TRUE(client.prove(server.challenge(credential_for(Digest::sha256, "secret", "salt"))));
  EXPECT_EQ(client.verify("v=" + to_base64(random_bytes(32))).code(),
            ErrorCode::SASL_AUTHENTICATION_FAILED);
  EXPECT_FALSE(client.verify(""));
}

TEST(Scram, ClientRefusesTooFewIterations) {
  ScramClient client(Digest::sha256, "alice", "secret");
  ScramServer server(Digest::sha256);
  ASSERT_TRUE(server.begin(client.begin()));
  EXPECT_FALSE(client.prove(server.challenge(credential_for(Digest::sha256, "secret", "salt", 1))));
}

TEST(Scram, FirstMessagesThatAreNone) {
  for (const char* message :
       {"", "n", "n,", "n,,", "n,,n=", "n,,n=alice", "n,,n=alice,r=", "p=tls-unique,,n=alice,r=abc",
        "n,,n=al=ice,r=abc", "n,a=bob,n=alice,r=abc"})
    EXPECT_EQ(ScramServer(Digest::sha256).begin(message).code(),
              ErrorCode::SASL_AUTHENTICATION_FAILED)
        << message;
  ScramServer server(Digest::sha256);
  EXPECT_TRUE(server.begin("n,a=alice,n=alice,r=abc,tokenauth=true"));
  EXPECT_TRUE(server.is_token());
}

TEST(Scram, AClientSaysThatItHasADelegationToken) {
  const std::string jaas = R"(org.apache.kafka.common.security.scram.ScramLoginModule required )"
                           R"(username="id" password="HMAC")";
  for (const auto& [option, is_token] : {std::pair(R"( tokenauth="true";)", true),
                                         {R"( tokenauth="false";)", false},
                                         {";", false}}) {
    const Result<SaslLogin> login = parse_sasl_login("SCRAM-SHA-512", jaas + option);
    ASSERT_TRUE(login) << login.error().message;
    ScramServer server(Digest::sha512);
    ASSERT_TRUE(server.begin(make_sasl_client(*login)->begin()));
    EXPECT_EQ(server.user(), "id");
    EXPECT_EQ(server.is_token(), is_token) << option;
  }
}

TEST(Scram, SecondMessagesThatAreNone) {
  ScramServer server(Digest::sha256);
  ASSERT_TRUE(server.begin("n,,n=alice,r=abc"));
  const std::string challenge = server.challenge(credential_for(Digest::sha256, "secret", "salt"));
  const std::string nonce = challenge.substr(0, challenge.find(','));
  const std::vector<std::string> messages = {"",
                                             "c=biws",
                                             "c=biws," + nonce,
                                             "c=biws," + nonce + ",p=",
                                             "c=biws," + nonce + ",p=AAAA",
                                             "c=biws,r=other,p=AAAA",
                                             "c=AAAA," + nonce + ",p=AAAA"};
  for (const std::string& message : messages)
    EXPECT_EQ(server.finish(message).code(), ErrorCode::SASL_AUTHENTICATION_FAILED) << message;
}

TEST(Scram, CredentialHasTheFormOfKafkasTools) {
  const ScramCredential credential = credential_for(Digest::sha512, "secret", "salt", 8192);
  const Result<ScramCredential> read = parse_scram_credential(encode(credential));
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, credential);
  EXPECT_EQ(encode(credential).substr(0, 14), "salt=c2FsdA==,");
  for (const char* text :
       {"", "salt=c2FsdA==", "salt=?,stored_key=AAAA,server_key=AAAA,iterations=4096",
        "salt=AAAA,stored_key=AAAA,server_key=AAAA,iterations=x"})
    EXPECT_EQ(parse_scram_credential(text).code(), ErrorCode::INVALID_CONFIG) << text;
}

TEST(Crypto, Base64) {
  EXPECT_EQ(to_base64(bytes_of("")), "");
  for (const std::string text : {"a", "ab", "abc", "abcd"})
    EXPECT_EQ(text_of(*from_base64(to_base64(bytes_of(text)))), text);
  for (const char* text : {"a", "abc", "ab c", "YWJj\n", "====", "Y==="})
    EXPECT_FALSE(from_base64(text)) << text;
}

}  // namespace
}  // namespace quokka
