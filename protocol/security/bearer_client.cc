#include "protocol/security/bearer_client.h"

#include <string>

namespace quokka {
namespace {

class BearerClient final : public SaslClient {
 public:
  explicit BearerClient(std::string_view token)
      : message_("n,,\x01" + ("auth=Bearer " + std::string(token)) + "\x01\x01") {}
  std::string begin() override { return message_; }
  // A server that rejects the token first sends a challenge with the error. It fails the
  // authentication once the client has acknowledged that challenge.
  Result<std::string> next(std::string_view challenge) override {
    is_complete_ = challenge.empty();
    return std::string(is_complete_ ? "" : "\x01");
  }
  bool is_complete() const override { return is_complete_; }

 private:
  const std::string message_;
  bool is_complete_ = false;
};

}  // namespace

std::unique_ptr<SaslClient> make_bearer_client(std::string_view token) {
  return std::make_unique<BearerClient>(token);
}

}  // namespace quokka
