// The client's side of the SASL mechanism DIGEST-MD5 (RFC 2831), with which ZooKeeper clients
// authenticate by password. Kafka's listeners do not offer it.
#pragma once

#include <string>
#include <string_view>

#include "protocol/security/sasl_client.h"

namespace quokka {

class DigestMd5Client final : public SaslClient {
 public:
  // `server` is the service and host name that the server expects, such as "zookeeper/zk-sasl-md5".
  DigestMd5Client(std::string user, std::string password, std::string server);
  // Uses the given nonce, for tests.
  DigestMd5Client(std::string user, std::string password, std::string server, std::string nonce);

  // The client has no initial response, because the server sends the first message.
  std::string begin() override { return {}; }
  Result<std::string> next(std::string_view challenge) override;
  bool is_complete() const override { return is_complete_; }

 private:
  const std::string user_, password_, server_, nonce_;
  // The value with which the server proves that it knows the password too. It is empty until the
  // client has responded to the challenge.
  std::string expected_;
  bool is_complete_ = false;
};

}  // namespace quokka
