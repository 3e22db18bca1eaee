#include "protocol/client/sasl_streams.h"

#include <utility>

#include "protocol/client/sasl_stream.h"

namespace quokka {

SaslStreams::SaslStreams(Streams& inner, Loop& loop, LoginSource login, std::string client_id,
                         Pool* pool)
    : inner_(inner),
      identity_(
          std::make_shared<SaslIdentity>(SaslIdentity{std::move(login), std::move(client_id)})),
      scope_(loop) {
  if (pool != nullptr) identity_->tickets.emplace(*pool);
}

void SaslStreams::connect(const std::string& host, uint16_t port, Duration timeout,
                          Function<void(Result<std::unique_ptr<Stream>>)> done) {
  const HostPort server{host, port};
  const std::string problem = identity_->login()->problem_at(scope_.loop().wall_now());
  if (!problem.empty())
    return scope_.post([error = identity_->no_credential(problem),
                        done = std::move(done)]() mutable { done(std::move(error)); });
  auto on_connected = [this, server, deadline = scope_.loop().now() + timeout,
                       done = std::move(done)](Result<std::unique_ptr<Stream>> connected) mutable {
    if (!connected) return done(connected.error());
    auto owned =
        std::make_unique<SaslStream>(*std::move(connected), scope_.loop(), identity_, server);
    SaslStream& stream = *owned;
    const auto place = authenticating_.insert(authenticating_.end(), std::move(owned));
    stream.authenticate(deadline, [this, place, then = std::move(done)](Status status) mutable {
      std::unique_ptr<Stream> authenticated = std::move(*place);
      authenticating_.erase(place);
      status ? then(std::move(authenticated)) : then(status.error());
    });
  };
  inner_.connect(host, port, timeout, scope_.bind(std::move(on_connected)));
}

}  // namespace quokka
