// Tests TLS and SASL connections with a real client.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "broker/net/testing/test_peer.h"
#include "broker/security/principal_mapping.h"
#include "broker/security/sasl_server.h"
#include "protocol/client/client_connection.h"
#include "protocol/client/sasl_streams.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/waiting_loop.h"
#include "protocol/security/current_tls.h"

namespace quokka::test {
namespace {

const std::string kData = "protocol/security/testdata/";

std::shared_ptr<CurrentTls> tls(TlsContext::Side side, bool with_key) {
  TlsSettings settings;
  settings.client_auth = TlsSettings::ClientAuth::requested;
  settings.truststore_location = kData + "authority.pem";
  if (with_key) settings.keystore_location = kData + "broker.pem";
  return std::make_shared<CurrentTls>(TlsContext::make(settings, side).value());
}

class SecureConnection : public ::testing::Test {
 protected:
  // Starts a server that responds with the principal and the size of the request.
  void listen(bool with_tls, bool with_sasl, const char* names = "DEFAULT") {
    handler.handle = [this](CallPtr call) {
      last_client_port = call->peer().port;
      call->answer(
          text_response(call->peer().principal + " " + std::to_string(call->body().size())));
    };
    ListenerSettings listener;
    listener.host = "127.0.0.1";
    listener.port = 0;
    listener.security_protocol = with_sasl ? "SASL_SSL" : "SSL";
    if (with_tls) {
      listener.tls = tls(TlsContext::Side::server, true);
      listener.names =
          std::make_shared<const PrincipalMapping>(PrincipalMapping::parse(names).value());
    }
    if (with_sasl) {
      SaslSettings sasl;
      sasl.mechanisms = {"PLAIN", "SCRAM-SHA-256"};
      sasl.plain_users = {{"alice", "secret"}};
      sasl.sessions_max = {{"PLAIN", session_max}};
      sasl.failure_delay = Duration::millis(1);
      listener.sasl = std::make_shared<SaslServer>(sasl, credentials);
    }
    port = server.set_listeners({listener}).value()[0];
    loops.start();
    server.start();
  }
  void TearDown() override {
    loops.stop();
    pool.stop();
  }

  // Sends a request with a body of `bytes` bytes, and returns the response or the error.
  std::string ask(Streams& streams, size_t bytes = 10) {
    ClientSettings settings;
    settings.host = "localhost";
    settings.port = port;
    settings.client_id = "test";
    ClientConnection connection(loop, streams, settings);
    return ask(connection, bytes);
  }
  std::string ask(ClientConnection& connection, size_t bytes) {
    ClientRequest request;
    request.api_key = 3;
    request.version = 1;
    request.body.append_owned(std::make_unique<uint8_t[]>(bytes), bytes);
    std::optional<std::string> answer;
    connection.send(std::move(request), [&answer](Result<ClientResponse> came) {
      answer = came ? std::string(text_of(came->body())) : came.error().message;
    });
    loop.run_until([&answer] { return answer.has_value(); }, Duration::seconds(20));
    return answer.value_or("no answer");
  }

  Credentials credentials;
  Duration session_max{};
  std::atomic<uint16_t> last_client_port{0};
  EventLoops loops{1};
  ThreadPool pool{1};
  ColdReadPool cold_reads{pool};
  Registry registry;
  RecordingHandler handler;
  Server server{{}, ServedKeys{3, 17, 18, 36}, {loops, pool, cold_reads, handler, registry}};
  uint16_t port = 0;
  WaitingLoop loop;
};

TEST_F(SecureConnection, TheCertificateNamesTheClient) {
  listen(true, false);
  TcpStreams anonymous(loop.io_context(), loop, NameLookups::shared(), -1,
                       tls(TlsContext::Side::client, false));
  EXPECT_EQ(ask(anonymous), "User:ANONYMOUS 10");
  TcpStreams named(loop.io_context(), loop, NameLookups::shared(), -1,
                   tls(TlsContext::Side::client, true));
  EXPECT_EQ(ask(named), "User:CN=broker,OU=Tests,O=Quokka 10");
  EXPECT_EQ(ask(named, 3'000'000), "User:CN=broker,OU=Tests,O=Quokka 3000000")
      << "more than one record";
}

TEST_F(SecureConnection, ACertificateThatNoRuleNamesIsRefused) {
  listen(true, false, "RULE:^CN=somebody$/somebody/");
  TcpStreams named(loop.io_context(), loop, NameLookups::shared(), -1,
                   tls(TlsContext::Side::client, true));
  EXPECT_NE(ask(named).find("closed"), std::string::npos);
}

TEST(Authentication, ClientsHaveALimitedTimeForIt) {
  ServerSettings settings;
  settings.authentication_max = Duration::millis(100);
  TestServer server(settings);
  ListenerSettings secure;
  secure.name = "SECURE";
  secure.host = "127.0.0.1";
  secure.port = 0;
  secure.security_protocol = "SSL";
  secure.tls = tls(TlsContext::Side::server, true);
  ListenerSettings plain;
  plain.host = "127.0.0.1";
  plain.port = 0;
  const uint16_t port = server.server.set_listeners({plain, secure}).value()[1];
  RawClient client(server.port), silent(port);
  EXPECT_TRUE(silent.is_closed_by_peer()) << "it has not begun the handshake of TLS";
  client.send(request(3, 4, 1, "x"));
  EXPECT_TRUE(client.receive_frame().has_value())
      << "without TLS and SASL there is nothing to wait for";
}

TEST(Authentication, SilentConnectionsKeepNobodyOut) {
  ServerSettings settings;
  settings.connections.all.connections = 3;
  settings.unauthenticated_connections_max = 2;
  settings.authentication_min = Duration::millis(100);
  TestServer server(settings);
  ListenerSettings plain, secure;
  plain.host = secure.host = "127.0.0.1";
  plain.port = secure.port = 0;
  secure.name = "SECURE";
  secure.security_protocol = "SASL_PLAINTEXT";
  SaslSettings sasl;
  sasl.mechanisms = {"PLAIN"};
  sasl.plain_users = {{"alice", "secret"}};
  const Credentials credentials;
  secure.sasl = std::make_shared<SaslServer>(sasl, credentials);
  const uint16_t port = server.server.set_listeners({plain, secure}).value()[1];
  RawClient first(port), second(port), third(port);
  EXPECT_TRUE(first.is_closed_by_peer()) << "two may be silent";
  // The total alone is also 2 while the first connection closes and the third is not accepted yet.
  third.send(request(18, 0, 1, "x"));
  ASSERT_TRUE(third.receive_frame().has_value());
  EXPECT_TRUE(eventually([&] { return server.server.connections() == 2; }));
  // Those two connections and one more reach the broker's connection limit.
  RawClient client(server.port), last(server.port);
  for (RawClient* each : {&client, &last}) {
    each->send(request(3, 4, 1, "x"));
    EXPECT_TRUE(each->receive_frame().has_value());
  }
  EXPECT_TRUE(second.is_closed_by_peer());
}

TEST_F(SecureConnection, WithoutTlsOrTrustThereIsNoConnection) {
  listen(true, false);
  TcpStreams plain(loop.io_context(), loop);
  EXPECT_EQ(ask(plain).find("User:"), std::string::npos);
  TcpStreams trusts_others(
      loop.io_context(), loop, NameLookups::shared(), -1,
      std::make_shared<CurrentTls>(TlsContext::make({}, TlsContext::Side::client).value()));
  EXPECT_NE(ask(trusts_others).find("not trusted"), std::string::npos);
  std::optional<ErrorCode> code;
  trusts_others.connect(
      "localhost", port, Duration::seconds(20),
      [&](const Result<std::unique_ptr<Stream>>& stream) { code = stream.code(); });
  loop.run_until([&] { return code.has_value(); }, Duration::seconds(20));
  EXPECT_EQ(code, ErrorCode::INVALID_CONFIG) << "which is not tried again";
}

TEST_F(SecureConnection, WhoLogsInIsKnown) {
  listen(true, true);
  const Bytes salt = bytes_of("salt");
  const ScramCredential bob =
      make_scram_credential(Digest::sha256, {salt.begin(), salt.end()},
                            derive_key(Digest::sha256, "word", salt, 4096), 4096);
  credentials.set({znodes::ConfigType::users, "bob", std::nullopt},
                  {{"SCRAM-SHA-256", encode(bob)}});
  TcpStreams streams(loop.io_context(), loop, NameLookups::shared(), -1,
                     tls(TlsContext::Side::client, false));
  const auto login = [&](const char* mechanism, const char* user, const char* password) {
    SaslStreams with_login(streams, loop, {mechanism, user, password}, "test");
    return ask(with_login);
  };
  EXPECT_EQ(login("PLAIN", "alice", "secret"), "User:alice 10");
  EXPECT_EQ(login("SCRAM-SHA-256", "bob", "word"), "User:bob 10");
  EXPECT_NE(login("PLAIN", "alice", "wrong").find("Invalid username or password"),
            std::string::npos);
  EXPECT_NE(login("SCRAM-SHA-256", "nobody", "word").find("invalid credentials"),
            std::string::npos);
  EXPECT_NE(login("SCRAM-SHA-512", "bob", "word").find("does not offer"), std::string::npos);
  EXPECT_NE(ask(streams).find("closed"), std::string::npos) << "a request without a login";
}

TEST_F(SecureConnection, ASessionThatEndsIsRenewed) {
  session_max = Duration::seconds(2);
  listen(false, true);
  TcpStreams streams(loop.io_context(), loop);
  SaslStreams with_login(streams, loop, {"PLAIN", "alice", "secret"}, "test");
  ClientSettings settings;
  settings.host = "localhost";
  settings.port = port;
  ClientConnection connection(loop, with_login, settings);
  ASSERT_EQ(ask(connection, 10), "User:alice 10");
  const uint16_t first_port = last_client_port;

  // The client re-authenticates after 85 % of the session's lifetime.
  bool is_due = false;
  loop.call_after(Duration::millis(1700), [&] { is_due = true; });
  ASSERT_TRUE(loop.run_until([&] { return is_due; }, Duration::seconds(20)));
  EXPECT_EQ(ask(connection, 10), "User:alice 10");
  // The first session has expired by the end of this wait.
  is_due = false;
  loop.call_after(Duration::millis(400), [&] { is_due = true; });
  ASSERT_TRUE(loop.run_until([&] { return is_due; }, Duration::seconds(20)));
  EXPECT_EQ(ask(connection, 10), "User:alice 10");
  EXPECT_EQ(last_client_port, first_port);
}

// Accepts one raw SASL message, and responds only when the test releases it.
class HeldLogin final : public Authenticator,
                        public Authentication,
                        public std::enable_shared_from_this<HeldLogin> {
 public:
  std::unique_ptr<Authentication> begin() override {
    return std::make_unique<Shared>(shared_from_this());
  }
  void take(CallPtr& call, Pool&) override {
    if (is_complete_) return;
    held_ = std::move(call);
    has_taken = true;
  }
  bool is_complete() const override { return is_complete_; }
  bool expects_bare_message() const override { return !is_complete_; }
  size_t frame_bytes_max() const override { return 1000; }
  void complete() {
    held_->loop().post([this] {
      is_complete_ = true;
      std::exchange(held_, nullptr)->answer_nothing();
    });
  }
  std::atomic<bool> has_taken{false};

 private:
  // The handle that the connection owns.
  struct Shared final : Authentication {
    explicit Shared(std::shared_ptr<HeldLogin> owner) : login(std::move(owner)) {}
    void take(CallPtr& call, Pool& pool) override { login->take(call, pool); }
    bool is_complete() const override { return login->is_complete(); }
    bool expects_bare_message() const override { return login->expects_bare_message(); }
    size_t frame_bytes_max() const override { return login->frame_bytes_max(); }
    const std::shared_ptr<HeldLogin> login;
  };
  bool is_complete_ = false;
  CallPtr held_;
};

TEST_F(SecureConnection, ARequestBehindTheLastBareMessageIsReadWhenThatIsAnswered) {
  const auto login = std::make_shared<HeldLogin>();
  ListenerSettings listener;
  listener.host = "127.0.0.1";
  listener.port = 0;
  listener.sasl = login;
  handler.handle = [](CallPtr call) { call->answer(text_response("served")); };
  port = server.set_listeners({listener}).value()[0];
  loops.start();
  server.start();
  RawClient client(port);
  client.send(std::string("\0\0\0\6ticket", 10) + request(3, 1, 7, ""));
  ASSERT_TRUE(eventually([&] { return login->has_taken.load(); }));
  login->complete();
  const std::optional<std::string> answer = client.receive_frame();
  ASSERT_TRUE(answer);
  EXPECT_EQ(correlation_of(*answer), 7);
}

}  // namespace
}  // namespace quokka::test
