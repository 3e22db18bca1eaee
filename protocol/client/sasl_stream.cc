#include "protocol/client/sasl_stream.h"

#include <algorithm>
#include <utility>

namespace quokka {
namespace {

constexpr int32_t kReauthenticationCorrelationId = -368;
// Kafka's client re-authenticates between these shares of the session's lifetime.
constexpr int64_t kRenewAtPercent = 85, kUsableUntilPercent = 95;
constexpr char kNotASaslResponse[] =
    "the response is not that of a SASL request. Is this the port of a SASL listener?";

}  // namespace

Error SaslIdentity::no_credential(const std::string& cause) const {
  return {has_authenticated ? ErrorCode::NETWORK_EXCEPTION : ErrorCode::SASL_AUTHENTICATION_FAILED,
          "no valid credential: " + cause, AuthenticationFailure::no_credential};
}

SaslStream::SaslStream(std::unique_ptr<Stream> inner, Loop& loop,
                       std::shared_ptr<SaslIdentity> identity, HostPort server)
    : identity_(std::move(identity)),
      server_(std::move(server)),
      inner_(std::move(inner)),
      scope_(loop) {}

void SaslStream::authenticate(MonoTime deadline, Function<void(Status)> done) {
  on_authenticated_ = std::move(done);
  into_ = own_buffer_;
  timer_.call_at(deadline, [this] {
    fail(is_fetching_credential_
             ? identity_->no_credential("the Kerberos KDC does not respond")
             : failure("the broker did not answer the authentication within the time allowed"));
  });
  fetch_credential();
  advance();
}

void SaslStream::read_some(MutableBytes into, Function<void(Result<size_t>)> done) {
  into_ = into;
  on_read_ = std::move(done);
  failure_ ? report_failure() : advance();
}

void SaslStream::write(std::span<const Bytes> pieces, Function<void(Status)> done) {
  pieces_.assign(pieces.begin(), pieces.end());
  on_written_ = std::move(done);
  failure_ ? report_failure() : advance();
}

void SaslStream::advance() {
  // A response can be read before its request's write has completed, and would replace its buffer.
  if (inner_ && !is_writing_)
    if (const auto body = filter_.take_response()) on_sasl_response(*body);
  if (inner_ && !is_writing_) write_next();
  const bool needs_read = on_read_ || (on_authenticated_ && filter_.is_expecting());
  if (!inner_ || is_reading_ || !needs_read) return;
  is_reading_ = true;
  inner_->read_some(filter_.prepare(into_),
                    scope_.bind([this](const Result<size_t>& count) { on_read(count); }));
}

void SaslStream::write_next() {
  const Loop& loop = scope_.loop();
  if (on_written_ && !conversation_ && !is_fetching_credential_ && loop.now() >= renew_at_)
    fetch_credential();
  if (!inner_ || filter_.is_expecting()) return;
  if (conversation_) {
    filter_.expect(conversation_->correlation_id());
    sasl_sent_at_ = loop.now();
    return write_inner(std::array{conversation_->request()}, false);
  }
  if (!on_written_) return;
  // The old session serves requests while the pool fetches a ticket, or the issuer is down.
  if (loop.now() < usable_until_) return write_inner(pieces_, true);
  if (!is_fetching_credential_) timer_.call_at(renew_at_, [this] { advance(); });
}

void SaslStream::write_inner(std::span<const Bytes> pieces, bool is_of_user) {
  is_writing_ = true;
  inner_->write(pieces, scope_.bind([this, is_of_user](const Status& written) {
    is_writing_ = false;
    if (!written) return fail(written.error());
    auto done = is_of_user ? std::exchange(on_written_, nullptr) : nullptr;
    advance();
    if (done) done({});  // This may destroy the stream.
  }));
}

void SaslStream::on_read(const Result<size_t>& count) {
  is_reading_ = false;
  if (!count) return fail(count.error());
  if (*count == 0) {
    if (on_authenticated_ && filter_.holds_bytes()) return fail(failure(kNotASaslResponse));
    return fail(failure(std::string("the broker closed the connection") +
                        (conversation_ ? " during the authentication" : "")));
  }
  const Result<size_t> kept = filter_.filter(into_, *count);
  if (on_authenticated_ && (!kept || *kept > 0)) return fail(failure(kNotASaslResponse));
  if (!kept) return fail(failure(kept.error().message));
  auto done = *kept > 0 ? std::exchange(on_read_, nullptr) : nullptr;
  advance();
  if (done) done(*kept);  // This may destroy the stream.
}

void SaslStream::fetch_credential() {
  const std::shared_ptr<const SaslLogin> login = identity_->login();
  if (std::string problem = login->problem_at(scope_.loop().wall_now()); !problem.empty())
    return on_credential(login->mechanism, invalid_config(std::move(problem)));
  if (!identity_->tickets || !login->waits())
    return on_credential(login->mechanism, begin_login(*login, server_.host));
  is_fetching_credential_ = true;
  auto then = scope_.bind([this, login](Result<std::unique_ptr<SaslClient>> client) {
    is_fetching_credential_ = false;
    on_credential(login->mechanism, std::move(client));
    advance();
  });
  identity_->tickets->run(
      [&loop = scope_.loop(), wanted = scope_.ticket(), login, host = server_.host, then] {
        // Abandoned attempts would otherwise queue up faster than an unresponsive KDC fails them.
        if (!wanted.is_valid()) return;
        loop.post([called = then, client = begin_login(*login, host)]() mutable {
          called(std::move(client));
        });
      });
}

void SaslStream::on_credential(const std::string& mechanism,
                               Result<std::unique_ptr<SaslClient>> client) {
  const MonoTime now = scope_.loop().now();
  if (client) {
    conversation_.emplace(mechanism, *std::move(client), identity_->client_id, server_.str(),
                          on_authenticated_ ? 0 : kReauthenticationCorrelationId);
  } else if (now < usable_until_) {
    renew_at_ = now + kRenewalIntervalMin;
  } else {
    const Error& cause = client.error();
    const Error missing = identity_->no_credential(cause.message);
    fail(is_authentication_error(cause) ? Error{missing.code, cause.message, cause.authentication}
                                        : missing);
  }
}

void SaslStream::on_sasl_response(Bytes body) {
  if (const Status accepted = conversation_->on_response(body); !accepted) {
    if (on_authenticated_) return fail(accepted.error());
    // A new connection may still succeed, for example if the client now has another principal.
    return fail({ErrorCode::NETWORK_EXCEPTION,
                 "re-authentication failed at " + accepted.error().message,
                 accepted.error().authentication});
  }
  if (const std::optional<Duration> lifetime = conversation_->session_lifetime())
    begin_session(*lifetime > Duration() ? *lifetime : Duration{Duration::us_max});
}

void SaslStream::begin_session(Duration lifetime) {
  conversation_.reset();
  timer_.cancel();
  renew_at_ = sasl_sent_at_ + Duration{lifetime.us / 100 * kRenewAtPercent};
  usable_until_ = sasl_sent_at_ + Duration{lifetime.us / 100 * kUsableUntilPercent};
  if (on_authenticated_) {
    identity_->has_authenticated = true;
    return scope_.post([done = std::exchange(on_authenticated_, nullptr)]() mutable { done({}); });
  }
  renew_at_ = std::max(renew_at_, scope_.loop().now() + kRenewalIntervalMin);
  // The waiting write is sent even in a session that is too short for it, or it would never end.
  if (on_written_) write_inner(pieces_, true);
}

void SaslStream::fail(Error error) {
  failure_ = std::move(error);
  scope_.restart();
  inner_.reset();
  report_failure();
}

// Each callback gets its own task, because it may destroy this stream.
void SaslStream::report_failure() {
  const auto report = [this](auto& callback) {
    if (!callback) return;
    scope_.post(
        [done = std::exchange(callback, nullptr), error = *failure_]() mutable { done(error); });
  };
  report(on_authenticated_);
  report(on_read_);
  report(on_written_);
}

Error SaslStream::failure(const std::string& cause) const {
  return {ErrorCode::NETWORK_EXCEPTION, server_.str() + ": " + cause};
}

}  // namespace quokka
