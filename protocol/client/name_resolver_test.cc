#include "protocol/client/name_resolver.h"

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>

#include "protocol/client/waiting_loop.h"

namespace quokka {
namespace {

constexpr Duration kLimit = Duration::seconds(30);

// A name service whose answers a test changes. A name without an answer keeps whoever asks waiting.
class NameService : public std::enable_shared_from_this<NameService> {
 public:
  void set(const std::string& host, Result<Addresses> answer) {
    std::lock_guard lock(mutex_);
    answers_.insert_or_assign(host, std::move(answer));
    changed_.notify_all();
  }
  void hang(const std::string& host) {
    std::lock_guard lock(mutex_);
    answers_.erase(host);
  }
  int asked() {
    std::lock_guard lock(mutex_);
    return asked_;
  }
  // Lookup threads are detached and can begin after the test has ended, so they share ownership.
  NameLookups::Lookup lookup() {
    return [this, self = shared_from_this()](const std::string& host) -> Result<Addresses> {
      std::unique_lock lock(mutex_);
      ++asked_;
      changed_.wait(lock, [&] { return stopped_ || answers_.contains(host); });
      if (stopped_) return Error{ErrorCode::NETWORK_EXCEPTION, "stopped"};
      return answers_.at(host);
    };
  }
  void stop() {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Result<Addresses>> answers_;
  int asked_ = 0;
  bool stopped_ = false;
};

const Error kDown{ErrorCode::NETWORK_EXCEPTION, "Temporary failure in name resolution"};

class NameResolverTest : public ::testing::Test {
 protected:
  void TearDown() override { service->stop(); }

  std::optional<Result<Addresses>> resolve(const std::string& host) {
    std::optional<Result<Addresses>> answer;
    names.resolve(host, [&](Result<Addresses> found) { answer = std::move(found); });
    EXPECT_FALSE(answer.has_value()) << "answered inside the call";
    EXPECT_TRUE(loop.run_until([&] { return answer.has_value(); }, kLimit));
    return answer;
  }

  const std::shared_ptr<NameService> service = std::make_shared<NameService>();
  NameLookups lookups{service->lookup()};
  WaitingLoop loop;
  NameResolver names{loop, lookups};
};

TEST_F(NameResolverTest, ANameThatHangsDelaysNoOther) {
  service->set("quick", Addresses{"10.0.0.1", "::1"});
  bool called = false;
  for (int i = 0; i < 10; ++i) names.resolve("slow" + std::to_string(i), [&](Result<Addresses>) { called = true; });
  EXPECT_EQ(**resolve("quick"), (Addresses{"10.0.0.1", "::1"}));
  EXPECT_FALSE(called);
}

TEST_F(NameResolverTest, NumericAddressesNeedNoLookUp) {
  EXPECT_EQ(**resolve("127.0.0.1"), Addresses{"127.0.0.1"});
  EXPECT_EQ(**resolve("::1"), Addresses{"::1"});
  EXPECT_EQ(**resolve("2001:DB8:0::7"), Addresses{"2001:db8::7"});
  EXPECT_EQ(service->asked(), 0);
}

TEST_F(NameResolverTest, TheLastGoodAnswerServesWhileTheServiceIsAway) {
  service->set("zk", kDown);
  ASSERT_FALSE(resolve("zk")->ok());
  EXPECT_EQ(resolve("zk")->error().message, kDown.message);
  service->set("zk", Addresses{"10.0.0.1"});
  EXPECT_EQ(**resolve("zk"), Addresses{"10.0.0.1"});
  service->set("zk", kDown);
  EXPECT_EQ(**resolve("zk"), Addresses{"10.0.0.1"}) << "after an error";
  service->hang("zk");
  EXPECT_EQ(**resolve("zk"), Addresses{"10.0.0.1"}) << "after a while without an answer";
  service->set("zk", Addresses{"10.0.0.2"});
  ASSERT_TRUE(loop.run_until([&] { return **resolve("zk") == Addresses{"10.0.0.2"}; }, kLimit)) << "a new answer replaces the last one";
}

TEST_F(NameResolverTest, WhoAsksForANameUnderWaySharesItsAnswer) {
  size_t answered = 0;
  for (int i = 0; i < 5; ++i) names.resolve("zk", [&](Result<Addresses> found) { answered += found.ok(); });
  service->set("zk", Addresses{"10.0.0.1"});
  ASSERT_TRUE(loop.run_until([&] { return answered == 5; }, kLimit));
  EXPECT_EQ(service->asked(), 1);
}

TEST_F(NameResolverTest, DestroyingItDoesNotWaitForTheNameService) {
  auto held = std::make_shared<int>(0);
  {
    NameResolver other(loop, lookups);
    other.resolve("slow", [held](Result<Addresses>) { FAIL() << "called after the end"; });
  }
  EXPECT_EQ(held.use_count(), 1) << "the callback is destroyed";
  service->set("slow", Addresses{"10.0.0.1"});
  EXPECT_EQ(**resolve("slow"), Addresses{"10.0.0.1"});
}

TEST(NameLookupsTest, TheSystemKnowsThisMachine) {
  WaitingLoop loop;
  NameResolver names(loop);
  std::optional<Result<Addresses>> known, unknown;
  names.resolve("localhost", [&](Result<Addresses> found) { known = std::move(found); });
  names.resolve("no-such-host.invalid", [&](Result<Addresses> found) { unknown = std::move(found); });
  ASSERT_TRUE(loop.run_until([&] { return known && unknown; }, Duration::seconds(60)));
  ASSERT_TRUE(known->ok());
  for (const std::string& address : **known) EXPECT_TRUE(address == "127.0.0.1" || address == "::1") << address;
  ASSERT_FALSE(unknown->ok());
  EXPECT_NE(unknown->error().message, "");
}

}  // namespace
}  // namespace quokka
