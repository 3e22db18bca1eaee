// Responds to a producer's request that may have been refused as late.
#pragma once

#include <utility>

#include "broker/request/reply.h"
#include "protocol/base/sender.h"

namespace quokka {

// Clients retry after this code. A closed connection alone can be fatal for franz-go.
inline ErrorCode retriable_if_late(ErrorCode error) {
  return error == kLateRequest ? ErrorCode::COORDINATOR_LOAD_IN_PROGRESS : error;
}

// The retry of a late request is admitted only on a new connection, so this one closes.
template <class M>
void reply_and_close_if(bool is_late, CallPtr call, const M& response) {
  if (!is_late) return reply(std::move(call), response);
  Result<Encoded> encoded = encode(response, call->version());
  if (!encoded) return call->close(kRequestMayBeLate);
  call->answer_and_close({*std::move(encoded), {}}, kRequestMayBeLate);
}

}  // namespace quokka
