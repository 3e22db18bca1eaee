#include "coord/session/compare_and_set.h"

#include <gtest/gtest.h>

#include <memory>

#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

class CompareAndSet : public ::testing::Test {
 protected:
  void SetUp() override { loop_.run_ready(); }

  // Is not idempotent, so the data shows how many writes were performed.
  static ZnodeWrite append_to(const StoredZnode& now) {
    return {.ops = {now.put(now.data.value_or("") + "x")},
            .notification = Notification{"/changes/change_", "a"}};
  }
  void start(ZookeeperSession& session, ZnodeEdit edit) {
    compare_and_set(session, "/parent/a", std::move(edit),
                    [this](Status status) { results_.push_back(std::move(status)); });
  }
  Status update(ZnodeEdit edit) {
    results_.clear();
    start(session_, std::move(edit));
    loop_.advance(Duration::seconds(300));
    EXPECT_EQ(results_.size(), 1u);
    return results_.at(0);
  }
  ZnodeEdit always_conflicting() {
    return [this](const StoredZnode& now) {
      ++edits_;
      server_.put(now.path, "theirs");
      return append_to(now);
    };
  }
  ZnodeData stored() const { return server_.data("/parent/a"); }
  size_t notifications() const { return server_.children("/changes").size(); }

  ManualLoop loop_;
  FakeZookeeper server_{loop_};
  FakeSession session_{server_, loop_};
  std::vector<Status> results_;
  int edits_ = 0;
};

TEST_F(CompareAndSet, CreatesMissingParentsAndNotifiesInTheSameTransaction) {
  ASSERT_TRUE(update(append_to));
  ASSERT_TRUE(update(append_to));
  EXPECT_EQ(stored(), "xx");
  EXPECT_EQ(notifications(), 2u);
  EXPECT_EQ(server_.stat("/parent/a").mzxid, server_.stat("/changes/change_0000000001").czxid);
}

TEST_F(CompareAndSet, AnEmptyOrRejectedEditWritesNothing) {
  EXPECT_TRUE(update([](const StoredZnode&) { return ZnodeWrite(); }));
  EXPECT_EQ(update([](const StoredZnode&) { return invalid_request("no"); }).code(),
            ErrorCode::INVALID_REQUEST);
  EXPECT_TRUE(server_.writes().empty());
}

TEST_F(CompareAndSet, HundredsOfSimultaneousWritersAllSucceed) {
  constexpr size_t kWriters = 300;
  std::vector<std::unique_ptr<FakeSession>> sessions;
  while (sessions.size() < kWriters)
    sessions.push_back(std::make_unique<FakeSession>(server_, loop_));
  loop_.run_ready();
  for (const auto& session : sessions) start(*session, append_to);
  loop_.advance(Duration::seconds(5));
  ASSERT_EQ(results_.size(), kWriters);
  for (const Status& result : results_) EXPECT_TRUE(result);
  EXPECT_EQ(stored(), std::string(kWriters, 'x'));
  EXPECT_EQ(notifications(), kWriters);
}

TEST_F(CompareAndSet, EndlessConflictsEndInAnError) {
  const Status status = update(always_conflicting());
  ASSERT_FALSE(status);
  EXPECT_TRUE(status.error().message.starts_with("cannot write znode /parent/a: bad version"));
  EXPECT_EQ(edits_, kZnodeAttemptsMax);
  EXPECT_EQ(stored(), "theirs");
}

TEST_F(CompareAndSet, LaterAttemptsPauseAndEndWithTheSession) {
  start(session_, always_conflicting());
  loop_.run_ready();
  const int before_pause = edits_;
  EXPECT_LT(before_pause, 20);
  session_.close();
  loop_.advance(Duration::seconds(300));
  EXPECT_EQ(edits_, before_pause);
  EXPECT_TRUE(results_.empty());
}

TEST_F(CompareAndSet, AnUnknownWriteDoesNotCountByDefault) {
  server_.put("/changes", std::nullopt);
  for (const bool performed : {false, true}) {
    server_.put("/parent/a", "");
    session_.lose_writes(1, performed);
    ASSERT_TRUE(update(append_to));
    EXPECT_EQ(stored(), performed ? "xx" : "x");
  }
}

TEST_F(CompareAndSet, AnUnknownWriteThatIsRecognizedIsNotRepeated) {
  const auto append_once = [](const StoredZnode& now) {
    ZnodeWrite write = append_to(now);
    write.was_performed = [](const StoredZnode& later) { return later.data == "x"; };
    return write;
  };
  for (const bool performed : {false, true}) {
    server_.put("/parent/a", "");
    session_.lose_writes(performed ? 2 : 1, performed);
    ASSERT_TRUE(update(append_once));
    EXPECT_EQ(stored(), "x");
  }
  EXPECT_EQ(notifications(), 4u) << "one, and then one with the write and two repetitions";
}

TEST_F(CompareAndSet, AConflictIsNotTakenForAnOwnWrite) {
  ASSERT_TRUE(update([this](const StoredZnode& now) {
    if (edits_++ == 0) server_.put(now.path, "x");
    ZnodeWrite write = append_to(now);
    write.was_performed = [](const StoredZnode&) { return true; };
    return write;
  }));
  EXPECT_EQ(stored(), "xx");
}

TEST_F(CompareAndSet, AFailedCheckOfAnotherZnodeIsNotRetried) {
  const Status status = update([this](const StoredZnode& now) {
    ++edits_;
    return ZnodeWrite{.ops = {ZkOp::check("/controller", 0), now.put("x")},
                      .if_check_fails = Error{ErrorCode::STALE_CONTROLLER_EPOCH, "changed"}};
  });
  EXPECT_EQ(status.code(), ErrorCode::STALE_CONTROLLER_EPOCH);
  EXPECT_EQ(edits_, 1);
  EXPECT_FALSE(server_.has("/parent/a"));
}

TEST_F(CompareAndSet, AnExpiryDuringTheReadOrTheWriteGivesTheChosenError) {
  for (const bool is_writing : {false, true}) {
    results_.clear();
    const auto edit = [this](const StoredZnode& now) {
      server_.expire(session_.session_id());
      return append_to(now);
    };
    compare_and_set(session_, "/parent/a", edit,
                    [this](Status status) { results_.push_back(std::move(status)); },
                    {.if_session_expires = Error{ErrorCode::NOT_CONTROLLER, {}}});
    if (!is_writing) server_.expire(session_.session_id());
    loop_.run_ready();
    ASSERT_EQ(results_.size(), 1u);
    EXPECT_EQ(results_[0].code(), ErrorCode::NOT_CONTROLLER);
    EXPECT_FALSE(server_.has("/parent/a"));
  }
}

}  // namespace
}  // namespace quokka
