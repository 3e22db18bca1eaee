// The TLS context that new connections use. It is replaced when certificates change, and open
// connections keep the context that they began with. Thread-safe.
#pragma once

#include "protocol/base/current.h"
#include "protocol/security/tls_context.h"

#include <utility>

namespace quokka {

class CurrentTls : public Current<TlsContext> {
 public:
  using Current::Current;

  // Reloads the keystore and truststore if they have changed. If they are unusable, the old context
  // stays. Blocks on the files.
  Status reload() {
    Result<std::shared_ptr<const TlsContext>> context = TlsContext::reloaded(get());
    if (!context) return context.error();
    set(*std::move(context));
    return {};
  }
};

}  // namespace quokka
