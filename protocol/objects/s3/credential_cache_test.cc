#include "protocol/objects/s3/credential_cache.h"

#include <gtest/gtest.h>

namespace quokka::test {
namespace {

class AwsKeyCacheTest : public ::testing::Test {
 protected:
  std::string id_at(int64_t second) {
    const Result<AwsKeys> keys = cache.keys({second * 1000});
    return keys ? keys->access_key_id : keys.error().message;
  }

  Result<ExpiringKeys> next = ExpiringKeys{{"old", "s"}, WallTime{3'600'000}};
  std::function<void()> during_fetch = [] {};
  int fetches = 0;
  AwsKeyCache cache{[this] {
    ++fetches;
    during_fetch();
    return next;
  }};
};

TEST_F(AwsKeyCacheTest, RenewsBeforeExpiryWithoutBlockingOtherCallers) {
  EXPECT_EQ(id_at(0), "old");
  next = ExpiringKeys{{"new", "s"}, WallTime{7'200'000}};
  EXPECT_EQ(id_at(3299), "old");
  during_fetch = [this] { EXPECT_EQ(id_at(3300), "old"); };
  EXPECT_EQ(id_at(3300), "new");
  EXPECT_EQ(fetches, 2);
}

TEST_F(AwsKeyCacheTest, KeepsValidKeysWhileTheSourceFails) {
  EXPECT_EQ(id_at(0), "old");
  next = invalid_config("down");
  EXPECT_EQ(id_at(3590), "old");
  EXPECT_EQ(id_at(3599), "old");
  EXPECT_EQ(fetches, 2);
  EXPECT_EQ(id_at(3600), "down");
}

TEST_F(AwsKeyCacheTest, BacksOffAfterTheKeysHaveExpiredAndRecovers) {
  EXPECT_EQ(id_at(0), "old");
  next = invalid_config("down");
  for (int request = 0; request < 1000; ++request) EXPECT_EQ(id_at(3600 + request / 10), "down");
  EXPECT_LT(fetches, 30);
  next = ExpiringKeys{{"new", "s"}};
  EXPECT_EQ(id_at(3705), "new");
}

TEST_F(AwsKeyCacheTest, UsesInstanceKeysPastTheirDateUntilTheStoreRejectsThem) {
  next->outlives_expiry = true;
  EXPECT_EQ(id_at(4000), "old");
  EXPECT_EQ(id_at(4299), "old");
  EXPECT_EQ(fetches, 1);
  next = invalid_config("down");
  EXPECT_EQ(id_at(4300), "old");
  EXPECT_EQ(id_at(4599), "old");
  EXPECT_EQ(fetches, 2);
  cache.discard();
  EXPECT_EQ(id_at(4599), "down");
}

TEST_F(AwsKeyCacheTest, FetchesKeysWithoutExpiryEveryMinute) {
  next = ExpiringKeys{{"old", "s"}};
  EXPECT_EQ(id_at(0), "old");
  next = ExpiringKeys{{"new", "s"}};
  EXPECT_EQ(id_at(59), "old");
  EXPECT_EQ(id_at(60), "new");
}

}  // namespace
}  // namespace quokka::test
