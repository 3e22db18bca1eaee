// The TLS context that new connections use. It is replaced when certificates change; connections
// keep the one that they began with. Any thread.
#pragma once

#include "protocol/base/current.h"
#include "protocol/security/tls_context.h"

namespace quokka {

class CurrentTls : public Current<TlsContext> {
 public:
  using Current::Current;
};

}  // namespace quokka
