// How a handler is written: a function that takes the call, the decoded request and the parts of the broker that it uses, and answers once.
//
//   void handle(CallPtr call, Decoded<HeartbeatRequest> decoded, GroupCoordinator& groups) { ... reply(std::move(call), response); }
//   void handle_heartbeat(Services& services, CallPtr call) { run_handler(&heartbeat::handle, services, std::move(call)); }
#pragma once

#include <utility>

#include "broker/request/reply.h"
#include "broker/security/authorizer.h"
#include "broker/subsystem/services.h"

namespace quokka {

// Decodes, and hands over what the handler names. Bytes that are no such request close the connection.
template <class M, class... Parts>
void run_handler(void (*handler)(CallPtr, Decoded<M>, Parts&...), const Services& services, CallPtr call) {
  std::optional<Decoded<M>> decoded = decode_call<M>(call);
  if (decoded) handler(std::move(call), *std::move(decoded), services.get<Parts>()...);
}

// Answers with this error for the whole request. Clients have a text of their own for each error, which an empty one would hide.
template <class Response>
void refuse(CallPtr call, ErrorCode error) {
  Response response;
  response.error_code = error;
  if constexpr (requires { response.error_message.reset(); }) response.error_message.reset();
  reply(std::move(call), response);
}

}  // namespace quokka
