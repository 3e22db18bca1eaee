#include "coord/session/zookeeper_security.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace quokka {
namespace {

class ZookeeperSecurityTest : public ::testing::Test {
 protected:
  ZookeeperSecurityTest() {
    char name[] = "/tmp/quokka-jaas-XXXXXX";
    directory_ = ::mkdtemp(name);
  }
  ~ZookeeperSecurityTest() override { std::filesystem::remove_all(directory_); }

  // The options with which Java reads this JAAS file.
  Properties with_jaas(const std::string& text) {
    std::ofstream(directory_ + "/jaas.conf") << text;
    return {{"java.security.auth.login.config", directory_ + "/jaas.conf"}};
  }
  static Result<ZookeeperSecurity> read(const Properties& keys, const Properties& java = {}) {
    return security_of_zookeeper(
        [&keys](const std::string& key) {
          const auto found = keys.find(key);
          return found == keys.end() ? std::nullopt : std::optional(found->second);
        },
        java);
  }
  static void expect_refusal(const Result<ZookeeperSecurity>& security, const std::string& words) {
    ASSERT_FALSE(security) << words;
    EXPECT_EQ(security.code(), ErrorCode::INVALID_CONFIG);
    EXPECT_NE(security.error().message.find(words), std::string::npos) << security.error().message;
    EXPECT_EQ(security.error().message.find("hush"), std::string::npos) << security.error().message;
  }

  const std::string login_ =
      "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"kafka\" "
      "password=\"hush\"; };";

 private:
  std::string directory_;
};

TEST_F(ZookeeperSecurityTest, NothingIsSecuredUnlessAskedFor) {
  const Result<ZookeeperSecurity> security = read({});
  ASSERT_TRUE(security);
  EXPECT_TRUE(security->is_plain());
  EXPECT_FALSE(security->set_acl);
  // A JAAS file need not have a Client section.
  EXPECT_TRUE(read({}, with_jaas("KafkaServer { some.Module required; };"))->is_plain());
}

TEST_F(ZookeeperSecurityTest, LoginIsInTheSectionClient) {
  const Result<ZookeeperSecurity> security =
      read({{"zookeeper.set.acl", "true"}}, with_jaas(login_));
  ASSERT_TRUE(security) << security.error().message;
  ASSERT_TRUE(security->login);
  EXPECT_EQ(security->login->user, "kafka");
  EXPECT_EQ(security->login->password, "hush");
  EXPECT_TRUE(security->set_acl);

  Properties other = with_jaas(login_);
  other["zookeeper.sasl.clientconfig"] = "Other";
  EXPECT_FALSE(read({}, other)->login);
}

TEST_F(ZookeeperSecurityTest, LoginMayBeWithTheTicketsOfKerberos) {
  Properties java = with_jaas(
      "Client { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true "
      "principal=\"kafka@EXAMPLE.COM\"; };");
  Result<ZookeeperSecurity> security = read({{"zookeeper.set.acl", "true"}}, java);
  ASSERT_TRUE(security) << security.error().message;
  ASSERT_TRUE(security->login && security->login->kerberos);
  EXPECT_EQ(security->login->user, "kafka@EXAMPLE.COM");
  EXPECT_EQ(security->login->kerberos->service, "zookeeper");

  java["zookeeper.sasl.client.username"] = "zk";
  EXPECT_EQ(read({}, java)->login->kerberos->service, "zk");
  java["zookeeper.server.principal"] = "zookeeper/one.example.com";
  java["zookeeper.server.realm"] = "OTHER.COM";
  EXPECT_EQ(read({}, java)->login->kerberos->service, "zookeeper/one.example.com");
  EXPECT_EQ(read({}, java)->login->server_realm, "OTHER.COM");
  java["zookeeper.server.principal"] = "zookeeper";
  expect_refusal(read({}, java), "must have the form <service>/<host>");
}

TEST_F(ZookeeperSecurityTest, TheModuleWithCredentialsNeedNotBeTheFirst) {
  const Properties java =
      with_jaas("Client { a.B optional; c.D required username=u password=p; };");
  EXPECT_EQ(read({}, java)->login->user, "u");
}

TEST_F(ZookeeperSecurityTest, AStorePasswordMayBeInAFile) {
  const std::string file = with_jaas("secret1\r\n").begin()->second;
  const Properties keys = {
      {"zookeeper.ssl.client.enable", "true"},
      {"zookeeper.ssl.keystore.location", "protocol/security/testdata/broker.p12"}};
  EXPECT_TRUE(read(keys, {{"zookeeper.ssl.keyStore.passwordPath", file}}));
  expect_refusal(read(keys, {{"zookeeper.ssl.keyStore.passwordPath", file + "x"}}), "passwordPath");
}

TEST_F(ZookeeperSecurityTest, AclsNeedAnOwner) {
  expect_refusal(read({{"zookeeper.set.acl", "true"}}), "zookeeper.set.acl=true needs a user");
  // TLS without a client certificate does not authenticate the client.
  expect_refusal(read({{"zookeeper.set.acl", "true"}, {"zookeeper.ssl.client.enable", "true"}}),
                 "zookeeper.set.acl=true needs a user");
}

TEST_F(ZookeeperSecurityTest, MistakesInTheLoginRefuseTheStart) {
  expect_refusal(read({}, {{"java.security.auth.login.config", "/no/such/file"}}),
                 "/no/such/file: the file cannot be read");
  expect_refusal(read({}, with_jaas("Client { some.Module required password=\"hush\" }")),
                 "the JAAS configuration cannot be read");
  expect_refusal(read({}, with_jaas("Client { some.Module required username=kafka; };")),
                 "section Client has no username and password");
  expect_refusal(
      read(
          {},
          with_jaas(
              "Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };")),
      "has useKeyTab=true, but not both keyTab=");
  Properties forbidden = with_jaas(login_);
  forbidden["zookeeper.sasl.client"] = "false";
  expect_refusal(read({}, forbidden), "-Dzookeeper.sasl.client=false forbids it");
}

TEST_F(ZookeeperSecurityTest, TlsIsAsKafkaHasIt) {
  Result<ZookeeperSecurity> security = read({{"zookeeper.ssl.client.enable", "true"}});
  ASSERT_TRUE(security) << security.error().message;
  EXPECT_NE(security->tls, nullptr);
  EXPECT_EQ(security->tls_settings.enabled_protocols, std::vector<std::string>{"TLSv1.2"});
  EXPECT_TRUE(security->tls_settings.checks_host_name);

  security = read({{"zookeeper.ssl.client.enable", "true"},
                   {"zookeeper.ssl.protocol", "TLSv1.3"},
                   {"zookeeper.ssl.endpoint.identification.algorithm", ""}});
  EXPECT_EQ(security->tls_settings.enabled_protocols, std::vector<std::string>{"TLSv1.3"});
  EXPECT_FALSE(security->tls_settings.checks_host_name);

  // ZooKeeper's own names, as system properties.
  security = read({}, {{"zookeeper.client.secure", "true"},
                       {"zookeeper.ssl.hostnameVerification", "false"},
                       {"zookeeper.ssl.enabledProtocols", "TLSv1.2,TLSv1.3"}});
  ASSERT_TRUE(security && security->tls);
  EXPECT_EQ(security->tls_settings.enabled_protocols.size(), 2u);
  EXPECT_FALSE(security->tls_settings.checks_host_name);

  expect_refusal(read({{"zookeeper.ssl.client.enable", "true"},
                       {"zookeeper.ssl.truststore.location", "/no/such/store"}}),
                 "/no/such/store");
}

}  // namespace
}  // namespace quokka
