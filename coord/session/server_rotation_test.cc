#include "coord/session/server_rotation.h"

#include <gtest/gtest.h>

#include <map>

namespace quokka {
namespace {

const HostPort a{"10.0.0.1", 2181}, b{"::1", 2182}, c{"10.0.0.3", 2181};

std::map<std::string, int> counted(const std::vector<HostPort>& list) {
  std::map<std::string, int> counts;
  for (const HostPort& server : list) ++counts[server.str()];
  return counts;
}

TEST(ServerRotationTest, TheClientGetsAnOddNumberOfAddresses) {
  EXPECT_EQ(ServerRotation({a}).list(), std::vector{a});
  EXPECT_EQ(ServerRotation({a, b}).list(), (std::vector{a, b, a}));
  EXPECT_EQ(ServerRotation({a, b, c}).list(), (std::vector{a, b, c}));
}

TEST(ServerRotationTest, SilentServersAreLeftOutUntilAllAreSilent) {
  ServerRotation rotation({a, b, c});
  EXPECT_TRUE(rotation.on_silence("[::1]:2182"));
  EXPECT_FALSE(counted(rotation.list()).contains("[::1]:2182"));
  EXPECT_FALSE(rotation.on_silence("0.0.0.0:0")) << "between two attempts";
  EXPECT_TRUE(rotation.on_silence("10.0.0.1:2181"));
  EXPECT_EQ(rotation.list(), std::vector{c});
  EXPECT_TRUE(rotation.on_silence("10.0.0.3:2181"));
  EXPECT_EQ(counted(rotation.list()).size(), 2u) << "the others have another chance";
  EXPECT_FALSE(counted(rotation.list()).contains("10.0.0.3:2181"));
}

TEST(ServerRotationTest, AServerThatIsAloneIsGivenTime) {
  ServerRotation rotation({a});
  EXPECT_FALSE(rotation.on_silence("10.0.0.1:2181"));
  EXPECT_EQ(rotation.list(), std::vector{a});
}

TEST(ServerRotationTest, AfterAConnectionAllAreTriedAgain) {
  ServerRotation rotation({a, b, c});
  EXPECT_FALSE(rotation.on_connected());
  EXPECT_TRUE(rotation.on_silence(a.str()));
  EXPECT_TRUE(rotation.on_connected());
  EXPECT_FALSE(rotation.on_connected());
  EXPECT_EQ(counted(rotation.list()).size(), 3u);
}

TEST(ServerRotationTest, OnlyOtherServersAreNews) {
  ServerRotation rotation({a, b});
  EXPECT_FALSE(rotation.on_servers({a, b}));
  EXPECT_TRUE(rotation.on_servers({a, c}));
  EXPECT_TRUE(counted(rotation.list()).contains("10.0.0.3:2181"));
}

}  // namespace
}  // namespace quokka
