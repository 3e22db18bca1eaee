#include "protocol/client/sasl_conversation.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text_parts.h"
#include "protocol/messages/api_table.h"
#include "protocol/messages/headers.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

// All brokers since Kafka 2.2 support this version, and its response has the session lifetime.
constexpr int16_t kSaslVersion = 1;
constexpr size_t kSaslArenaBytesMax = 64 << 10;

Error rejection(ErrorCode code, std::string message) {
  return {code, std::move(message), AuthenticationFailure::rejected};
}

}  // namespace

SaslConversation::SaslConversation(std::string mechanism, std::unique_ptr<SaslClient> client,
                                   std::string client_id, std::string server,
                                   int32_t correlation_id)
    : mechanism_(std::move(mechanism)),
      client_(std::move(client)),
      client_id_(std::move(client_id)),
      server_(std::move(server)),
      correlation_id_(correlation_id) {
  SaslHandshakeRequest handshake;
  handshake.mechanism = mechanism_;
  set_request(handshake);
}

template <class Request>
void SaslConversation::set_request(const Request& request) {
  const auto key = static_cast<int16_t>(Request::kApiKey);
  const Result<Encoded> body = encode(request, kSaslVersion);
  QUOKKA_CHECK(body.ok(), "a SASL request fits every version");
  request_ = encode_request_header({key, kSaslVersion, correlation_id_, client_id_},
                                   api_entry(key)->request_header_version(kSaslVersion));
  request_.insert(request_.begin(), 4, 0);
  for (const Encoded::Chunk& chunk : body->chunks())
    request_.insert(request_.end(), chunk.bytes.begin(), chunk.bytes.end());
  store_be(request_.data(), static_cast<int32_t>(request_.size() - 4));
}

Status SaslConversation::on_response(Bytes body) {
  return rounds_ == 0 ? on_handshake(body) : on_challenge(body);
}

Status SaslConversation::on_handshake(Bytes body) {
  Arena arena(kSaslArenaBytesMax);
  const auto response = decode<SaslHandshakeResponse>(body, kSaslVersion, arena);
  if (!response) return malformed();
  if (response->error_code == ErrorCode::NONE) return send_token(client_->begin());
  if (response->error_code == ErrorCode::ILLEGAL_SASL_STATE)
    return rejection(response->error_code, server_ + " is a listener without SASL");
  const std::string offered = joined(response->mechanisms, ", ");
  return rejection(response->error_code, server_ + " does not offer the SASL mechanism " +
                                             mechanism_ +
                                             (offered.empty() ? "" : ", but " + offered));
}

Status SaslConversation::on_challenge(Bytes body) {
  Arena arena(kSaslArenaBytesMax);
  const auto response = decode<SaslAuthenticateResponse>(body, kSaslVersion, arena);
  if (!response) return malformed();
  if (response->error_code != ErrorCode::NONE)
    return rejection(
        response->error_code,
        server_ + ": " + std::string(response->error_message.value_or("authentication failed")));
  const Result<std::string> token = client_->next(text_of(response->auth_bytes));
  if (!token) return rejection(token.code(), server_ + ": " + token.error().message);
  if (!client_->is_complete()) return send_token(*token);
  session_lifetime_ = Duration::millis(std::max<int64_t>(response->session_lifetime_ms, 0));
  return {};
}

Status SaslConversation::send_token(const std::string& token) {
  if (++rounds_ > kRoundsMax)
    return rejection(ErrorCode::SASL_AUTHENTICATION_FAILED,
                     server_ + ": the broker keeps sending SASL challenges");
  SaslAuthenticateRequest authenticate;
  authenticate.auth_bytes = bytes_of(token);
  set_request(authenticate);
  return {};
}

Error SaslConversation::malformed() const {
  return {ErrorCode::NETWORK_EXCEPTION, server_ + ": the response to a SASL request is malformed"};
}

}  // namespace quokka
