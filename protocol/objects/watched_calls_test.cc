#include "protocol/objects/watched_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {
namespace watched_calls {

using ::testing::HasSubstr;
using WithCaller = WatchedCalls::WithCaller;

class WatchedCallsTest : public ::testing::Test {
 protected:
  // The work waits for `server`, and then reports whether it could still reach its caller.
  WatchedCalls::Work hanging() {
    const auto reached = std::make_shared<std::promise<bool>>();
    outcomes.push_back(reached->get_future());
    return [reached, returned = has_returned](const WithCaller& with_caller) {
      returned.wait();
      reached->set_value(with_caller({}).ok());
      return Status();
    };
  }

  void expect_all_abandoned() {
    server.set_value();
    for (std::future<bool>& reached : outcomes) EXPECT_FALSE(reached.get());
  }

  WatchedCalls calls;
  std::promise<void> server;
  const std::shared_future<void> has_returned = server.get_future();
  std::vector<std::future<bool>> outcomes;
  const Duration long_time = Duration::seconds(3600);
};

TEST_F(WatchedCallsTest, AbandonsALimitedNumberOfThreadsAndRecovers) {
  for (int count = 0; count < WatchedCalls::kAbandonedMax; ++count)
    EXPECT_THAT(error_text(calls.run(Duration::millis(1), hanging())), HasSubstr("no progress"));
  const auto quick = [](const WithCaller&) { return Status(); };
  EXPECT_THAT(error_text(calls.run(long_time, quick)), HasSubstr("earlier calls still wait"));
  expect_all_abandoned();
  while (!calls.run(long_time, quick)) std::this_thread::yield();
}

TEST_F(WatchedCallsTest, CloseEndsTheWaitForHangingWork) {
  const auto close_and_hang = [this, hang = hanging()](const WithCaller& with_caller) {
    EXPECT_TRUE(with_caller([this] {
      calls.close();
      return Status();
    }));
    return hang(with_caller);
  };
  EXPECT_THAT(error_text(calls.run(long_time, close_and_hang)), HasSubstr("is closed"));
  expect_all_abandoned();
}

TEST_F(WatchedCallsTest, TheTimeInAStepDoesNotCount) {
  const auto work = [this](const WithCaller& with_caller) {
    return with_caller([this] {
      return Status(invalid_config(error_text(calls.run(Duration::millis(700), hanging()))));
    });
  };
  EXPECT_THAT(error_text(calls.run(Duration::millis(500), work)), HasSubstr("for 700 ms"));
  expect_all_abandoned();
}

}  // namespace watched_calls
}  // namespace quokka::test
