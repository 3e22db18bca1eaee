// The client's side of SASL's DIGEST-MD5 (RFC 2831), by which clients of ZooKeeper log in with a
// password. Kafka's listeners do not offer it.
#pragma once

#include <string>
#include <string_view>

#include "protocol/security/sasl_client.h"

namespace quokka {

class DigestMd5Client final : public SaslClient {
 public:
  // `server` is the service and the host that the server expects to be called:
  // "zookeeper/zk-sasl-md5".
  DigestMd5Client(std::string user, std::string password, std::string server);
  // With a nonce of the caller's, for tests.
  DigestMd5Client(std::string user, std::string password, std::string server, std::string nonce);

  // The server speaks first.
  std::string begin() override { return {}; }
  Result<std::string> next(std::string_view challenge) override;
  bool is_complete() const override { return is_complete_; }

 private:
  const std::string user_, password_, server_, nonce_;
  std::string expected_;  // by which the server proves that it knows the password too; empty until
                          // the challenge was answered
  bool is_complete_ = false;
};

}  // namespace quokka
