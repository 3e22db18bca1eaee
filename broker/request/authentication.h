// The interfaces through which a connection authenticates its client before requests reach their
// handlers. broker/security implements them, and broker/net calls them.
#pragma once

#include <cstddef>
#include <memory>

#include "broker/request/call.h"

namespace quokka {

// The version of a call that carries a raw SASL token without a request header, as clients send it
// after SaslHandshake version 0. Its response has no header either.
inline constexpr int16_t kBareMessage = -1;

// The authentication state of one connection, which owns it and uses it on its loop.
class Authentication {
 public:
  virtual ~Authentication() = default;

  // Serves the call if it is part of the authentication. Closes the connection if a request arrives
  // before the authentication or after the session has expired. Any other call is left to its
  // handler. Steps that read files run on `pool`, which must outlive the connection.
  virtual void take(CallPtr& call, Pool& pool) = 0;
  // True once the client is authenticated.
  virtual bool is_complete() const = 0;
  virtual bool expects_bare_message() const = 0;
  // Until the client is authenticated, a larger request closes the connection.
  virtual size_t frame_bytes_max() const = 0;
};

// Creates the Authentication of each connection of one listener. Thread-safe.
class Authenticator {
 public:
  virtual ~Authenticator() = default;
  virtual std::unique_ptr<Authentication> begin() = 0;
};

}  // namespace quokka
