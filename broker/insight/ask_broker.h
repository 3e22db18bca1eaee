// Sends a request to one of several brokers whose responses are gathered.
#pragma once

#include <utility>

#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "protocol/client/typed_call.h"

namespace quokka {

// Call this on the loop of `links`. `take` runs once, before the gathering ends. It gets an error
// if no response arrives within `patience`.
template <class Response, class Request>
void ask_broker(BrokerLinks& links, BrokerId broker, const Request& request, int16_t version,
                Duration patience, Gathering& gathering,
                Function<void(const Result<Answer<Response>>&)> take) {
  auto answered = gathering.expect<Result<Answer<Response>>>(
      [take = std::move(take)](Result<Answer<Response>> answer) mutable { take(answer); });
  if (ClientConnection* connection = links.to(broker))
    return send<Response>(*connection, request, version, patience, std::move(answered));
  answered(Error{ErrorCode::BROKER_NOT_AVAILABLE, "the broker is not registered"});
}

}  // namespace quokka
