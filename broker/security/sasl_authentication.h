// The authentication of one connection by SASL, as Kafka's clients do it:
//
//   ApiVersions             may come first, and is answered by its handler
//   SaslHandshake           names the mechanism
//   SaslAuthenticate ...    carry the messages of the mechanism; after SaslHandshake version 0 the
//   messages come bare
//
// Afterwards all other requests go to their handlers. The client may authenticate again at any
// time, with the same mechanism and as the same user, and has to when its session ends
// (connections.max.reauth.ms, KIP-368).
#pragma once

#include <memory>
#include <string>

#include "broker/request/authentication.h"
#include "broker/security/sasl_server.h"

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
  // Returns how long the session lasts; 0 is no limit.
  Duration complete(Call& call);
  // Answers late, so that passwords cannot be tried quickly, and closes the connection. `why` is
  // for the log.
  void refuse(CallPtr call, Response response, const std::string& why);

  const std::shared_ptr<const SaslServer> server_;
  std::string mechanism_, principal_;       // principal_ is empty until the client is known
  std::shared_ptr<SaslExchange> exchange_;  // the pool has it too while it waits
  bool comes_bare_ = false;
  bool has_failed_ = false;
  MonoTime session_ends_{};  // 0: never
  // Tells what comes back from the pool whether this object is still there.
  const std::shared_ptr<SaslAuthentication> self_{this, [](SaslAuthentication*) {}};
};

}  // namespace quokka
