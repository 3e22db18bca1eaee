// Links to a secured source, and the checks of `link create`. The brokers of the source have
// several listeners. The tests themselves use the one without security, as a super user.
#include <fmt/core.h>
#include <gmock/gmock.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "broker/security/testing/token_issuer_for_test.h"
#include "coord/link/link_znode.h"
#include "integration-tests/clients/secure_clients.h"
#include "integration-tests/cluster/kerberos_realm.h"
#include "integration-tests/links/site_records.h"

namespace quokka::link_tests::security {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
constexpr const char* kScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";
constexpr const char* kPassword = "wonderland-4711";
constexpr const char* kStorePassword = "store-secret-0815";
constexpr const char* kAuthorizer = "kafka.security.authorizer.AclAuthorizer";

std::string text_of_file(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

class SecuredSites {
 public:
  SecuredSites() {
    for (const char* principal : {"kafka/127.0.0.1", "kerberos"}) realm_.add(principal);
    key_tab = realm_.key_tab("kerberos", "link.keytab");
    std::ofstream(path("keys.json")) << issuer_.key_set();
    issue_token(3600);
    east = std::make_unique<Site>(1, source_keys(), [this](int, int port) {
      return BrokerKeys{
          {"listeners", fmt::format("PLAINTEXT://127.0.0.1:{},SSL://{},MTLS://{},SASL_SSL://{}",
                                    port, tls, mtls, sasl)}};
    });
    west = std::make_unique<Site>(
        2, BrokerKeys{{"password.encoder.secret", "of the destination"},
                      {"quokka.link.allowed.credentials", key_tab + ",file://" + path("token")},
                      {"authorizer.class.name", kAuthorizer},
                      {"super.users", "User:ANONYMOUS"}});
  }

  std::string path(const std::string& file) const { return certificates_.directory() + "/" + file; }
  void issue_token(int seconds) const {
    std::ofstream(path("token.new")) << issuer_.sign(
        fmt::format(R"({{"sub":"oauth","iat":1,"exp":{}}})", ::time(nullptr) + seconds));
    std::filesystem::rename(path("token.new"), path("token"));
  }

 private:
  static std::string free_address() { return "127.0.0.1:" + std::to_string(free_port()); }

  BrokerKeys source_keys() {
    return {{"listener.security.protocol.map",
             "PLAINTEXT:PLAINTEXT,SSL:SSL,MTLS:SSL,SASL_SSL:SASL_SSL"},
            {"ssl.keystore.location", certificates_.broker()},
            {"ssl.truststore.location", certificates_.authority()},
            {"listener.name.mtls.ssl.client.auth", "required"},
            {"sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI"},
            {"listener.name.sasl_ssl.plain.sasl.jaas.config",
             fmt::format(R"({0} required user_plain="{1}" user_limited="{1}";)", kPlainModule,
                         kPassword)},
            {"sasl.kerberos.service.name", "kafka"},
            {"listener.name.sasl_ssl.gssapi.sasl.jaas.config",
             kerberos_login_module("kafka/127.0.0.1",
                                   realm_.key_tab("kafka/127.0.0.1", "broker.keytab"))},
            {"sasl.oauthbearer.jwks.endpoint.url", "file://" + path("keys.json")},
            {"authorizer.class.name", kAuthorizer},
            {"super.users",
             "User:ANONYMOUS;User:CN=alice,O=Quokka;User:plain;User:scram;User:oauth;"
             "User:kerberos"}};
  }

  KerberosRealm realm_;
  const test::TokenIssuer issuer_{"k1"};
  const Certificates certificates_;

 public:
  const std::string tls = free_address(), mtls = free_address(), sasl = free_address();
  std::string key_tab;
  std::unique_ptr<Site> east, west;  // the source and the destination
};

class LinkSecurityTest : public testing::Test {
 public:
  static void SetUpTestSuite() { sites = std::make_unique<SecuredSites>(); }
  static void TearDownTestSuite() { sites.reset(); }

 protected:
  void SetUp() override { ASSERT_TRUE(sites) << "The clusters did not start."; }
  void TearDown() override {
    if (sites) west().delete_links();
  }

  static Site& east() { return *sites->east; }
  static Site& west() { return *sites->west; }

  static std::string trusting(const std::string& protocol) {
    return fmt::format(
        "security.protocol={}\nssl.truststore.type=PEM\nssl.truststore.location={}\n", protocol,
        sites->path("authority.pem"));
  }
  static std::string with_sasl(const std::string& mechanism, const std::string& jaas) {
    return trusting("SASL_SSL") + "sasl.mechanism=" + mechanism + "\nsasl.jaas.config=" + jaas +
           "\n";
  }
  static std::string with_password(const std::string& mechanism, const std::string& user,
                                   const std::string& password = kPassword) {
    return with_sasl(
        mechanism, fmt::format(R"({} required username="{}" password="{}";)",
                               mechanism == "PLAIN" ? kPlainModule : kScramModule, user, password));
  }
  static std::string with_key_tab(const std::string& file) {
    return with_sasl("GSSAPI", kerberos_login_module("kerberos", file)) +
           "sasl.kerberos.service.name=kafka\n";
  }
  static std::string with_token(const std::string& file) {
    return with_sasl(
               "OAUTHBEARER",
               "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;") +
           "sasl.oauthbearer.token.endpoint.url=file://" + file + "\n";
  }

  // Returns the words of `link create --execute` with a file that has these client configs.
  static std::string create_with(const std::string& link, const std::string& address,
                                 const std::string& configs) {
    const std::string file = sites->path(link + ".properties");
    std::ofstream(file) << configs;
    return create_command(link, address) + " --execute --wait --timeout 60 --source-config " + file;
  }

  // Each broker of the destination leads one partition. The files are gone before the last record.
  static void expect_mirroring(const std::string& link, const std::string& address,
                               const std::string& configs, const Texts& secrets,
                               const Texts& files = {}) {
    east().create_topic(link, 2);
    const std::string output = west().run(create_with(link, address, configs));
    for (const std::string& file : files) ASSERT_TRUE(std::filesystem::remove(file));
    for (const int32_t partition : {0, 1}) {
      write(east(), link, {.partition = partition});
      EXPECT_TRUE(becomes_identical(east(), west(), link, partition));
    }
    commit(east(), link, link, {1});
    EXPECT_TRUE(gets_offset(west(), link, link, {1}));
    expect_hidden(link, output, secrets);
  }

  static void expect_hidden(const std::string& link, const std::string& output,
                            const Texts& secrets) {
    if (secrets.empty()) return;
    const std::map<std::string, std::string> places{
        {"the output of create", output},
        {"the znode", west().znodes().text(links::link_path(link)).value_or("")},
        {"status", west().run("link status")},
        {"status --json", west().run("link status --json --partitions")},
        {"the logs", west().logs()}};
    for (const auto& [place, text] : places) {
      EXPECT_THAT(text, HasSubstr(link)) << place;
      for (const std::string& secret : secrets)
        EXPECT_EQ(text.find(secret), std::string::npos) << place << " has " << secret;
    }
  }

  static std::string rejection_of(const std::string& words, Site& site = west()) {
    std::string output = site.run_rejected(words);
    EXPECT_EQ(site.run("link status"), "This cluster has no links.\n");
    return output;
  }

  static inline std::unique_ptr<SecuredSites> sites;
};

TEST_F(LinkSecurityTest, TlsWithAJksTruststore) {
  const std::string store = sites->path("truststore.jks");
  shell_or_throw(
      fmt::format("keytool -J-XX:TieredStopAtLevel=1 -noprompt -importcert -file {} "
                  "-storetype jks -keystore {} -storepass {}",
                  sites->path("authority.pem"), store, kStorePassword));
  expect_mirroring(
      "tls", sites->tls,
      fmt::format("security.protocol=SSL\nssl.truststore.location={}\nssl.truststore.password={}\n",
                  store, kStorePassword),
      {kStorePassword}, {store});
}

TEST_F(LinkSecurityTest, MtlsWithAPkcs12Keystore) {
  const std::string pem = sites->path("alice.pem"), store = sites->path("alice.p12");
  shell_or_throw("scripts/make-certificates.sh --client alice --dir " + sites->path(""));
  shell_or_throw(fmt::format("openssl pkcs12 -export -in {} -out {} -passout pass:{}", pem, store,
                             kStorePassword));
  // The file begins with the private key, whose first line of Base64 ends with random bytes.
  const std::string key = text_of_file(pem);
  expect_mirroring("mtls", sites->mtls,
                   trusting("SSL") + fmt::format("ssl.keystore.type=PKCS12\nssl.keystore.location="
                                                 "{}\nssl.keystore.password={}\n",
                                                 store, kStorePassword),
                   {kStorePassword, "PRIVATE KEY", key.substr(key.find('\n') + 1, 64)}, {store});
}

TEST_F(LinkSecurityTest, Plain) {
  expect_mirroring("plain", sites->sasl, with_password("PLAIN", "plain"), {kPassword});
}

TEST_F(LinkSecurityTest, Scram) {
  for (const std::string bits : {"256", "512"}) {
    const std::string mechanism = "SCRAM-SHA-" + bits;
    east().run(fmt::format("kafka-configs --alter --user scram --add-config '{}=[password={}]'",
                           mechanism, kPassword));
    ASSERT_TRUE(eventually_slowly(kWaitMs, [&] {
      std::ofstream(sites->path("probe.properties")) << with_password(mechanism, "scram");
      return west()
                 .tool(create_command("probe", sites->sasl) + " --source-config " +
                       sites->path("probe.properties"))
                 .status == 0;
    })) << "The source's broker does not know the user.";
    expect_mirroring("scram" + bits, sites->sasl, with_password(mechanism, "scram"), {kPassword});
  }
}

TEST_F(LinkSecurityTest, Oauthbearer) {
  const std::string file = sites->path("token");
  expect_mirroring("oauth", sites->sasl, with_token(file), {text_of_file(file)});
}

TEST_F(LinkSecurityTest, ALinkReportsAnExpiredTokenAndGoesOnWithTheNext) {
  east().create_topic("expiry");
  sites->issue_token(10);
  west().run(create_with("expiry", sites->sasl, with_token(sites->path("token"))));
  EXPECT_TRUE(eventually_slowly(
      kWaitMs, [] { return west().tool("link status").output.contains("the token has expired"); }));
  sites->issue_token(3600);
  write(east(), "expiry", {});
  EXPECT_TRUE(becomes_identical(east(), west(), "expiry", 0));
}

TEST_F(LinkSecurityTest, Gssapi) {
  expect_mirroring("kerberos", sites->sasl, with_key_tab(sites->key_tab), {});
}

TEST_F(LinkSecurityTest, L6CreateRejectsABadAddressAndASelfLink) {
  // The port is bound but not listening, so no other program can take it.
  boost::asio::io_context context;
  const boost::asio::ip::tcp::socket unused(context, {boost::asio::ip::address_v4::loopback(), 0});
  const std::string address = fmt::format("127.0.0.1:{}", unused.local_endpoint().port());
  EXPECT_THAT(rejection_of(create_command("address", address) + " --execute"),
              AllOf(HasSubstr("Cannot reach the source"), HasSubstr(address)));
  EXPECT_THAT(rejection_of(create_command("self", west().bootstrap()) + " --execute"),
              HasSubstr("The source is this cluster itself"));
}

TEST_F(LinkSecurityTest, L6CreateRejectsANameClashAndKeepsTheLocalTopic) {
  for (Site* site : {&east(), &west()}) site->create_topic("clash");
  write(west(), "clash");
  EXPECT_THAT(rejection_of(create_command("clash", east().bootstrap()) + " --execute"),
              AllOf(HasSubstr("already has topic clash"), HasSubstr("--prefix")));
  EXPECT_EQ(write(west(), "clash"), 1);
}

TEST_F(LinkSecurityTest, L6CreateRejectsAWrongPasswordWithoutShowingIt) {
  const std::string wrong = "not-the-password";
  EXPECT_THAT(
      rejection_of(create_with("wrong", sites->sasl, with_password("PLAIN", "plain", wrong))),
      AllOf(HasSubstr("Cannot authenticate to the source"), Not(HasSubstr(wrong))));
  EXPECT_EQ(west().logs().find(wrong), std::string::npos);
}

TEST_F(LinkSecurityTest, L6CreateNamesEachMissingAcl) {
  east().create_topic("limited");
  write(east(), "limited");
  commit(east(), "limited", "limited", {1});
  const std::string create = create_with("limited", sites->sasl, with_password("PLAIN", "limited"));
  const auto grant = [](const std::string& words) {
    east().run("kafka-acls --add --allow-principal User:limited " + words);
  };
  grant("--cluster --operation Describe");
  grant("--topic limited --operation Describe");
  EXPECT_THAT(rejection_of(create), HasSubstr("lacks Read on topic limited"));
  grant("--topic limited --operation Read");
  EXPECT_THAT(rejection_of(create), HasSubstr("lacks DescribeConfigs on topic limited"));
  grant("--topic limited --operation DescribeConfigs");
  EXPECT_THAT(rejection_of(create), HasSubstr("Describe on groups"));
  grant("--group '*' --operation Describe");
  west().run(create);
  EXPECT_TRUE(becomes_identical(east(), west(), "limited"));
  EXPECT_TRUE(gets_offset(west(), "limited", "limited", {1}));
}

TEST_F(LinkSecurityTest, L6CreateNeedsAPasswordEncoderSecretAndAnAuthorizer) {
  Site bare;
  EXPECT_THAT(rejection_of(create_with("bare", sites->sasl, with_password("PLAIN", "plain")), bare),
              HasSubstr("password.encoder.secret is not set"));
  EXPECT_THAT(
      rejection_of(create_command("bare", east().bootstrap()) + " --copy-acls --execute", bare),
      HasSubstr("--copy-acls needs authorizer.class.name"));
}

// The copies would work, so only the list can be the reason.
TEST_F(LinkSecurityTest, CreateRejectsAKeytabOrTokenUrlThatIsNotListed) {
  const std::string key_tab = sites->path("copy.keytab"), token = sites->path("token-copy");
  std::filesystem::copy_file(sites->key_tab, key_tab);
  std::filesystem::copy_file(sites->path("token"), token);
  const auto names_the_list = HasSubstr("quokka.link.allowed.credentials");
  EXPECT_THAT(rejection_of(create_with("unlisted", sites->sasl, with_key_tab(key_tab))),
              AllOf(names_the_list, HasSubstr(key_tab)));
  EXPECT_THAT(rejection_of(create_with("unlisted", sites->sasl, with_token(token))),
              AllOf(names_the_list, HasSubstr(token)));
}

TEST_F(LinkSecurityTest, CopyAclsCopiesWriteAclsAndDeletesOnlyItsOwn) {
  east().create_topic("acls");
  const auto change = [](Site& site, const std::string& verb, const std::string& user) {
    site.run(fmt::format("kafka-acls {} --topic acls --operation Write --allow-principal User:{}",
                         verb, user));
  };
  const auto has_acl = [](const std::string& user) {
    return testing::Value(west().run("kafka-acls --list --topic acls"),
                          HasSubstr("User:" + user + ", host=*, operation=WRITE"));
  };
  for (const char* user : {"copied", "both"}) change(east(), "--add", user);
  for (const char* user : {"local", "both"}) change(west(), "--add", user);
  west().link_from(east(), "acls", "--copy-acls");
  ASSERT_TRUE(eventually_slowly(kWaitMs, [&] { return has_acl("copied"); }));

  for (const char* user : {"both", "copied"}) change(east(), "--remove --force", user);
  ASSERT_TRUE(eventually_slowly(kWaitMs, [&] { return !has_acl("copied"); }));
  EXPECT_TRUE(has_acl("local"));
  EXPECT_TRUE(has_acl("both"));
}

}  // namespace
}  // namespace quokka::link_tests::security
