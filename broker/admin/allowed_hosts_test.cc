#include "broker/admin/allowed_hosts.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <memory>

namespace quokka {
namespace {

std::vector<std::string> no_machine_names() { return {}; }

TEST(AllowedHosts, OwnAddressesAndNamesNeedNoConfig) {
  AllowedHosts hosts(no_machine_names);
  char own[256] = {};
  ASSERT_EQ(gethostname(own, sizeof own - 1), 0);
  EXPECT_TRUE(hosts.allows(own));
  for (const char* each : {"", "localhost", "LocalHost.:19644", "a.localhost", "127.0.0.1:9644",
                           "[::1]:9644", "[0:0:0:0:0:0:0:1]", "::1"})
    EXPECT_TRUE(hosts.allows(each)) << each;
}

TEST(AllowedHosts, AnAddressOfAnotherMachineMustBeListed) {
  AllowedHosts hosts(no_machine_names);
  EXPECT_FALSE(hosts.allows("[2001:db8::7]:9644"));
  hosts.add("2001:DB8:0:0:0:0:0:7");
  EXPECT_TRUE(hosts.allows("[2001:db8::7]:9644"));
}

TEST(AllowedHosts, NamesThatOnlyResembleAllowedOnesAreRejected) {
  AllowedHosts hosts(no_machine_names);
  for (const char* each : {"", "Broker.test:9644", "*.pods.test"}) hosts.add(each);
  for (const char* each : {"broker.test", "a.b.pods.test:1"})
    EXPECT_TRUE(hosts.allows(each)) << each;
  for (const char* each :
       {"other.test", "localhost.other.test", "127.0.0.1.other.test", "127.0.0.1%.other.test",
        "a.broker.test", "pods.test", "apods.test", "a.pods.test.other.test", "[", ":1", "."})
    EXPECT_FALSE(hosts.allows(each)) << each;
  hosts.add("*");
  EXPECT_TRUE(hosts.allows("other.test"));
}

TEST(AllowedHosts, ASlowResolverBlocksNoRequestUntilItAnswers) {
  const auto resolved = std::make_shared<std::promise<std::vector<std::string>>>();
  AllowedHosts hosts([resolved] { return resolved->get_future().get(); });
  EXPECT_FALSE(hosts.allows("machine.example.test"));
  resolved->set_value({"machine.example.test"});
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (!hosts.allows("machine.example.test"))
    ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

}  // namespace
}  // namespace quokka
