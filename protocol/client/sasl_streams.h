// Opens streams that are authenticated with SASL.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "protocol/base/scope.h"
#include "protocol/client/stream.h"
#include "protocol/security/sasl_client.h"

namespace quokka {

struct SaslIdentity;

// The caller gets a connection once the broker has authenticated it, and must follow the rules of
// SaslStream. Each client has one of these for each of its loops, and only that loop calls it.
class SaslStreams final : public Streams {
 public:
  // `inner`, `loop` and `pool` must outlive this object. Fetching a Kerberos ticket blocks the
  // pool, or the loop if there is no pool.
  SaslStreams(Streams& inner, Loop& loop, LoginSource login, std::string client_id,
              Pool* pool = nullptr);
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
  const std::shared_ptr<SaslIdentity> identity_;
  std::list<std::unique_ptr<Stream>> authenticating_;
  Scope scope_;
};

}  // namespace quokka
