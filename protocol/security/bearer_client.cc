#include "protocol/security/bearer_client.h"

#include <algorithm>
#include <string>

namespace quokka {
namespace {

class BearerClient final : public SaslClient {
 public:
  BearerClient(std::string_view token, const std::string& extensions)
      : message_("n,,\x01" + ("auth=Bearer " + std::string(token)) + extensions + "\x01\x01") {}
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

Result<std::string> bearer_extensions(const JaasEntry& entry) {
  constexpr std::string_view kPrefix = "extension_";
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  const auto is_text = [](char c) {
    return (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n';
  };
  std::string encoded;
  for (const auto& [option, value] : entry.options) {
    if (!option.starts_with(kPrefix)) continue;
    const std::string key = option.substr(kPrefix.size());
    if (key.empty() || key == "auth" || !std::ranges::all_of(key, is_letter))
      return invalid_config(
          option + ": the name of a SASL extension must consist of letters, and must not be auth");
    if (value.empty() || !std::ranges::all_of(value, is_text))
      return invalid_config(
          option +
          ": the value of a SASL extension must be printable ASCII, and must not be empty");
    encoded.append("\x01").append(key).append("=").append(value);
  }
  return encoded;
}

std::unique_ptr<SaslClient> make_bearer_client(std::string_view token,
                                               const std::string& extensions) {
  return std::make_unique<BearerClient>(token, extensions);
}

}  // namespace quokka
