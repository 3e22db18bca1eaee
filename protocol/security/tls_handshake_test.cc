// Runs TLS handshakes in memory, with the certificates on which Java and OpenSSL disagree.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "protocol/base/owned.h"
#include "protocol/security/certificate_path.h"
#include "protocol/security/key_store.h"
#include "protocol/security/tls_client.h"
#include "protocol/security/tls_export.h"

namespace quokka {
namespace {

using Names = std::vector<std::string>;

struct CertificateSpec {
  std::string issuer = {};                             // empty: self-signed
  std::map<std::string, std::string> extensions = {};  // none: version 1
  std::string common_name = {};                        // empty: the name of the certificate
  long days = 30;                                      // negative: expired
  size_t rsa_bits = 0;                                 // 0: an EC key
  const char* digest = "SHA256";
};

const std::pair<std::string, std::string> kIsCa = {"basicConstraints", "critical,CA:true"},
                                          kForHost = {"subjectAltName", "DNS:kafka.example.com"};

class TlsHandshake : public testing::Test {
 protected:
  TlsHandshake() {
    issue("root", {.extensions = {kIsCa}});
    issue("server", {"root", {kForHost}});
  }
  ~TlsHandshake() override { std::filesystem::remove(store_path_); }

  void issue(const std::string& name, const CertificateSpec& spec) {
    keys_[name].reset(spec.rsa_bits == 0
                          ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")
                          : EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", spec.rsa_bits));
    certificates_[name].reset(X509_new());
    X509* const made = certificates_[name].get();
    const std::string& issuer = spec.issuer.empty() ? name : spec.issuer;
    const std::string& common_name = spec.common_name.empty() ? name : spec.common_name;
    X509_set_version(made, spec.extensions.empty() ? X509_VERSION_1 : X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(made), ++serial_);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC,
                               reinterpret_cast<const uint8_t*>(common_name.c_str()), -1, -1, 0);
    X509_set_issuer_name(made, X509_get_subject_name(certificates_.at(issuer).get()));
    X509_gmtime_adj(X509_getm_notBefore(made), -100 * 86400L);
    X509_gmtime_adj(X509_getm_notAfter(made), spec.days * 86400);
    X509_set_pubkey(made, keys_[name].get());
    for (const auto& [type, value] : spec.extensions) {
      X509V3_CTX context{};
      X509V3_set_ctx(&context, made, made, nullptr, nullptr, 0);
      const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
          X509V3_EXT_nconf(nullptr, &context, type.c_str(), value.c_str()));
      ASSERT_TRUE(extension && X509_add_ext(made, extension.get(), -1) == 1) << type;
    }
    ASSERT_GT(X509_sign(made, keys_.at(issuer).get(), EVP_get_digestbyname(spec.digest)), 0);
  }

  std::string pem(const Names& names, bool with_key = false) const {
    const Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
    if (with_key)
      PEM_write_bio_PrivateKey(out.get(), keys_.at(names[0]).get(), nullptr, nullptr, 0, nullptr,
                               nullptr);
    for (const std::string& name : names)
      PEM_write_bio_X509(out.get(), certificates_.at(name).get());
    char* text = nullptr;
    const long size = BIO_get_mem_data(out.get(), &text);
    return {text, static_cast<size_t>(size)};
  }

  TlsSettings settings(const Names& chain, const Names& trusted) const {
    TlsSettings made;
    if (!chain.empty()) made.keystore_key = pem(chain, true);
    made.truststore_certificates = pem(trusted);
    made.client_auth = TlsSettings::ClientAuth::requested;
    return made;
  }

  // The keystore is a PKCS12 file with these keys.
  TlsSettings settings_with_keys(const Names& names) const {
    STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
    for (const std::string& name : names) {
      PKCS12_add_cert(&bags, certificates_.at(name).get());
      PKCS12_add_key(&bags, keys_.at(name).get(), 0, 0, -1, nullptr);
    }
    STACK_OF(PKCS7)* safes = nullptr;
    PKCS12_add_safe(&safes, bags, -1, 0, nullptr);
    const Owned<PKCS12, PKCS12_free> store(PKCS12_add_safes(safes, 0));
    i2d_PKCS12_bio(Owned<BIO, BIO_free>(BIO_new_file(store_path_.c_str(), "wb")).get(),
                   store.get());
    sk_PKCS7_pop_free(safes, PKCS7_free);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    TlsSettings made = settings({}, {"root"});
    made.keystore_location = store_path_;
    return made;
  }

  // Returns "<server's common name> <client's common name>", or the reason for the failure.
  // `prepare` may change the client's session.
  static std::string connect(const TlsSettings& of_server, const TlsSettings& of_client,
                             const std::string& host = "kafka.example.com",
                             const std::string& zookeeper_address = "",
                             const std::function<void(SSL*)>& prepare = nullptr) {
    const auto accepting = TlsContext::make(of_server, TlsContext::Side::server),
               connecting = TlsContext::make(of_client, TlsContext::Side::client);
    if (!accepting || !connecting) return (accepting ? connecting : accepting).error().message;
    const Owned<SSL, SSL_free> server((*accepting)->new_session()),
        client(new_client_session(**connecting, host, zookeeper_address));
    if (prepare) prepare(client.get());
    BIO *near = nullptr, *far = nullptr;
    BIO_new_bio_pair(&near, 1 << 16, &far, 1 << 16);
    SSL_set_bio(server.get(), near, near);
    SSL_set_bio(client.get(), far, far);
    bool is_done = false;
    for (int round = 0; round < 4 && !is_done; ++round)
      is_done = (SSL_connect(client.get()) == 1) + (SSL_accept(server.get()) == 1) == 2;
    if (is_done) return peer_of(client.get()) + " " + peer_of(server.get());
    const long verified = SSL_get_verify_result(server.get());
    return verified != X509_V_OK ? "rejected: " + explain_certificate_error(verified)
                                 : explain_failed_handshake(client.get(), "").message;
  }

  // Returns "" if the server admits a client that sends exactly this chain.
  std::string rejection(const Names& chain, const Names& trusted) const {
    const std::string result =
        connect(settings({"server"}, trusted), settings({}, {"root"}), "kafka.example.com", "",
                [&](SSL* client) {
                  SSL_set_security_level(client, 0);
                  SSL_use_certificate(client, certificates_.at(chain[0]).get());
                  SSL_use_PrivateKey(client, keys_.at(chain[0]).get());
                  for (size_t i = 1; i < chain.size(); ++i)
                    SSL_add1_chain_cert(client, certificates_.at(chain[i]).get());
                });
    return result.starts_with("server ") && result != "server -" ? "" : result;
  }

  bool matches(const CertificateSpec& spec, const std::string& host,
               const std::string& zookeeper_address = "") {
    issue("named", spec);
    const std::string result =
        connect(settings({"named"}, {"root"}), settings({}, {"root"}), host, zookeeper_address);
    EXPECT_TRUE(result.ends_with(" -") || result.contains("another name")) << result;
    return result.ends_with(" -");
  }

 private:
  static std::string peer_of(const SSL* session) {
    const X509* const peer = SSL_get0_peer_certificate(session);
    char name[256] = "-";
    if (peer != nullptr)
      X509_NAME_get_text_by_NID(X509_get_subject_name(peer), NID_commonName, name, sizeof name);
    return name;
  }

  const std::string store_path_ = testing::TempDir() + "tls-keys-" + std::to_string(getpid());
  std::map<std::string, PrivateKey> keys_;
  std::map<std::string, Certificate> certificates_;
  long serial_ = 0;
};

#define EXPECT_HAS(text, part) EXPECT_PRED_FORMAT2(testing::IsSubstring, part, text)

TEST_F(TlsHandshake, AnyCertificateInTheTruststoreIsAnAnchor) {
  issue("middle", {"root", {kIsCa}});
  issue("alice", {"middle"});
  EXPECT_EQ(rejection({"alice"}, {"middle"}), "");
  EXPECT_EQ(rejection({"alice"}, {"alice"}), "");
  EXPECT_HAS(rejection({"alice"}, {"root"}), "unable to get local issuer");
  issue("pinned", {.extensions = {{"extendedKeyUsage", "serverAuth"}}, .days = -1});
  EXPECT_EQ(rejection({"pinned"}, {"pinned"}), "");
  issue("impostor", {.common_name = "pinned"});
  EXPECT_HAS(rejection({"impostor"}, {"pinned"}), "rejected");
}

TEST_F(TlsHandshake, AnAnchorMayBeExpiredOrOfVersion1OrSignedWithSha1) {
  for (const CertificateSpec& anchor : {CertificateSpec{.extensions = {kIsCa}, .days = -1},
                                        CertificateSpec{}, CertificateSpec{.digest = "SHA1"}}) {
    issue("anchor", anchor);
    issue("alice", {"anchor"});
    EXPECT_EQ(rejection({"alice", "anchor"}, {"anchor"}), "");
  }
}

TEST_F(TlsHandshake, AChainMayBeInAnyOrderAndHaveSurplusCertificates) {
  issue("upper", {"root", {kIsCa}});
  issue("lower", {"upper", {kIsCa}});
  issue("former", {"upper", {kIsCa}, "lower", -1});
  issue("alice", {"lower"});
  EXPECT_EQ(rejection({"alice", "root", "server", "former", "upper", "lower"}, {"root"}), "");
  EXPECT_EQ(
      connect(settings({"server"}, {"root"}), settings({"alice"}, {"root", "lower", "upper"})),
      "server alice")
      << "the truststore completes the chain";
}

TEST_F(TlsHandshake, NamesNeedNotBeUnique) {
  issue("next-root", {.extensions = {kIsCa}, .common_name = "root"});
  issue("alice", {"root"});
  issue("bob", {"next-root"});
  issue("namesake", {.issuer = "root", .common_name = "root"});
  for (const char* client : {"alice", "bob", "namesake"})
    EXPECT_EQ(rejection({client}, {"root", "next-root"}), "") << client;
  EXPECT_HAS(rejection({"bob", "next-root"}, {"root"}), "rejected");
}

TEST_F(TlsHandshake, OnlyTheKeyUsageOfTheLeafCounts) {
  issue("middle", {"root", {kIsCa, {"extendedKeyUsage", "serverAuth"}}});
  issue("alice", {"middle", {{"extendedKeyUsage", "anyExtendedKeyUsage"}, kForHost}});
  EXPECT_EQ(rejection({"alice", "middle"}, {"root"}), "");
  EXPECT_EQ(connect(settings({"alice", "middle"}, {"root"}), settings({}, {"root"})), "alice -");
  issue("bob", {"root", {{"extendedKeyUsage", "serverAuth"}}});
  EXPECT_HAS(rejection({"bob"}, {"root"}), "purpose");
  issue("bob", {"root", {{"keyUsage", "keyAgreement"}}});
  EXPECT_HAS(rejection({"bob"}, {"root"}), "purpose");
  issue("bob", {"root", {{"extendedKeyUsage", "clientAuth"}, kForHost}});
  EXPECT_HAS(connect(settings({"bob"}, {"root"}), settings({}, {"root"})), "purpose");
}

TEST_F(TlsHandshake, InvalidPathsAreRejected) {
  const std::pair<CertificateSpec, const char*> middles[] = {
      {{"root"}, "invalid CA"},
      {{"root", {{"basicConstraints", "CA:false"}}}, "invalid CA"},
      {{"root", {{"keyUsage", "keyCertSign"}}}, "invalid CA"},
      {{"root", {kIsCa, {"keyUsage", "digitalSignature"}}}, "invalid CA"},
      {{"root", {kIsCa}, "", -1}, "expired"},
      {{"root", {kIsCa, {"1.2.3.4", "critical,ASN1:NULL"}}}, "critical extension"},
      {{"root", {kIsCa, {"nameConstraints", "permitted;DNS:example.org"}}}, "subtree"},
      {{"", {kIsCa}}, "unable to get local issuer"}};
  for (const auto& [middle, reason] : middles) {
    issue("middle", middle);
    issue("alice", {"middle", {kForHost}});
    EXPECT_HAS(rejection({"alice", "middle"}, {"root"}), reason);
  }
  issue("alice", {.issuer = "root", .days = -1});
  EXPECT_HAS(rejection({"alice"}, {"root"}), "expired");
  issue("upper", {"root", {{"basicConstraints", "critical,CA:true,pathlen:0"}}});
  issue("lower", {"upper", {kIsCa}});
  issue("alice", {"lower"});
  issue("bob", {"upper"});
  EXPECT_HAS(rejection({"alice", "lower", "upper"}, {"root"}), "path length");
  EXPECT_EQ(rejection({"bob", "upper"}, {"root"}), "");
}

TEST_F(TlsHandshake, AnAnchorOfVersion3NeedsBasicConstraints) {
  for (const std::pair<std::string, std::string> mark :
       {std::pair("keyUsage", "keyCertSign"), std::pair("nsCertType", "sslCA")}) {
    issue("anchor", {.extensions = {mark}});
    issue("alice", {"anchor"});
    EXPECT_HAS(rejection({"alice"}, {"anchor"}), "invalid CA");
  }
}

TEST_F(TlsHandshake, ARequiredPolicyMustBePresent) {
  // These are the policies 1.2.3.4 and 1.2.3.5. OpenSSL parses their text form only from a file.
  const std::pair<std::string, std::string> policy = {"2.5.29.32", "DER:3007300506032a0304"},
                                            other = {"2.5.29.32", "DER:3007300506032a0305"};
  issue("middle", {"root", {kIsCa, policy, {"policyConstraints", "requireExplicitPolicy:0"}}});
  issue("alice", {"middle", {policy}});
  issue("bob", {"middle", {other}});
  issue("carol", {"middle"});
  EXPECT_EQ(rejection({"alice", "middle"}, {"root"}), "");
  EXPECT_HAS(rejection({"bob", "middle"}, {"root"}), "requires a certificate policy");
  EXPECT_HAS(rejection({"carol", "middle"}, {"root"}), "requires a certificate policy");

  // The connections of libcurl follow the exported rules.
  const auto rules = TlsContext::make(settings({}, {"root"}), TlsContext::Side::client);
  const Owned<SSL, SSL_free> of_rules((*rules)->new_session());
  const Owned<SSL_CTX, SSL_CTX_free> foreign(SSL_CTX_new(TLS_client_method()));
  SSL_CTX_set1_cert_store(foreign.get(), SSL_CTX_get_cert_store(SSL_get_SSL_CTX(of_rules.get())));
  ExportedTls exported = export_tls(**rules);
  exported.checks_host_name = false;
  ASSERT_TRUE(apply_exported_tls(exported, "host", RTLD_DEFAULT, foreign.get()));
  const auto connect_to = [&](const std::string& server) {
    return connect(settings({server, "middle"}, {"root"}), settings({}, {"root"}), "host", "",
                   [&foreign](SSL* client) {
                     SSL_set_SSL_CTX(client, foreign.get());
                     SSL_set1_param(client, SSL_CTX_get0_param(foreign.get()));
                   });
  };
  EXPECT_EQ(connect_to("alice"), "alice -");
  EXPECT_HAS(connect_to("bob"), "requires a certificate policy");
}

TEST_F(TlsHandshake, TheNameConstraintsOfAnIntermediateCoverAPlainCommonName) {
  issue("team", {"root", {kIsCa, {"nameConstraints", "permitted;DNS:team.test"}}});
  issue("admin", {"team"});
  issue("app.team.test", {"team"});
  EXPECT_HAS(rejection({"admin", "team"}, {"root"}), "subtree");
  EXPECT_EQ(rejection({"app.team.test", "team"}, {"root"}), "");
  EXPECT_EQ(rejection({"admin"}, {"team"}), "") << "Java ignores the constraints of an anchor";
  for (const auto& [name, constraint] : {std::pair("admin", "excluded;DNS:admin"),
                                         {"127.2.0.1", "permitted;IP:127.1.0.0/255.255.0.0"}}) {
    issue("team", {"root", {kIsCa, {"nameConstraints", constraint}}});
    issue(name, {"team"});
    EXPECT_HAS(rejection({name, "team"}, {"root"}), "subtree");
  }
}

TEST_F(TlsHandshake, OnlyAnUnusedTruststoreMayHaveNothingToTrust) {
  TlsSettings of_server = settings({"server"}, {});
  // Java trusts no certificate of this store, because none is marked or paired with a key.
  of_server.truststore_location = settings_with_keys({"root"}).keystore_location;
  EXPECT_HAS(connect(of_server, settings({}, {"root"})), "marked as trusted");
  of_server.client_auth = TlsSettings::ClientAuth::none;
  EXPECT_EQ(connect(of_server, settings({}, {"root"})), "server -");
}

TEST_F(TlsHandshake, ManyCertificatesOfOneNameDoNotStallTheSearch) {
  Names chain;
  for (int i = 0; i < 40; ++i)
    issue(chain.emplace_back(std::to_string(i)), {.extensions = {kIsCa}, .common_name = "root"});
  EXPECT_HAS(rejection(chain, {"root"}), "rejected");
}

TEST_F(TlsHandshake, InsecureSetupsThatJavaAcceptsAreExplained) {
  issue("sha1", {.issuer = "root", .digest = "SHA1"});
  EXPECT_HAS(rejection({"sha1"}, {"root"}), "insecure");
  EXPECT_HAS(connect(settings({"sha1"}, {"root"}), settings({}, {"root"})), "insecure");
  issue("short", {.issuer = "root", .rsa_bits = 768});
  EXPECT_HAS(connect(settings({"short"}, {"root"}), settings({}, {"root"})), "insecure");
  issue("short-root", {.extensions = {kIsCa}, .rsa_bits = 768});
  issue("alice", {"short-root"});
  EXPECT_HAS(rejection({"alice"}, {"short-root"}), "insecure");
  issue("pinned", {"root"});
  issue("mallory", {"pinned"});
  EXPECT_HAS(rejection({"mallory"}, {"pinned"}), "insecure");
  EXPECT_HAS(rejection({"short"}, {"short"}), "insecure") << "pinning does not excuse a weak key";
}

TEST_F(TlsHandshake, HostNamesMatchAsInJava) {
  const std::tuple<const char*, const char*, bool> rows[] = {
      {"DNS:*.example.com", "Kafka.Example.com", true},
      {"DNS:kafka.example.com", "kafka.example.com.", true},
      {"DNS:kafka-*.example.com", "kafka-1.example.com", true},
      {"DNS:*.internal", "kafka.internal", true},
      {"DNS:*.*.svc.local", "kafka-0.brokers.svc.local", true},
      {"IP:127.0.0.1", "127.0.0.1", true},
      {"IP:::1", "[0:0:0:0:0:0:0:1]", true},
      {"IP:127.0.0.1", "common.example.com", true},
      {"DNS:other.example.com", "common.example.com", false},
      {"DNS:*.example.com", "a.b.example.com", false},
      {"DNS:*.example.com", "example.com", false},
      {"DNS:kafka-*.example.com", "zookeeper-1.example.com", false},
      {"DNS:*", "kafka", false},
      {"DNS:kafka.*", "kafka.com", false},
      {"DNS:kafka-?.example.com", "kafka-1.example.com", false},
      {"DNS:127.0.0.1", "127.0.0.1", false},
      {"DNS:*.0.0.1", "127.0.0.1", false}};
  for (const auto& [name, host, is_match] : rows)
    EXPECT_EQ(matches({"root", {{"subjectAltName", name}}, "common.example.com"}, host), is_match)
        << name << " " << host;
}

TEST_F(TlsHandshake, AZookeeperCertificateMayNameTheResolvedAddress) {
  const CertificateSpec by_address = {"root", {{"subjectAltName", "IP:10.0.0.1"}}},
                        by_common_name = {.issuer = "root", .common_name = "10.0.0.1"};
  EXPECT_TRUE(matches(by_address, "ensemble", "10.0.0.1"));
  EXPECT_FALSE(matches(by_address, "ensemble", "10.0.0.2"));
  EXPECT_FALSE(matches(by_address, "ensemble"));
  EXPECT_TRUE(matches(by_common_name, "10.0.0.1", "10.0.0.1"));
  EXPECT_FALSE(matches(by_common_name, "10.0.0.1"));
}

TEST_F(TlsHandshake, AServerChoosesItsKeyByTypeValidityAndName) {
  issue("expired", {"root", {kForHost}, "", -1});
  issue("rsa", {.issuer = "root", .extensions = {kForHost}, .rsa_bits = 2048});
  issue("external", {"root", {{"subjectAltName", "DNS:kafka.example.org"}}});
  const TlsSettings server = settings_with_keys({"expired", "rsa", "server", "external"});
  TlsSettings client = settings({}, {"root"});
  EXPECT_EQ(connect(server, client), "server -");
  EXPECT_EQ(connect(server, client, "kafka.example.org"), "external -");
  client.cipher_suites = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  EXPECT_EQ(connect(server, client), "rsa -");
}

TEST_F(TlsHandshake, AClientChoosesItsKeyByTheServersAuthorities) {
  issue("other-root", {.extensions = {kIsCa}});
  issue("third-root", {.extensions = {kIsCa}});
  issue("alice", {"root"});
  issue("bob", {.issuer = "other-root", .rsa_bits = 2048});
  issue("server-only", {"root", {{"extendedKeyUsage", "serverAuth"}}});
  TlsSettings client = settings_with_keys({"server-only", "alice", "bob"});
  for (const char* version : {"TLSv1.2", "TLSv1.3"}) {
    client.enabled_protocols = {version};
    EXPECT_EQ(connect(settings({"server"}, {"root"}), client), "server alice");
    EXPECT_EQ(connect(settings({"server"}, {"other-root"}), client), "server bob");
    EXPECT_EQ(connect(settings({"server"}, {"third-root"}), client), "server -");
  }
}

#undef EXPECT_HAS

}  // namespace
}  // namespace quokka
