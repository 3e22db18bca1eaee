// Shared code for tests of secured clusters: certificates, authenticating clients, users and ACLs.
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <string>
#include <vector>

#include "broker/security/access_rules.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/child.h"
#include "protocol/client/blocking_client.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_acls.h"
#include "protocol/security/scram.h"

namespace quokka {

// Certificates that scripts/make-certificates.sh made, in a directory of their own.
class Certificates {
 public:
  Certificates() {
    char name[] = "/tmp/quokka-certificates-XXXXXX";
    directory_ = ::mkdtemp(name);
    Child script;
    script.start({"scripts/make-certificates.sh", "--dir", directory_, "127.0.0.1", "localhost"},
                 directory_ + "/output");
    EXPECT_EQ(script.wait(30'000), 0) << script.output();
  }
  ~Certificates() { std::filesystem::remove_all(directory_); }
  Certificates(const Certificates&) = delete;
  Certificates& operator=(const Certificates&) = delete;
  const std::string& directory() const { return directory_; }
  std::string broker() const { return directory_ + "/broker.pem"; }
  std::string authority() const { return directory_ + "/authority.pem"; }

 private:
  std::string directory_;
};

inline ClientKeys secure_client(const Certificates& certificates, const std::string& mechanism,
                                const std::string& user, const std::string& password) {
  return {{"security.protocol", "SASL_SSL"},
          {"ssl.ca.location", certificates.authority()},
          {"sasl.mechanism", mechanism},
          {"sasl.username", user},
          {"sasl.password", password}};
}

inline BlockingClientSettings secure_settings(const std::string& servers,
                                              const Certificates& certificates, SaslLogin login) {
  BlockingClientSettings settings{.servers = *parse_servers(servers)};
  TlsSettings tls;
  tls.truststore_location = certificates.authority();
  settings.tls = std::make_shared<CurrentTls>(*TlsContext::make(tls, TlsContext::Side::client));
  settings.login = std::move(login);
  return settings;
}

inline void add_user(BlockingClient& admin, std::string_view name, std::string_view password) {
  const Bytes salt = bytes_of("some salt");
  const std::vector<uint8_t> salted =
      derive_key(Digest::sha512, password, salt, kScramIterationsMin);
  std::vector<AlterUserScramCredentialsRequest::ScramCredentialUpsertion> upsertions = {
      {name, 2, kScramIterationsMin, salt, salted}};
  AlterUserScramCredentialsRequest request;
  request.upsertions = upsertions;
  const auto is_elsewhere = [](const AlterUserScramCredentialsResponse& answer) {
    return answer.results[0].error_code == ErrorCode::NOT_CONTROLLER;
  };
  const auto answer =
      admin.call_controller<AlterUserScramCredentialsResponse>(request, is_elsewhere);
  ASSERT_TRUE(answer) << answer.error().message;
  ASSERT_EQ(answer->message.results[0].error_code, ErrorCode::NONE);
}

inline void allow(BlockingClient& admin, std::string_view principal, ResourceType type,
                  std::string_view name, Operation operation,
                  PatternKind kind = PatternKind::literal) {
  std::vector<CreateAclsRequest::AclCreation> creations = {
      {static_cast<int8_t>(type), name, static_cast<int8_t>(kind), principal, "*",
       static_cast<int8_t>(operation), static_cast<int8_t>(Permission::allow)}};
  CreateAclsRequest request;
  request.creations = creations;
  const Result<BlockingConnection*> connection = admin.any_broker();
  ASSERT_TRUE(connection) << connection.error().message;
  const auto answer = (*connection)->call<CreateAclsResponse>(request, Duration::seconds(30));
  ASSERT_TRUE(answer) << answer.error().message;
  ASSERT_EQ(answer->message.results[0].error_code, ErrorCode::NONE);
}

// Returns the error code that a client gets when it requests the topic's metadata.
inline ErrorCode metadata_error(const std::string& servers, const Certificates& certificates,
                                const SaslLogin& login, const std::string& topic) {
  BlockingClient client(secure_settings(servers, certificates, login), [](const std::string&) {});
  const auto answer = client.metadata(std::vector{topic}, false);
  return answer ? answer->message.topics[0].error_code : answer.code();
}

// Produces one record and returns its delivery result.
inline RdKafka::ErrorCode produce(const std::string& servers, const ClientKeys& keys,
                                  const std::string& topic) {
  KafkaProducer producer(servers, keys);
  producer.send(topic, 0, "a record");
  return producer.flush().front().error;
}

}  // namespace quokka
