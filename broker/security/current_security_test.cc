// Tests certificates and users that change while the broker runs.
#include "broker/security/current_security.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace quokka::test {
namespace {

// Returns a private key and its self-signed certificate.
std::string self_signed(const std::string& name) {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* certificate = X509_new();
  X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
  X509_set_pubkey(certificate, key);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                             reinterpret_cast<const uint8_t*>(name.c_str()), -1, -1, 0);
  X509_set_issuer_name(certificate, X509_get_subject_name(certificate));
  X509_sign(certificate, key, EVP_sha256());
  BIO* text = BIO_new(BIO_s_mem());
  PEM_write_bio_PrivateKey(text, key, nullptr, nullptr, 0, nullptr, nullptr);
  PEM_write_bio_X509(text, certificate);
  char* begin = nullptr;
  const long size = BIO_get_mem_data(text, &begin);
  const std::string pem(begin, static_cast<size_t>(size));
  BIO_free(text);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return pem;
}

class SecurityChanges : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "security-changes-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    directory = name;
    std::filesystem::copy("protocol/security/testdata/broker.pem", directory + "/broker.pem");
    std::filesystem::copy("protocol/security/testdata/authority.pem", directory + "/authority.pem");
    write("other.pem", self_signed("other"));
    sources.fixed = {{"zookeeper.connect", "localhost:2181"},
                     {"listeners", "SASL_SSL://:0,CLIENTS://:0"},
                     {"listener.security.protocol.map", "SASL_SSL:SASL_SSL,CLIENTS:SSL"},
                     {"security.inter.broker.protocol", "SASL_SSL"},
                     {"sasl.enabled.mechanisms", "PLAIN"},
                     {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
                     {kUsers, users("secret", "user_alice=\"wonderland\"")},
                     {"ssl.keystore.location", directory + "/broker.pem"},
                     {"ssl.truststore.location", directory + "/authority.pem"}};
    const Listeners listeners = make_broker_config(sources).value().listeners;
    security.emplace(sources, listeners);
    security->open(security->of(listeners, sources, credentials).value(), {});
    opened = security->of(listeners, sources, credentials).value();
  }
  void TearDown() override { std::filesystem::remove_all(directory); }

  // Gives the file a new modification time, however fast the test runs.
  void write(const std::string& file, const std::string& content) {
    std::ofstream(directory + "/" + file) << content;
    written += std::chrono::hours(1);
    std::filesystem::last_write_time(directory + "/" + file, written);
  }
  static std::string users(const std::string& password, const std::string& others) {
    return "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"broker\" "
           "password=\"" +
           password + "\" " + others + ";";
  }
  ConfigSources with(const std::string& key, const std::string& value) const {
    ConfigSources changed = sources;
    changed.broker[key] = value;
    return changed;
  }
  std::shared_ptr<const TlsContext> shown_by(const std::string& listener) const {
    return opened.at(listener).tls->get();
  }
  // Returns why the configs are rejected, or "" if they are accepted.
  std::string refusal(const ConfigSources& wanted) {
    const Status possible = security->try_out(wanted, {});
    return possible ? std::string() : possible.error().message;
  }
  bool logs_in(const std::string& user, const std::string& password) const {
    const auto exchange = opened.at("SASL_SSL").sasl->begin_exchange("PLAIN");
    return exchange->next(std::string(1, '\0') + user + std::string(1, '\0') + password, {}).ok();
  }

  static constexpr const char* kUsers = "listener.name.sasl_ssl.plain.sasl.jaas.config";
  static constexpr const char* kClientsStore = "listener.name.clients.ssl.keystore.location";
  std::string directory;
  std::filesystem::file_time_type written = std::filesystem::file_time_type::clock::now();
  ConfigSources sources;
  Credentials credentials;
  std::optional<CurrentSecurity> security;
  SecurityByListener opened;  // the security of the open listeners
};

TEST_F(SecurityChanges, EveryDistinctProblemIsListedOnce) {
  const BrokerConfig config = make_broker_config(sources).value();
  EXPECT_TRUE(security_problems(sources, config).empty());
  sources.fixed["ssl.keystore.location"] = directory + "/no-keystore";
  sources.fixed["ssl.truststore.location"] = directory + "/no-truststore";
  sources.fixed[kClientsStore] = directory + "/no-own-keystore";
  sources.fixed["sasl.enabled.mechanisms"] = "PLAIN,GSSAPI";
  const std::vector<Error> problems = security_problems(sources, config);
  const std::vector<std::string> expected = {"/no-keystore", "/no-truststore", "GSSAPI",
                                             "/no-own-keystore"};
  ASSERT_EQ(problems.size(), expected.size());
  for (size_t i = 0; i < expected.size(); ++i)
    EXPECT_NE(problems[i].message.find(expected[i]), std::string::npos) << problems[i].message;
}

TEST_F(SecurityChanges, ANewKeyStoreCountsForItsListener) {
  const auto of_clients = shown_by("CLIENTS"), of_brokers = shown_by("SASL_SSL");
  const ConfigSources wanted = with(kClientsStore, directory + "/other.pem");
  EXPECT_EQ(refusal(wanted), "");
  EXPECT_EQ(shown_by("CLIENTS"), of_clients) << "it was only tried";
  security->follow(wanted, {});
  EXPECT_NE(shown_by("CLIENTS"), of_clients);
  EXPECT_EQ(shown_by("SASL_SSL"), of_brokers);
}

TEST_F(SecurityChanges, AStoreThatCannotBeUsedChangesNothing) {
  const auto before = shown_by("CLIENTS");
  const ConfigSources wanted = with(kClientsStore, directory + "/authority.pem");
  EXPECT_EQ(refusal(wanted),
            "listener CLIENTS: ssl.keystore.location: there is no private key with its certificate "
            "in it");
  security->follow(wanted, {});
  EXPECT_EQ(shown_by("CLIENTS"), before);
}

TEST_F(SecurityChanges, AStoreThatChangedInPlaceCountsAtOnce) {
  security->follow(with(kClientsStore, directory + "/other.pem"), {});
  const auto before = shown_by("CLIENTS");
  write("other.pem", self_signed("newer"));
  EXPECT_EQ(refusal(with(kClientsStore, directory + "/other.pem")), "");
  const auto newer = shown_by("CLIENTS");
  EXPECT_NE(newer, before);
  write("other.pem", "half a file");
  for (int i = 0; i < 2; ++i)
    EXPECT_NE(refusal(with(kClientsStore, directory + "/other.pem")).find("other.pem"),
              std::string::npos);
  EXPECT_EQ(shown_by("CLIENTS"), newer);
  EXPECT_EQ(refusal(with(kClientsStore, directory + "/broker.pem")), "") << "the way out";
}

TEST_F(SecurityChanges, BrokersAreNotParted) {
  const std::string of_brokers = "listener.name.sasl_ssl.";
  EXPECT_NE(refusal(with(of_brokers + "ssl.keystore.location", directory + "/other.pem"))
                .find("do not trust the new certificate"),
            std::string::npos);
  EXPECT_NE(refusal(with(of_brokers + "ssl.truststore.location", directory + "/other.pem"))
                .find("certificates that brokers have now"),
            std::string::npos);
  // Replacing the CA in steps succeeds.
  ConfigSources both = sources;
  std::ifstream authority(directory + "/authority.pem");
  write("both.pem",
        std::string(std::istreambuf_iterator<char>(authority), {}) + self_signed("third"));
  std::filesystem::copy(directory + "/both.pem", directory + "/third.pem");
  both.broker[of_brokers + "ssl.truststore.location"] = directory + "/both.pem";
  EXPECT_EQ(refusal(both), "");
  security->follow(both, {});
  both.broker[of_brokers + "ssl.keystore.location"] = directory + "/third.pem";
  EXPECT_EQ(refusal(both), "");
}

TEST_F(SecurityChanges, UsersOfAllListenersCountAsWell) {
  ConfigSources changed = sources;
  changed.fixed.erase(kUsers);
  changed.fixed["listener.name.*.plain.sasl.jaas.config"] =
      users("secret", "user_bob=\"wonderland\"");
  security->follow(changed, {});
  EXPECT_TRUE(logs_in("bob", "wonderland"));
}

TEST_F(SecurityChanges, AnotherSubjectIsRejectedOnlyIfThatIsConfigured) {
  ConfigSources wanted = with(kClientsStore, directory + "/other.pem");
  EXPECT_EQ(refusal(wanted), "");
  for (const char* key : {"ssl.allow.dn.changes", "ssl.allow.san.changes"}) {
    wanted.fixed[key] = "False ";
    EXPECT_NE(refusal(wanted).find(key), std::string::npos);
    wanted.fixed[key] = "true";
    EXPECT_EQ(refusal(wanted), "");
  }
}

TEST_F(SecurityChanges, NewUsersLogInAndFormerOnesDoNot) {
  EXPECT_TRUE(logs_in("alice", "wonderland"));
  const auto login = [&] { return (*security->peers().login->get())(); };
  const auto before = login();
  security->follow(with(kUsers, users("newer", "user_bob=\"builder\"")), {});
  EXPECT_TRUE(logs_in("bob", "builder"));
  EXPECT_FALSE(logs_in("alice", "wonderland"));
  EXPECT_EQ(before->password, "secret");
  EXPECT_EQ(login()->password, "newer") << "this broker's own login";
}

}  // namespace
}  // namespace quokka::test
