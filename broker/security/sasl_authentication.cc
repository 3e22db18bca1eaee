#include "broker/security/sasl_authentication.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

constexpr size_t kArenaMax = 64 << 10;
constexpr Duration kLogInterval = Duration::seconds(60);

template <class M>
Response encoded(const M& response, int16_t version) {
  Result<Encoded> body = encode(response, version);
  QUOKKA_CHECK(body.ok(), "a response of SASL fits every version");
  return {*std::move(body), {}};
}

Response bare(std::string_view message) {
  auto block = std::make_unique<uint8_t[]>(message.size());
  std::copy(message.begin(), message.end(), block.get());
  Response response;
  response.body.append_owned(std::move(block), message.size());
  return response;
}

Response answer_to(int16_t version, std::string_view message, Duration session) {
  if (version == kBareMessage) return bare(message);
  SaslAuthenticateResponse response;
  response.error_message = std::nullopt;
  response.auth_bytes = bytes_of(message);
  response.session_lifetime_ms = session.to_millis();
  return encoded(response, version);
}

}  // namespace

void SaslAuthentication::take(CallPtr& call, Pool& pool) {
  const auto key = static_cast<ApiKey>(call->api_key());
  if (has_failed_)
    return std::exchange(call, nullptr)
        ->close("the client sends requests although its authentication has failed");
  if (key == ApiKey::SASL_HANDSHAKE) return on_handshake(std::move(call));
  if (key == ApiKey::SASL_AUTHENTICATE && exchange_) return on_message(std::move(call), pool);
  if (!is_complete()) {
    if (key != ApiKey::API_VERSIONS)
      std::exchange(call, nullptr)
          ->close("the client sends " + std::string(name(key)) +
                  " before it has authenticated; it needs security.protocol=SASL_...");
    return;
  }
  if (session_ends_ > MonoTime() && call->loop().now() >= session_ends_)
    std::exchange(call, nullptr)
        ->close("the session of the client has ended, and it did not authenticate again");
}

void SaslAuthentication::on_handshake(CallPtr call) {
  Arena arena(kArenaMax);
  const Result<SaslHandshakeRequest> request =
      decode<SaslHandshakeRequest>(call->body(), call->version(), arena);
  if (!request) return call->close(request.error().message);
  const std::string mechanism(request->mechanism);
  const std::shared_ptr<const SaslSettings> settings = server_->settings();
  const std::vector<std::string_view> names(settings->mechanisms.begin(),
                                            settings->mechanisms.end());
  SaslHandshakeResponse response;
  response.mechanisms = names;
  exchange_ = server_->begin_exchange(mechanism);
  if (!exchange_) {
    response.error_code = ErrorCode::UNSUPPORTED_SASL_MECHANISM;
    Response answer = encoded(response, call->version());
    return refuse(std::move(call), std::move(answer), "Unsupported SASL mechanism " + mechanism);
  }
  if (is_complete() && mechanism != mechanism_)
    return std::exchange(call, nullptr)
        ->close("the client authenticates again with " + mechanism + " instead of " + mechanism_);
  mechanism_ = mechanism;
  comes_bare_ = call->version() == 0;
  call->answer(encoded(response, call->version()));
}

void SaslAuthentication::on_message(CallPtr call, Pool& pool) {
  const int16_t version = call->version();
  Arena arena(kArenaMax);
  std::string_view message = text_of(call->body());
  if (version != kBareMessage) {
    const Result<SaslAuthenticateRequest> request =
        decode<SaslAuthenticateRequest>(call->body(), version, arena);
    if (!request) return call->close(request.error().message);
    message = text_of(request->auth_bytes);
  }
  const WallTime now = call->loop().wall_now();
  if (!exchange_->waits()) return on_step(std::move(call), exchange_->next(message, now));
  // `message` points into the call, which the task keeps alive. The client's next request is served
  // only after the response to this one.
  auto then = scope_.bind([this](CallPtr taken, Result<SaslExchange::Step> step) {
    on_step(std::move(taken), std::move(step));
  });
  pool.run([exchange = exchange_, message, now, then, waiting = std::move(call)]() mutable {
    Result<SaslExchange::Step> step = exchange->next(message, now);
    Loop& loop = waiting->loop();
    loop.post([then, taken = std::move(waiting), step = std::move(step)]() mutable {
      then(std::move(taken), std::move(step));
    });
  });
}

void SaslAuthentication::on_step(CallPtr call, Result<SaslExchange::Step> step) {
  const int16_t version = call->version();
  if (step && !step->is_complete)
    return call->answer(answer_to(version, step->answer.value_or(""), {}));
  std::string why = step ? "" : step.error().message;
  if (step && is_complete() && exchange_->principal() != principal_)
    why = "Cannot change principals during re-authentication from " + principal_ + " to " +
          exchange_->principal();
  if (why.empty()) {
    const Duration session = complete(*call);
    if (version == kBareMessage && !step->answer) return call->answer_nothing();
    return call->answer(answer_to(version, step->answer.value_or(""), session));
  }
  const std::string reason = exchange_->reason(),
                    logged = reason.empty() ? why : mechanism_ + ": " + reason;
  // Bare messages cannot carry an error, so the client only sees its connection close.
  if (version == kBareMessage) return refuse(std::move(call), bare(""), logged);
  SaslAuthenticateResponse response;
  response.error_code = ErrorCode::SASL_AUTHENTICATION_FAILED;
  response.error_message = why;
  refuse(std::move(call), encoded(response, version), logged);
}

Duration SaslAuthentication::complete(Call& call) {
  const std::shared_ptr<const SaslSettings> settings = server_->settings();
  const auto longest = settings->sessions_max.find(mechanism_);
  Duration session = longest == settings->sessions_max.end() ? Duration() : longest->second;
  const std::optional<WallTime> expires = exchange_->expires();
  if (expires) {
    // A token may have expired already, within the allowed clock skew. The lifetime is at least 1
    // ms, because 0 would mean an unlimited session.
    const Duration left =
        Duration::millis(std::max<int64_t>(1, expires->ms - call.loop().wall_now().ms));
    session = session > Duration() ? std::min(session, left) : left;
  }
  principal_ = exchange_->principal();
  call.peer().has_delegation_token = exchange_->has_delegation_token();
  call.peer().principal = principal_;
  call.peer().former_principal =
      exchange_->former_principal() == principal_ ? "" : exchange_->former_principal();
  exchange_.reset();
  // The limit also applies to clients that cannot re-authenticate. They reconnect instead.
  session_ends_ = session > Duration() ? call.loop().now() + session : MonoTime();
  // As in Kafka, a token that is valid only thanks to the clock skew authenticates, but no request
  // is served with it.
  if (expires && *expires <= call.loop().wall_now()) session_ends_ = call.loop().now();
  return session;
}

void SaslAuthentication::refuse(CallPtr call, Response response, const std::string& why) {
  has_failed_ = true;
  exchange_.reset();
  const Peer& peer = call->peer();
  log_warn_every_for(peer.address, kLogInterval,
                     "Failed authentication with {} on listener {} ({})", peer.address,
                     peer.listener, why);
  Loop& loop = call->loop();
  loop.call_after(server_->settings()->failure_delay,
                  [refused = std::move(call), answer = std::move(response), why]() mutable {
                    if (refused->version() == kBareMessage) return refused->close(why);
                    refused->answer_and_close(std::move(answer), why);
                  });
}

}  // namespace quokka
