#include "coord/relay/relay.h"

#include <gtest/gtest.h>

#include <array>

#include "coord/session/testing/fake_zookeeper.h"
#include "coord/znodes/znode_access.h"
#include "protocol/base/testing/manual_loop.h"
#include "protocol/messages/api_table.h"

namespace quokka::relay_test {
namespace {

struct Counter final : Random {
  uint64_t next() override { return ++last; }
  uint64_t last = 0;
};

// Stands for the listener of the receiver, and responds with the bytes of each request.
class EchoStream final : public Stream {
 public:
  EchoStream(Loop& loop, std::string& received) : received_(received), scope_(loop) {}
  void read_some(MutableBytes into, Function<void(Result<size_t>)> done) override {
    into_ = into;
    on_read_ = std::move(done);
    scope_.post([this] { echo(); });
  }
  void write(std::span<const Bytes> pieces, Function<void(Status)> done) override {
    for (const Bytes piece : pieces) received_ += text_of(piece);
    scope_.post([done = std::move(done)]() mutable { done({}); });
    scope_.post([this] { echo(); });
  }

 private:
  void echo() {
    const std::string part = received_.substr(echoed_, into_.size());
    if (!on_read_ || part.empty()) return;
    echoed_ += part.size();
    std::ranges::copy(bytes_of(part), into_.begin());
    std::exchange(on_read_, nullptr)(part.size());
  }

  std::string& received_;
  size_t echoed_ = 0;
  MutableBytes into_;
  Function<void(Result<size_t>)> on_read_;
  Scope scope_;
};

std::string request_of(ApiKey api, const std::string& body) {
  std::array<uint8_t, 6> head{};
  store_be(head.data(), static_cast<int32_t>(body.size() + 2));
  store_be(&head[4], static_cast<int16_t>(api));
  return std::string(text_of(head)) + body;
}

// Broker 1 opens stream 1 to broker 2.
class RelayTest : public ::testing::Test {
 protected:
  RelayTest() {
    zookeeper_.put("/cluster", std::nullopt);
    sender_.set_listeners({[this](BrokerId, bool is_taken) { receipts_.push_back(is_taken); }, {}});
    run();
  }
  void run() {
    for (int i = 0; i < 10; ++i) {
      sender_.tick();
      receiver_.tick();
      loop_.advance(Duration::millis(100));
    }
  }
  void connect() {
    sender_.connect(BrokerId(2), "INTERNAL", Duration::millis(500),
                    [this](Result<std::unique_ptr<Stream>> stream) {
                      has_failed_ = !stream;
                      if (has_failed_) return;
                      stream_ = *std::move(stream);
                      read();
                    });
    run();
  }
  void read() {
    stream_->read_some(buffer_, [this](const Result<size_t>& count) {
      has_failed_ = !count;
      if (has_failed_) return;
      responses_ += text_of(Bytes(buffer_).first(*count));
      read();
    });
  }
  void write(const std::string& requests) {
    stream_->write(std::array{bytes_of(requests)}, [](const Status&) {});
    run();
  }
  void put_data(int32_t sequence, const std::string& payload) {
    std::string packet;
    append_segment(packet, {RelaySegment::Kind::data, 1, sequence, payload});
    zookeeper_.put(path_, packet);
    run();
  }

  const std::string path_ = relay_inbox_path(BrokerId(2)) + "/1";
  ManualLoop loop_;
  Counter random_;
  FakeZookeeper zookeeper_{loop_};
  FakeSession sender_session_{zookeeper_, loop_}, receiver_session_{zookeeper_, loop_};
  std::string received_, responses_;
  std::vector<bool> receipts_;
  std::array<uint8_t, 50'000> buffer_{};
  bool has_failed_ = false;
  std::unique_ptr<Stream> stream_;  // It outlives its relay.
  ZookeeperRelay sender_{BrokerId(1), {loop_, sender_session_, random_, {}}};
  ZookeeperRelay receiver_{
      BrokerId(2),
      {loop_, receiver_session_, random_,
       [this](const std::string&, ZookeeperRelay::Connected done) {
         done(std::unique_ptr<Stream>(std::make_unique<EchoStream>(loop_, received_)));
       }}};
};

TEST_F(RelayTest, ARequestLargerThanAZnodeArrivesWholeAndLeavesNoZnode) {
  connect();
  const std::string request =
      request_of(ApiKey::UPDATE_METADATA, std::string(3'000'000, 'x') + "y");
  write(request);
  EXPECT_TRUE(responses_ == request);
  EXPECT_FALSE(zookeeper_.has(path_));
  EXPECT_EQ(znodes::protected_access(path_), znodes::ZnodeAccess::secret);
}

TEST_F(RelayTest, LostZookeeperConnectionsNeitherLoseNorRepeatARequest) {
  connect();
  std::string all;
  for (size_t round = 0; round < 36; ++round) {
    sender_session_.lose_writes(round % 3, round / 9 % 2 == 0);
    receiver_session_.lose_writes(round / 3 % 3, round < 18);
    const std::string request = request_of(ApiKey::WRITE_TXN_MARKERS, std::to_string(round));
    all += request;
    write(request);
    ASSERT_EQ(responses_, all);
  }
}

TEST_F(RelayTest, RecordsNeverReachZookeeper) {
  connect();
  receiver_session_.hold();
  write(request_of(ApiKey::ALTER_PARTITION, "a") + request_of(ApiKey::PRODUCE, "record"));
  EXPECT_TRUE(has_failed_);
}

TEST_F(RelayTest, TheReceiverExecutesOnlyControlRequests) {
  connect();
  put_data(1, request_of(ApiKey::FETCH, "a"));
  EXPECT_EQ(received_, "");
  EXPECT_TRUE(has_failed_);
}

TEST_F(RelayTest, ABrokerWithoutFastFailoverAcceptsNoStream) {
  receiver_.set_accepts_streams(false);
  connect();
  EXPECT_TRUE(has_failed_);
}

TEST_F(RelayTest, AGapEndsTheStream) {
  connect();
  put_data(2, request_of(ApiKey::STOP_REPLICA, "a"));
  EXPECT_EQ(received_, "");
  EXPECT_TRUE(has_failed_);
}

TEST_F(RelayTest, AnExpiredSessionOfTheReceiverEndsTheStream) {
  connect();
  zookeeper_.expire(receiver_session_.session_id());
  run();
  write(request_of(ApiKey::STOP_REPLICA, "a"));
  EXPECT_TRUE(has_failed_);
}

TEST_F(RelayTest, APingIsUnreadUntilTheReceiverRuns) {
  receiver_session_.hold();
  for (int i = 0; i < 3; ++i) {
    sender_.ping(BrokerId(2));
    run();
  }
  receiver_session_.release();
  run();
  EXPECT_EQ(receipts_, (std::vector{false, false, true}));
}

TEST_F(RelayTest, ThePacketForADeadBrokerIsWithdrawnWithoutAReceipt) {
  receiver_session_.hold();
  connect();
  EXPECT_TRUE(has_failed_ && zookeeper_.has(path_));
  loop_.advance(RelayOutbox::kWaitMax);
  run();
  EXPECT_FALSE(zookeeper_.has(path_));
  EXPECT_TRUE(receipts_.empty());
}

TEST(RelayPacketTest, ATruncatedPacketYieldsOnlyItsWholeSegments) {
  const RelaySegment segment{RelaySegment::Kind::open, -5, 7, "abc"};
  std::string packet;
  for (int i = 0; i < 2; ++i) append_segment(packet, segment);
  for (size_t size = 0; size <= packet.size(); ++size)
    EXPECT_EQ(parse_relay_packet(packet.substr(0, size)),
              std::vector(2 * size / packet.size(), segment));
}

}  // namespace
}  // namespace quokka::relay_test
