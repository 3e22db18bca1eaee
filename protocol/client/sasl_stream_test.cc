// Tests ClientConnection over SaslStream against a simulated server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/base/testing/manual_loop.h"
#include "protocol/client/client_connection.h"
#include "protocol/client/sasl_conversation.h"
#include "protocol/client/sasl_streams.h"
#include "protocol/client/testing/erratic_server.h"

namespace quokka::sasl_stream_test {
namespace {

using ::testing::HasSubstr;

struct EchoClient {
  explicit EchoClient(uint32_t seed = 1, bool with_sasl = true) : server(loop, seed) {
    server.needs_sasl = with_sasl;
    open();
  }

  void open() {
    if (connection) connection->disconnect("replaced");
    connection.reset();
    sasl.emplace(server, loop, [this] { return std::make_shared<const SaslLogin>(login); }, "test");
    ClientSettings settings{"b", 9092, "test"};
    settings.connect_timeout = settings.request_timeout = Duration::seconds(3);
    connection.emplace(loop, server.needs_sasl ? *sasl : static_cast<Streams&>(server), settings);
  }

  // The request borrows its body, which is freed with the callback.
  void send(Task then = [] {}) {
    auto body = std::make_unique<std::string>(20 + server.draw(2) * server.draw(9000),
                                              static_cast<char>(++sent));
    const bool has_response = server.draw(8) > 0;
    const ApiKey key = has_response ? ApiKey::METADATA : ApiKey::PRODUCE;
    ClientRequest request{static_cast<int16_t>(key), 4, has_response, {}};
    request.body.append_borrowed(bytes_of(*body));
    auto done = [this, has_response, body = std::move(body),
                 then = std::move(then)](Result<ClientResponse> response) mutable {
      ++completed;
      if (!response) errors.push_back(response.error());
      if (response && (!has_response || text_of(response->body()) == *body)) ++echoed;
      then();
    };
    connection->send(std::move(request), std::move(done));
  }

  // Returns true if all requests of this time have succeeded.
  bool works_for(Duration duration) {
    const int failed_before = sent - echoed;
    for (const MonoTime end = loop.now() + duration; loop.now() < end;) {
      send();
      loop.advance({static_cast<int64_t>(server.draw(server.draw(3) > 0 ? 500 : 300'000))});
    }
    loop.advance(Duration::seconds(4));
    return sent - echoed == failed_before;
  }

  ManualLoop loop;
  test::ErraticServer server;
  SaslLogin login{"OAUTHBEARER", "", "token"};
  std::optional<SaslStreams> sasl;
  std::optional<ClientConnection> connection;
  int sent = 0, completed = 0, echoed = 0;
  std::vector<Error> errors;
};

TEST(SaslStream, ReauthenticatesOnTheOpenConnectionBetweenPipelinedRequests) {
  for (uint32_t seed = 1; seed <= 10; ++seed) {
    EchoClient client(seed);
    client.server.session_lifetime_ms = 200 * seed;
    EXPECT_TRUE(client.works_for(Duration::seconds(8))) << "seed " << seed;
    EXPECT_TRUE(client.works_for(Duration::seconds(1))) << "after an idle time, seed " << seed;
    EXPECT_EQ(client.server.connections, 1);
    EXPECT_GE(client.server.authentications, 5);
  }
}

TEST(SaslStream, ASessionWithoutAnEndIsNotRenewed) {
  for (const int64_t lifetime_ms : {int64_t{0}, INT64_MIN, INT64_MAX}) {
    EchoClient client;
    client.server.session_lifetime_ms = lifetime_ms;
    EXPECT_TRUE(client.works_for(Duration::seconds(2)));
    EXPECT_EQ(client.server.authentications, 1);
  }
}

TEST(SaslStream, AnOutageOfTheIssuerIsRetriableAndMattersOnlyWhenTheSessionEnds) {
  EchoClient client;
  client.server.session_lifetime_ms = 100'000;
  EXPECT_TRUE(client.works_for(Duration::seconds(1)));
  client.login.problem = "the provider is down";
  client.loop.advance(Duration::seconds(81));
  EXPECT_TRUE(client.works_for(Duration::seconds(6)));
  EXPECT_FALSE(client.works_for(Duration::seconds(3)));
  for (const Error& error : client.errors) {
    EXPECT_TRUE(is_retriable(error.code) && is_authentication_error(error));
    EXPECT_THAT(error.message, HasSubstr("the provider is down"));
  }
  client.login.problem.clear();
  EXPECT_TRUE(client.works_for(Duration::seconds(1)));
  EXPECT_EQ(client.server.connections, 2);
}

TEST(SaslStream, ARejectedCredentialIsFinalOnlyOnANewConnection) {
  EchoClient client;
  client.server.session_lifetime_ms = 3000;
  EXPECT_TRUE(client.works_for(Duration::seconds(1)));
  client.server.rejects_credentials = true;
  ASSERT_FALSE(client.works_for(Duration::seconds(2)));
  EXPECT_TRUE(is_retriable(client.errors.front().code));
  EXPECT_EQ(client.errors.back().code, ErrorCode::SASL_AUTHENTICATION_FAILED);
}

TEST(SaslStream, AClientBacksOffFromAServerThatClosesEachConnection) {
  EchoClient client(1, false);
  client.server.needs_sasl = true;
  EXPECT_FALSE(client.works_for(Duration::seconds(20)));
  EXPECT_LT(client.server.connections, 30);
}

TEST(SaslConversation, EndsIfTheServerKeepsSendingChallenges) {
  struct EndlessMechanism final : SaslClient {
    std::string begin() override { return "token"; }
    Result<std::string> next(std::string_view) override { return begin(); }
    bool is_complete() const override { return false; }
  };
  SaslConversation conversation("GSSAPI", std::make_unique<EndlessMechanism>(), "test", "b", 0);
  // All fields of these responses are zero or empty.
  const std::array<uint8_t, 6> handshake{};
  const std::array<uint8_t, 16> challenge{};
  ASSERT_TRUE(conversation.on_response(handshake));
  for (int round = 1; round < SaslConversation::kRoundsMax; ++round)
    ASSERT_TRUE(conversation.on_response(challenge));
  EXPECT_EQ(conversation.on_response(challenge).code(), ErrorCode::SASL_AUTHENTICATION_FAILED);
}

TEST(SaslStream, EveryRequestEndsOnceWhateverTheServerDoes) {
  constexpr std::array<int64_t, 4> kLifetimesMs{0, 1, 50, 2000};
  for (uint32_t seed = 1; seed <= 400; ++seed) {
    EchoClient client(seed, seed % 5 > 0);
    test::ErraticServer& server = client.server;
    server.fault_odds = 10 + server.draw(200);
    server.session_lifetime_ms = kLifetimesMs[seed % kLifetimesMs.size()];
    const auto interfere = [&] {
      const size_t action = server.draw(40);
      if (action == 0) client.open();
      if (action == 1) client.connection->disconnect("by the caller");
      if (action == 2) client.login.problem = "expired";
      if (action > 30) client.login.problem.clear();
      if (action > 35) client.send();
    };
    for (int step = 0; step < 40; ++step) {
      client.send(interfere);
      client.loop.advance({static_cast<int64_t>(server.draw(step % 3 > 0 ? 2000 : 2'000'000))});
      interfere();
    }
    server.fault_odds = 0;
    server.session_lifetime_ms = 2000;
    client.loop.advance(Duration::seconds(20));
    ASSERT_EQ(client.completed, client.sent) << "seed " << seed;
    client.login.problem.clear();
    client.connection->disconnect("it may be in the middle of a damaged response");
    ASSERT_TRUE(client.works_for(Duration::millis(1))) << "seed " << seed;
  }
}

}  // namespace
}  // namespace quokka::sasl_stream_test
