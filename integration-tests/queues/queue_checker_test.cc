#include "integration-tests/simulation/queue/queue_checker.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

// One committed record, locks of 100 ms and a limit of three deliveries. Times are milliseconds.
class QueueCheckerTest : public testing::Test {
 protected:
  using Kind = QueueViolation::Kind;
  using Kinds = std::vector<Kind>;
  using Id = QueueChecker::DeliveryId;

  QueueCheckerTest() { checker_.on_committed(record_); }

  static MonoTime at(int ms) { return MonoTime{} + Duration::millis(ms); }

  // The request is sent at `ms` and answered 2 ms later. Its session is seen alive until `alive`.
  Id deliver(int ms, int16_t count, int epoch = 0, int alive = 1000) {
    const auto session = checker_.on_session_opened("member", 1);
    const Id id = checker_.on_delivered({record_, session, count, at(ms), at(ms + 2)});
    checker_.on_leader_epoch_known(id, LeaderEpoch(epoch));
    checker_.on_session_alive(session, at(alive));
    return id;
  }
  void confirm(Id id, QueueAck ack, int ms) {
    checker_.on_ack_sent(id, ack, at(ms));
    checker_.on_ack_confirmed(id, at(ms + 2));
  }
  Kinds found() const {
    Kinds kinds;
    for (const QueueViolation& each : checker_.violations()) kinds.push_back(each.kind);
    return kinds;
  }

  QueuedRecord record_{{"jobs", PartitionIndex(0)}, Offset(5)};
  QueueChecker checker_{Duration::millis(100), 3};
};

TEST_F(QueueCheckerTest, ARecordIsLostUntilItIsAcceptedOrGivenUp) {
  EXPECT_EQ(found(), Kinds{Kind::lost});
  confirm(deliver(0, 1), QueueAck::release, 10);
  const Id second = deliver(20, 2);
  checker_.on_ack_sent(second, QueueAck::accept, at(200));
  EXPECT_TRUE(checker_.is_drained());
  checker_.on_ack_refused(second);
  EXPECT_FALSE(checker_.is_drained());
  EXPECT_EQ(found(), Kinds{Kind::lost});
  checker_.on_handed_out(record_, 3);
  EXPECT_EQ(found(), Kinds{});
}

TEST_F(QueueCheckerTest, ALostResponseExcusesOneDelivery) {
  deliver(0, 1);
  checker_.on_response_lost(record_.partition);
  EXPECT_EQ(found(), Kinds{Kind::lost});
  checker_.on_response_lost(record_.partition);
  EXPECT_EQ(found(), Kinds{});
}

TEST_F(QueueCheckerTest, FindsTwoHolders) {
  deliver(0, 1);
  deliver(50, 3);
  EXPECT_EQ(found(), Kinds{Kind::two_holders});
}

TEST_F(QueueCheckerTest, ARenewalExtendsTheLock) {
  confirm(deliver(0, 1), QueueAck::renew, 80);
  deliver(150, 3);
  EXPECT_EQ(found(), Kinds{Kind::two_holders});
}

TEST_F(QueueCheckerTest, FindsTheAcceptanceOfARecordThatAnotherMemberHolds) {
  const Id expired = deliver(0, 1);
  deliver(150, 2);
  confirm(expired, QueueAck::accept, 160);
  EXPECT_EQ(found(), Kinds{Kind::two_holders});
}

TEST_F(QueueCheckerTest, ALateAcceptanceOfAFinishedRecordIsHarmless) {
  const Id expired = deliver(0, 1);
  confirm(deliver(150, 2), QueueAck::accept, 160);
  confirm(expired, QueueAck::accept, 170);
  EXPECT_EQ(found(), Kinds{});
}

TEST_F(QueueCheckerTest, ALockEndsWithItsTimeoutReleaseSessionOrLeader) {
  deliver(0, 1);
  checker_.on_ack_sent(deliver(100, 2), QueueAck::release, at(110));
  deliver(120, 2, 0, 125);
  deliver(130, 2);
  deliver(140, 3, 1);
  EXPECT_EQ(found(), Kinds{});
}

TEST_F(QueueCheckerTest, FindsADeliveryAfterAConfirmedAcceptanceOnAnyLeader) {
  confirm(deliver(0, 1, 1), QueueAck::accept, 10);
  deliver(11, 1, 0);  // The old leader may have acted before the new one.
  EXPECT_EQ(found(), Kinds{});
  deliver(500, 1, 2);
  EXPECT_EQ(found(), Kinds{Kind::delivered_again});
}

TEST_F(QueueCheckerTest, FindsAnAbortedRecord) {
  deliver(0, 3);
  record_.offset = Offset(6);
  deliver(0, 1);
  EXPECT_EQ(found(), Kinds{Kind::uncommitted});
}

TEST_F(QueueCheckerTest, FindsDeliveryCountsThatFallOrExceedTheLimit) {
  confirm(deliver(0, 2), QueueAck::release, 10);
  deliver(20, 2, 1);
  deliver(30, 4, 2);
  EXPECT_EQ(found(), (Kinds{Kind::delivery_count, Kind::delivery_count}));
}

}  // namespace
}  // namespace quokka
