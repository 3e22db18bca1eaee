// How a connection finds out who its client is, before its requests reach their handlers.
// broker/security implements it, broker/net asks it.
#pragma once

#include <cstddef>
#include <memory>

#include "broker/request/call.h"

namespace quokka {

// Version of a call that is a message of a SASL mechanism without any header, as clients send it
// after SaslHandshake version 0. Its answer has none either.
inline constexpr int16_t kBareMessage = -1;

// Of one connection, which owns it and uses it on its loop.
class Authentication {
 public:
  virtual ~Authentication() = default;

  // Answers the call if it is part of the authentication, and closes the connection if it comes too
  // early or too late. Any other call is left to its handler. What has to wait for files does so on
  // `pool`, which outlives the connection.
  virtual void take(CallPtr& call, Pool& pool) = 0;
  // True once the client is known.
  virtual bool is_complete() const = 0;
  virtual bool expects_bare_message() const = 0;
  // Until the client is known, a larger request closes the connection.
  virtual size_t frame_bytes_max() const = 0;
};

// Of one listener. Any thread.
class Authenticator {
 public:
  virtual ~Authenticator() = default;
  virtual std::unique_ptr<Authentication> begin() = 0;
};

}  // namespace quokka
