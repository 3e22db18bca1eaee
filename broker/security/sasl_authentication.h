// Authenticates one connection with SASL. Kafka clients send these requests:
//
//   ApiVersions             may come first, and is served by its handler
//   SaslHandshake           names the mechanism
//   SaslAuthenticate ...    carry the mechanism's messages; after SaslHandshake version 0, the
//                           messages are sent bare, without a request header
//
// After that, all other requests go to their handlers. The client may re-authenticate at any time,
// with the same mechanism and as the same user. It must do so before its session expires
// (connections.max.reauth.ms, KIP-368).
#pragma once

#include <memory>
#include <string>

#include "broker/request/authentication.h"
#include "broker/security/sasl_server.h"
#include "protocol/base/scope.h"

namespace quokka {

class SaslAuthentication final : public Authentication {
 public:
  explicit SaslAuthentication(std::shared_ptr<const SaslServer> server)
      : server_(std::move(server)) {}

  void take(CallPtr& call, Pool& pool) override;
  bool is_complete() const override { return !principal_.empty(); }
  bool expects_bare_message() const override { return exchange_ != nullptr && comes_bare_; }
  size_t frame_bytes_max() const override {
    return static_cast<size_t>(server_->settings()->receive_bytes_max);
  }

 private:
  void on_handshake(CallPtr call);
  void on_message(CallPtr call, Pool& pool);
  void on_step(CallPtr call, Result<SaslExchange::Step> step);
  // Returns the session lifetime, or 0 if it is unlimited.
  Duration complete(Call& call);
  // Sends the response after a delay, which slows down password guessing, and closes the
  // connection. `why` is only logged.
  void refuse(CallPtr call, Response response, const std::string& why);

  const std::shared_ptr<const SaslServer> server_;
  std::string mechanism_, principal_;       // principal_ is empty until the client is authenticated
  std::shared_ptr<SaslExchange> exchange_;  // shared with the pool during a blocking step
  bool comes_bare_ = false;
  bool has_failed_ = false;
  MonoTime session_ends_{};  // 0 if the session never expires
  Scope scope_;
};

}  // namespace quokka
