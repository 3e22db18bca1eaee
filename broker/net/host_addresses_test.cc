#include "broker/net/host_addresses.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(HostAddresses, LimitsApplyToTheAddressesOfTheirHosts) {
  using HostLimits = HostAddresses::Limits;
  const HostLimits given = {{"localhost", 3}, {"0:0:0:0:0:0:0:1", 5}, {"[::1]", 7}};
  HostAddresses hosts;
  EXPECT_EQ(hosts.by_address(given), (HostLimits{{"::1", 5}}));
  ASSERT_TRUE(hosts.resolve(given));
  EXPECT_EQ(hosts.by_address(given), (HostLimits{{"127.0.0.1", 3}, {"::1", 5}}));
  hosts.retain({});
  EXPECT_EQ(hosts.by_address(given), (HostLimits{{"::1", 5}}));
}

}  // namespace
}  // namespace quokka
