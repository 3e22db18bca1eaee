// Checks what a server does while the steps of its TLS handshakes wait for their pool.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <deque>

#include "broker/net/handshake_queue.h"
#include "broker/net/testing/test_peer.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/security/current_tls.h"
#include "protocol/security/tls_socket.h"

namespace quokka::test::handshake_queue_test {
namespace {

// Keeps its work until the test's thread runs it.
class HeldPool final : public Pool {
 public:
  void run(Task work) override {
    const MutexLock lock(mutex_);
    held_.push_back(std::move(work));
  }
  size_t size() const {
    const MutexLock lock(mutex_);
    return held_.size();
  }
  void run_all() {
    std::deque<Task> taken;
    {
      const MutexLock lock(mutex_);
      taken.swap(held_);
    }
    for (Task& work : taken) work();
  }

 private:
  mutable Mutex mutex_;
  std::deque<Task> held_ GUARDED_BY(mutex_);
};

std::shared_ptr<const TlsContext> context_of(TlsContext::Side side) {
  TlsSettings settings;
  settings.truststore_location = "protocol/security/testdata/authority.pem";
  settings.keystore_location = "protocol/security/testdata/broker.pem";
  return TlsContext::make(settings, side).value();
}

// It sends its ClientHello when it is created.
struct TlsClient {
  explicit TlsClient(uint16_t port)
      : raw(port), tls(context_of(TlsContext::Side::client), raw.fd(), "localhost") {
    fcntl(raw.fd(), F_SETFL, O_NONBLOCK);
    tls.handshake();
  }
  RawClient raw;
  TlsSocket tls;
};

TEST(HandshakeQueue, TheWaitForThePoolIsCountedApartFromTheStep) {
  ManualLoop loop;
  HeldPool pool;
  HandshakeQueue queue(loop, pool);
  Duration took;
  queue.run([&] { loop.advance(Duration::millis(2)); }, [&](Duration step) { took = step; });
  loop.advance(Duration::millis(5));
  pool.run_all();
  loop.run_ready();
  EXPECT_EQ(took, Duration::millis(2));
  EXPECT_EQ(queue.take_pool_wait(), Duration::millis(5));
  EXPECT_EQ(queue.take_pool_wait(), Duration());
}

class HandshakeQueueTest : public ::testing::Test {
 protected:
  HandshakeQueueTest() {
    handler_.handle = [](CallPtr call) { call->answer(text_response("")); };
    plain_.host = secure_.host = "127.0.0.1";
    plain_.port = secure_.port = 0;
    secure_.name = secure_.security_protocol = "SSL";
    secure_.tls = std::make_shared<CurrentTls>(context_of(TlsContext::Side::server));
    const std::vector<uint16_t> ports = server_.set_listeners({plain_, secure_}).value();
    secure_port_ = ports[1];
    loops_.start();
    server_.start();
    connected_.emplace(ports[0]);
  }
  ~HandshakeQueueTest() override {
    loops_.stop();
    pool_.stop();
  }

  bool serves_connected_client() {
    connected_->send(request(3, 4, 1, "x"));
    return connected_->receive_frame().has_value();
  }
  bool has_step() {
    return eventually([&] { return steps_.size() > 0; });
  }

  EventLoops loops_{1};
  ThreadPool pool_{1};
  HeldPool steps_;
  ColdReadPool cold_reads_{pool_};
  Registry registry_;
  RecordingHandler handler_;
  Server server_{
      {}, kServed, {loops_, pool_, cold_reads_, handler_, registry_, nullptr, nullptr, steps_}};
  ListenerSettings plain_, secure_;
  uint16_t secure_port_ = 0;
  std::optional<RawClient> connected_;
};

TEST_F(HandshakeQueueTest, RequestsAreServedWhileAHandshakeIsInThePool) {
  TlsClient client(secure_port_);
  ASSERT_TRUE(has_step());
  EXPECT_TRUE(serves_connected_client());
  EXPECT_EQ(client.tls.handshake().kind, TlsSocket::Moved::Kind::wants_read);

  ASSERT_TRUE(eventually([&] {
    steps_.run_all();
    return client.tls.handshake().kind == TlsSocket::Moved::Kind::moved;
  }));
  // This request can arrive together with the last message of the handshake.
  std::string frame = request(3, 4, 1, "x");
  const iovec whole{frame.data(), frame.size()};
  ASSERT_EQ(client.tls.write({&whole, 1}).bytes, frame.size());
  EXPECT_TRUE(eventually([&] {
    steps_.run_all();
    return client.tls.read({&whole, 1}).kind == TlsSocket::Moved::Kind::moved;
  }));
}

TEST_F(HandshakeQueueTest, AnAddressWithOneConnectionDoesNotWaitForAStorm) {
  std::deque<RawClient> storm;
  for (int i = 0; i < 30; ++i) storm.emplace_back(secure_port_).send("This is not TLS.");
  RawClient single(secure_port_, 0, "127.0.0.2");
  single.send("This is not TLS.");
  ASSERT_TRUE(eventually([&] { return server_.connections() == 32; }));
  ASSERT_TRUE(serves_connected_client() && serves_connected_client());

  for (int step = 0; step < 3; ++step) {
    ASSERT_TRUE(has_step());
    EXPECT_EQ(steps_.size(), 1U);
    steps_.run_all();
  }
  EXPECT_TRUE(eventually([&] { return server_.connections() == 29; }));
  EXPECT_TRUE(single.is_closed_by_peer());
}

TEST_F(HandshakeQueueTest, AnUnfinishedHandshakeGoesBeforeNewOnes) {
  RawClient unfinished(secure_port_);
  unfinished.send("T");
  ASSERT_TRUE(has_step());
  std::deque<RawClient> storm;
  for (int i = 0; i < 30; ++i) storm.emplace_back(secure_port_).send("This is not TLS.");
  unfinished.send("his is not TLS either.");
  ASSERT_TRUE(eventually([&] { return server_.connections() == 32; }));

  for (int step = 0; step < 6; ++step) {
    ASSERT_TRUE(serves_connected_client() && serves_connected_client() && has_step());
    steps_.run_all();
  }
  EXPECT_TRUE(unfinished.is_closed_by_peer());
}

TEST_F(HandshakeQueueTest, AClosedConnectionKeepsItsSocketUntilTheStepHasEnded) {
  TlsClient client(secure_port_);
  ASSERT_TRUE(has_step());
  ASSERT_TRUE(server_.set_listeners({plain_}));
  server_.close_removed_listeners(Duration::seconds(1));
  ASSERT_TRUE(eventually([&] { return server_.connections() == 1; }));
  EXPECT_EQ(client.tls.handshake().kind, TlsSocket::Moved::Kind::wants_read);

  steps_.run_all();
  fcntl(client.raw.fd(), F_SETFL, 0);
  EXPECT_FALSE(client.raw.receive_to_end().empty()) << "The ServerHello went to its own client.";
  EXPECT_TRUE(client.raw.is_closed_by_peer());
}

}  // namespace
}  // namespace quokka::test::handshake_queue_test
