// Checks in which order a loop serves the requests that have arrived on several connections.
#include <gtest/gtest.h>

#include <deque>

#include "broker/net/testing/test_peer.h"

namespace quokka::test::connection_turns_test {
namespace {

constexpr int16_t kProduce = 0, kMetadata = 3, kControlledShutdown = 7;

// The body of a request names its sender.
class ConnectionTurnsTest : public ::testing::Test {
 protected:
  RawClient& connect(int16_t api, const std::string& name) {
    RawClient& client = clients_.emplace_back(server_.port);
    client.send(request(api, 1, 1, name, name));
    EXPECT_TRUE(client.receive_frame());
    return client;
  }
  // Returns the senders of the `count` requests that `send` sends while the loop is blocked.
  template <class Send>
  std::vector<std::string> order_of(int count, Send send) {
    std::promise<void> blocked, released;
    server_.loops.at(0).post([&] {
      order_.clear();
      blocked.set_value();
      released.get_future().wait();
    });
    blocked.get_future().wait();
    const int before = server_.handler.delivered;
    send();
    released.set_value();
    EXPECT_TRUE(eventually([&] { return server_.handler.delivered == before + count; }));
    return order_;
  }
  void handle(CallPtr call) {
    order_.push_back(body_text(*call));
    if (call->api_key() == kControlledShutdown) call->count_as_inter_broker();
    const Duration work = Duration::millis(order_.back() == "stalled" ? 400 : 1);
    const MonoTime end = call->loop().now() + work;
    while (call->api_key() == kMetadata && call->loop().now() < end) {
    }
    call->answer(text_response(""));
  }
  static ptrdiff_t position(const std::vector<std::string>& order, const std::string& name) {
    return std::ranges::find(order, name) - order.begin();
  }

  std::vector<std::string> order_;
  TestServer server_{{}, [this](CallPtr call) { handle(std::move(call)); }, 1};
  std::deque<RawClient> clients_;
};

TEST_F(ConnectionTurnsTest, ABrokerAndAProducerDoNotWaitForAStormThatArrivedFirst) {
  for (int i = 0; i < 40; ++i) connect(kMetadata, "storm");
  RawClient &producer = connect(kProduce, "producer"), &peer = connect(kControlledShutdown, "peer");
  const std::vector<std::string> order = order_of(202, [&] {
    for (size_t i = 0; i < 200; ++i) clients_[i / 5].send(request(kMetadata, 1, 1, "storm"));
    producer.send(request(kProduce, 1, 1, "producer"));
    peer.send(request(kControlledShutdown, 1, 1, "peer"));
  });
  EXPECT_LT(position(order, "peer"), 100);
  EXPECT_LT(position(order, "producer"), 100);
}

TEST_F(ConnectionTurnsTest, AConnectionDoesNotPayForALongStall) {
  RawClient &busy = connect(kMetadata, "busy"), &victim = connect(kMetadata, "victim");
  const std::vector<std::string> order = order_of(202, [&] {
    for (int i = 0; i < 200; ++i) busy.send(request(kMetadata, 1, 1, "busy"));
    victim.send(request(kMetadata, 1, 1, "stalled") + request(kMetadata, 1, 1, "victim"));
  });
  EXPECT_LT(position(order, "victim"), 150);
}

TEST_F(ConnectionTurnsTest, AClientGainsNothingByFirstSendingTheRequestOfABroker) {
  RawClient &honest = connect(kMetadata, "honest"),
            &posing = connect(kControlledShutdown, "posing");
  const std::vector<std::string> order = order_of(300, [&] {
    for (int i = 0; i < 100; ++i) {
      posing.send(request(kControlledShutdown, 1, 1, "") + request(kMetadata, 1, 1, "posing"));
      honest.send(request(kMetadata, 1, 1, "honest"));
    }
  });
  // With a broker's share, it would have had 80 requests by then, and the other client 20.
  EXPECT_GT(std::count(order.begin(), order.begin() + 180, "honest"), 35);
}

}  // namespace
}  // namespace quokka::test::connection_turns_test
