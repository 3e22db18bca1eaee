#include "protocol/base/async.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/manual_loop.h"

namespace quokka::async_test {
namespace {

class AsyncTest : public ::testing::Test {
 protected:
  Async<int> request(std::shared_ptr<int> held = nullptr) {
    Awaited<int> response(loop_);
    callbacks_.emplace_back(response.callback());
    const int value = co_await response;
    co_return value + (held ? *held : 0);
  }
  Async<int> difference(std::shared_ptr<int> held) {
    const Async<int> first = request(held), second = request();
    const int minuend = co_await first;
    const int subtrahend = co_await second;
    co_return minuend - subtrahend;
  }
  void start(Async<int> work) {
    spawn(*scope_, std::move(work), [this](int value) {
      results_.push_back(value);
      scope_.reset();
    });
  }

  ManualLoop loop_;
  std::unique_ptr<Scope> scope_ = std::make_unique<Scope>(loop_);
  std::vector<Function<void(int)>> callbacks_;
  std::vector<int> results_;
  const std::shared_ptr<int> held_ = std::make_shared<int>(100);
};

TEST_F(AsyncTest, RequestsRunConcurrentlyAndResumeThroughTheLoop) {
  start(difference(held_));
  ASSERT_EQ(callbacks_.size(), 2u);
  callbacks_[1](3);
  callbacks_[1](4);
  callbacks_[0](10);
  EXPECT_TRUE(results_.empty());
  loop_.run_ready();
  EXPECT_EQ(results_, std::vector{107});
  EXPECT_EQ(held_.use_count(), 1);
}

TEST_F(AsyncTest, TheEndOfTheScopeCancelsNestedCoroutines) {
  start(difference(held_));
  callbacks_[0](1);
  scope_->restart();
  EXPECT_EQ(held_.use_count(), 1);
  callbacks_[1](1);
  loop_.run_ready();
  EXPECT_TRUE(results_.empty());
}

TEST_F(AsyncTest, ATimeoutCancelsTheWork) {
  start(with_timeout(loop_, Duration::seconds(1), request(held_), -1));
  loop_.advance(Duration::seconds(1));
  EXPECT_EQ(results_, std::vector{-1});
  EXPECT_EQ(held_.use_count(), 1);
}

}  // namespace
}  // namespace quokka::async_test
