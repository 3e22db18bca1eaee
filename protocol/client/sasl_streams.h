// Streams whose user has logged in: each connection begins with SaslHandshake and SaslAuthenticate,
// and is handed over when the broker knows the user.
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
  // `inner`, `loop` and `pool` outlive it. A login that has to wait for a ticket does so on the
  // pool, and without one on the loop.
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

  // Adds to the errors of the inner streams: SASL_AUTHENTICATION_FAILED and
  // UNSUPPORTED_SASL_MECHANISM with the broker's reason, or with that of a login that has none to
  // show.
  void connect(const std::string& host, uint16_t port, Duration timeout,
               Function<void(Result<std::unique_ptr<Stream>>)> done) override;

 private:
  Streams& inner_;
  Loop& loop_;
  const LoginSource login_;
  const std::string client_id_;
  std::shared_ptr<Serial>
      tickets_;  // one after another, so that a silent KDC takes one thread of the pool at most
};

}  // namespace quokka
