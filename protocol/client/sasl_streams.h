// Opens streams that are authenticated with SASL. Each connection begins with SaslHandshake and
// SaslAuthenticate, and is handed to the caller once the broker has authenticated it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "protocol/base/loop.h"
#include "protocol/base/serial.h"
#include "protocol/client/stream.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

class SaslStreams final : public Streams {
 public:
  // `inner`, `loop` and `pool` must outlive this object. Fetching a Kerberos ticket blocks the
  // pool, or the loop if there is no pool.
  SaslStreams(Streams& inner, Loop& loop, LoginSource login, std::string client_id,
              Pool* pool = nullptr)
      : inner_(inner), loop_(loop), login_(std::move(login)), client_id_(std::move(client_id)) {
    if (pool != nullptr) tickets_ = std::make_shared<Serial>(*pool);
  }
  SaslStreams(Streams& inner, Loop& loop, SaslLogin login, std::string client_id)
      : SaslStreams(
            inner, loop,
            [fixed = std::make_shared<const SaslLogin>(std::move(login))] { return fixed; },
            std::move(client_id)) {}

  // Besides the errors of the inner streams, it reports SASL_AUTHENTICATION_FAILED and
  // UNSUPPORTED_SASL_MECHANISM. The message has the broker's reason, or explains why the client has
  // no credential to present.
  void connect(const std::string& host, uint16_t port, Duration timeout,
               Function<void(Result<std::unique_ptr<Stream>>)> done) override;

 private:
  Streams& inner_;
  Loop& loop_;
  const LoginSource login_;
  const std::string client_id_;
  // Fetches tickets one at a time, so that an unresponsive KDC blocks at most one pool thread.
  std::shared_ptr<Serial> tickets_;
};

}  // namespace quokka
