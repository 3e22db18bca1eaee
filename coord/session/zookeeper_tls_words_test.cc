// A misspelled word in the ZooKeeper TLS configs must not turn a check off.
#include <gtest/gtest.h>

#include "coord/session/zookeeper_security.h"

namespace quokka {
namespace {

Result<ZookeeperSecurity> zookeeper_tls_with(const std::string& key, const std::string& value) {
  const Properties keys = {{"zookeeper.ssl.client.enable", "true"}, {key, value}};
  return security_of_zookeeper(
      [&](const std::string& name) {
        return keys.contains(name) ? std::optional(keys.at(name)) : std::nullopt;
      },
      {});
}

TEST(ZookeeperTlsWords, AnUnknownWordStopsTheStart) {
  const std::string algorithm = "zookeeper.ssl.endpoint.identification.algorithm";
  EXPECT_TRUE(zookeeper_tls_with(algorithm, "HTTPS")->tls_settings.checks_host_name);
  EXPECT_FALSE(zookeeper_tls_with(algorithm, "")->tls_settings.checks_host_name);
  EXPECT_FALSE(zookeeper_tls_with(algorithm, "htps"));
  EXPECT_FALSE(zookeeper_tls_with("zookeeper.ssl.protocol", "TLS1.3"));
}

TEST(ZookeeperTlsWords, TheJvmOptionEnablesTlsInAnyLetterCase) {
  const auto unset = [](const std::string&) { return std::optional<std::string>(); };
  EXPECT_NE(security_of_zookeeper(unset, {{"zookeeper.client.secure", "TRUE"}})->tls, nullptr);
  EXPECT_FALSE(security_of_zookeeper(unset, {{"zookeeper.client.secure", "yes"}}));
}

}  // namespace
}  // namespace quokka
