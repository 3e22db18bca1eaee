// Checks when a server begins the listings of its connections.
#include "broker/net/listing_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "broker/net/testing/test_peer.h"

namespace quokka::test::listing_queue_test {
namespace {

// The test server treats Metadata as a listing.
constexpr int16_t kProduce = 0, kListing = 3;
constexpr int64_t kListingMicros = 2000;

void use_loop(const Loop& loop, Duration time) {
  for (const MonoTime end = loop.now() + time; loop.now() < end;) {
  }
}

// The body of a request names its sender. A "stuck" listing never gets a response.
class ListingQueueTest : public ::testing::Test {
 protected:
  struct Begun {
    std::string name;
    MonoTime at;
  };

  RawClient& connect() { return clients_.emplace_back(server_.port); }
  // The listing is the first request of a new connection.
  RawClient& list(const std::string& name, const std::string& client_id = "tool") {
    const int before = server_.handler.delivered;
    RawClient& client = connect();
    client.send(request(kListing, 1, 1, name, client_id));
    EXPECT_TRUE(eventually([&] { return server_.handler.delivered > before; }));
    return client;
  }
  void handle(CallPtr call) {
    if (call->api_key() == kProduce) {
      use_loop(call->loop(), Duration::micros(200));
      if (body_text(*call) == "last") {
        const MutexLock lock(mutex_);
        begun_.push_back({"last produce", call->loop().now()});
      }
      return call->answer(text_response(""));
    }
    Call& listing = *call;
    const bool is_remote = call->client_id() == "zookeeper";
    listing.run_as_listing(is_remote ? ListingSource::zookeeper : ListingSource::broker,
                           [this, call = std::move(call)]() mutable { begin(std::move(call)); });
  }
  void begin(CallPtr call) {
    Loop& loop = call->loop();
    const std::string name = body_text(*call);
    const MutexLock lock(mutex_);
    begun_.push_back({name, loop.now()});
    if (name == "stuck") return stuck_.push_back(std::move(call));
    loop.post([call = std::move(call)] {
      use_loop(call->loop(), Duration::micros(kListingMicros));
      call->answer(text_response(""));
    });
  }
  std::vector<Begun> begun() {
    const MutexLock lock(mutex_);
    return begun_;
  }
  ptrdiff_t position(const std::string& name) {
    const std::vector<Begun> all = begun();
    return std::ranges::find(all, name, &Begun::name) - all.begin();
  }
  // The requests that `send` sends arrive together.
  void while_loop_is_blocked(const std::function<void()>& send) {
    std::promise<void> blocked;
    std::promise<void> released;
    server_.loops.at(0).post([&blocked, release = released.get_future()] {
      blocked.set_value();
      release.wait();
    });
    blocked.get_future().wait();
    send();
    released.set_value();
  }
  void TearDown() override { server_.loops.stop(); }

  Mutex mutex_;
  std::vector<Begun> begun_ GUARDED_BY(mutex_);
  TestServer server_{{}, [this](CallPtr call) { handle(std::move(call)); }, 1};
  std::vector<CallPtr> stuck_;
  std::deque<RawClient> clients_;
};

TEST_F(ListingQueueTest, AStuckListingHoldsUpTheNextForALimitedTime) {
  const MonoTime start = server_.loops.at(0).now();
  for (int i = 0; i < 3; ++i) list("stuck");
  ASSERT_TRUE(eventually([&] { return begun().size() == 3; }));
  EXPECT_GE(begun()[2].at - start, ListingQueue::kWorkMax + ListingQueue::kWorkMax);
}

TEST_F(ListingQueueTest, AResponseLetsTheNextListingBegin) {
  RawClient& client = connect();
  for (int i = 0; i < 50; ++i) {
    client.send(request(kListing, 1, 1, "quick"));
    ASSERT_TRUE(client.receive_frame());
  }
  const std::vector<Begun> all = begun();
  Duration shortest = all[1].at - all[0].at;
  for (size_t i = 2; i < all.size(); ++i) shortest = std::min(shortest, all[i].at - all[i - 1].at);
  EXPECT_LT(shortest, Duration::millis(50));
}

TEST_F(ListingQueueTest, AClientWithOneConnectionDoesNotWaitForAStorm) {
  for (int i = 0; i < 30; ++i) list("stuck");
  const ptrdiff_t before = std::ssize(begun());
  ASSERT_TRUE(list("single", "another tool").receive_frame());
  EXPECT_LT(position("single") - before, 15);
}

TEST_F(ListingQueueTest, ListingsThatWaitForZooKeeperDoNotHoldUpTheOthers) {
  for (int i = 0; i < 5; ++i) list("stuck", "zookeeper");
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(list("quick").receive_frame());
  EXPECT_LT(begun().size(), 25U);
}

TEST_F(ListingQueueTest, TheListingOfAClientThatHasLeftIsDropped) {
  // These take longer than kHalfClosedWaitMax.
  for (int i = 0; i < 25; ++i) list("stuck");
  list("reset").reset();
  list("closed").close();
  ASSERT_TRUE(list("last").receive_frame());
  EXPECT_EQ(position("reset"), std::ssize(begun()));
  EXPECT_EQ(position("closed"), std::ssize(begun()));
}

TEST_F(ListingQueueTest, AProducerKeepsItsShareOfTheLoopBesideListings) {
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(list("storm").receive_frame());
  RawClient& producer = connect();
  producer.send(request(kProduce, 1, 1, ""));
  ASSERT_TRUE(producer.receive_frame());
  MonoTime released;
  while_loop_is_blocked([&] {
    for (size_t i = 0; i < 1000; ++i) clients_[i % 10].send(request(kListing, 1, 1, "storm"));
    std::string requests;
    for (int i = 0; i < 1000; ++i) requests += request(kProduce, 1, 1, "");
    producer.send(requests + request(kProduce, 1, 1, "last"));
    released = server_.loops.at(0).now();
  });
  ASSERT_TRUE(
      eventually([&] { return std::ranges::contains(begun(), "last produce", &Begun::name); }));
  // The scheduler gives produce requests twice as much of the loop's time as listings. Listings
  // should therefore use about a third of the elapsed time, and the test allows up to half. If
  // ListingQueue did not report their duration to the scheduler, they would use about two thirds.
  // The ten listings that opened the connections ran before the measurement, and do not count.
  const ptrdiff_t last = position("last produce");
  const Duration elapsed = begun()[last].at - released;
  EXPECT_LT(Duration::micros(2 * (last - 10) * kListingMicros), elapsed);
}

}  // namespace
}  // namespace quokka::test::listing_queue_test
