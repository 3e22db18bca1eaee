#include "coord/session/paced_session.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "coord/session/compare_and_set.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka::paced_session_test {
namespace {

constexpr size_t kOperations = 10 * PacedSession::kInFlightMax;

class PacedSessionTest : public testing::Test {
 protected:
  void SetUp() override { loop_.run_ready(); }

  void start_reads() {
    for (size_t i = 0; i < kOperations; ++i)
      paced_.exists("/", Watch::no, [this, i](ZkOutcome outcome, const ZnodeStat&) {
        EXPECT_EQ(outcomes_.size(), i);
        outcomes_.push_back(outcome);
      });
  }
  // The callback stores how many of those reads have completed before it.
  auto note_place(size_t& place) {
    return [this, &place](ZkOutcome, const ZnodeStat&) { place = outcomes_.size(); };
  }
  size_t count(ZkOutcome outcome) const {
    return static_cast<size_t>(std::ranges::count(outcomes_, outcome));
  }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  std::unique_ptr<FakeSession> session_ = std::make_unique<FakeSession>(server_, loop_);
  PacedSession paced_{*session_};
  std::vector<ZkOutcome> outcomes_;
};

TEST_F(PacedSessionTest, ADirectOperationRunsFirstAndQueuedReadsKeepTheirOrder) {
  start_reads();
  size_t place = 0;
  session_->exists("/", Watch::no, note_place(place));
  loop_.run_ready();
  EXPECT_EQ(place, PacedSession::kInFlightMax);
  EXPECT_EQ(count(ZkOutcome::ok), kOperations);
}

TEST_F(PacedSessionTest, OnlyTheFirstReadFromTheCallbackOfAReadSkipsTheQueue) {
  size_t first = 0, second = 0;
  paced_.exists("/", Watch::no, [&](ZkOutcome, const ZnodeStat&) {
    paced_.exists("/", Watch::no, note_place(first));
    paced_.exists("/", Watch::no, note_place(second));
  });
  start_reads();
  loop_.run_ready();
  EXPECT_LT(first, PacedSession::kInFlightMax);
  EXPECT_EQ(second, kOperations);
}

TEST_F(PacedSessionTest, AWriteSkipsTheQueueButTheReadAfterItDoesNot) {
  start_reads();
  size_t write = 0, read = 0;
  paced_.set("/a", "x", kAnyVersion, [&](ZkOutcome, const ZnodeStat&) {
    write = outcomes_.size();
    paced_.exists("/", Watch::no, note_place(read));
  });
  loop_.run_ready();
  EXPECT_EQ(write, PacedSession::kInFlightMax);
  EXPECT_EQ(read, kOperations);
}

TEST_F(PacedSessionTest, WritesInFlightDoNotHoldBackReads) {
  for (size_t i = 0; i < kOperations; ++i)
    paced_.set("/a", "x", kAnyVersion, [](ZkOutcome, const ZnodeStat&) {});
  start_reads();
  EXPECT_EQ(session_->waiting(), kOperations + PacedSession::kInFlightMax);
}

TEST_F(PacedSessionTest, AnUpdateDoesNotCopyOldDataIntoAZnodeThatIsRecreatedAfterItsRead) {
  server_.put("/a", "old");
  const auto recreate = [&] {
    session_->multi({ZkOp::remove("/a", kAnyVersion), ZkOp::create("/a", "new")},
                    [](const MultiResult& result) { EXPECT_EQ(result.outcome, ZkOutcome::ok); });
  };
  const auto append = [&](const StoredZnode& now) {
    loop_.post(recreate);
    return ZnodeWrite{.ops = {now.put(now.data.value_or("") + "x")}};
  };
  compare_and_set(paced_, "/a", append, [](const Status& status) { EXPECT_TRUE(status.ok()); });
  start_reads();
  loop_.run_ready();
  EXPECT_EQ(server_.data("/a"), "new");
}

TEST_F(PacedSessionTest, QueuedOperationsSurviveADisconnection) {
  session_->disconnect();
  start_reads();
  loop_.run_ready();
  EXPECT_TRUE(outcomes_.empty());
  session_->reconnect();
  loop_.run_ready();
  EXPECT_EQ(count(ZkOutcome::ok), kOperations);
}

TEST_F(PacedSessionTest, QueuedOperationsFailWithTheirSessionAndLaterOnesWork) {
  session_->disconnect();
  start_reads();
  server_.expire(session_->session_id());
  session_->reconnect();
  loop_.run_ready();
  EXPECT_EQ(count(ZkOutcome::session_expired), kOperations);

  outcomes_.clear();
  start_reads();
  EXPECT_EQ(session_->waiting(), PacedSession::kInFlightMax);
  loop_.run_ready();
  EXPECT_EQ(count(ZkOutcome::ok), kOperations);
}

TEST_F(PacedSessionTest, QueuedCallbacksAreDestroyedWithThoseInFlight) {
  const auto request = std::make_shared<int>();
  for (size_t i = 0; i < kOperations; ++i)
    paced_.exists("/", Watch::no, [request](ZkOutcome, const ZnodeStat&) { ADD_FAILURE(); });
  session_.reset();
  loop_.run_ready();
  EXPECT_EQ(request.use_count(), 1);
}

}  // namespace
}  // namespace quokka::paced_session_test
