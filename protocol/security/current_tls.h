// The TLS context that new connections use. It is replaced when certificates change, and open
// connections keep the context that they began with. Thread-safe.
#pragma once

#include "protocol/base/current.h"
#include "protocol/security/tls_context.h"

namespace quokka {

class CurrentTls : public Current<TlsContext> {
 public:
  using Current::Current;
};

}  // namespace quokka
