#include "broker/net/client_accounts.h"

#include <gtest/gtest.h>

namespace quokka::client_accounts_test {
namespace {

class ClientAccountsTest : public ::testing::Test {
 protected:
  void use(const std::string& client_id, WorkClass kind, int64_t ms) {
    accounts_.of({"10.0.0.1", "User:a", client_id})->used[static_cast<size_t>(kind)] =
        Duration::millis(ms);
  }
  template <class Work>
  std::vector<ClientLoad> heaviest_after(int seconds, Work work, Duration waited = {}) {
    for (int i = 0; i < seconds; ++i) {
      work();
      now_ = now_ + Duration::seconds(1);
      if (auto loads = accounts_.measure(now_, waited))
        loads_.report(this, *std::move(loads), now_);
    }
    return loads_.heaviest(now_);
  }

  ClientAccounts accounts_;
  ClientLoads loads_;
  MonoTime now_{};
};

TEST_F(ClientAccountsTest, AClientIsNamedWhileAndShortlyAfterItSaturatesTheLoop) {
  const auto storm = [&] {
    use("storm", WorkClass::admin, 700);
    use("steady", WorkClass::records, 50);
    use("follower", WorkClass::broker, 250);
  };
  EXPECT_TRUE(heaviest_after(10, [&] { use("busy", WorkClass::records, 500); }).empty());
  EXPECT_TRUE(heaviest_after(2, storm).empty());
  const std::vector<ClientLoad> named = heaviest_after(1, storm);
  ASSERT_EQ(named.size(), 1U);
  EXPECT_EQ(named[0].client.client_id, "storm");
  EXPECT_EQ(named[0].main_class(), WorkClass::admin);
  EXPECT_DOUBLE_EQ(named[0].total(), 0.7);
  EXPECT_EQ(heaviest_after(30, [] {}).size(), 1U);
  EXPECT_TRUE(heaviest_after(1, [] {}).empty());
}

TEST_F(ClientAccountsTest, HandshakesThatWaitForASharedThreadSaturateTheLoop) {
  const auto storm = [&] {
    use("", WorkClass::handshake, 450);
    use("steady", WorkClass::records, 250);
  };
  EXPECT_TRUE(heaviest_after(5, [&] { use("", WorkClass::handshake, 450); }).empty());
  const std::vector<ClientLoad> named = heaviest_after(5, storm, Duration::millis(450));
  ASSERT_EQ(named.size(), 1U);
  EXPECT_DOUBLE_EQ(named[0].total(), 0.45);
}

TEST_F(ClientAccountsTest, AFewWaitingHandshakesDoNotHideAHeavyClient) {
  const auto load = [&] {
    use("", WorkClass::handshake, 100);
    use("heavy", WorkClass::records, 550);
  };
  const std::vector<ClientLoad> named = heaviest_after(5, load, Duration::millis(550));
  ASSERT_EQ(named.size(), 1U);
  EXPECT_EQ(named[0].client.client_id, "heavy");
}

TEST_F(ClientAccountsTest, ManySmallClientsAreNamedByTheirAddress) {
  const std::vector<ClientLoad> named = heaviest_after(5, [&] {
    for (int i = 0; i < 100; ++i) use("app-" + std::to_string(i), WorkClass::admin, 9);
  });
  ASSERT_EQ(named.size(), 1U);
  EXPECT_EQ(named[0].client, (ClientName{"10.0.0.1", "", ""}));
}

}  // namespace
}  // namespace quokka::client_accounts_test
