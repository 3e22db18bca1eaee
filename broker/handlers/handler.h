// How a handler is written: a function that takes the call, the decoded request and the parts of the broker that it uses, and answers once.
//
//   void handle(CallPtr call, Decoded<HeartbeatRequest> decoded, GroupCoordinator& groups) { ... reply(std::move(call), response); }
//   void handle_heartbeat(Services& services, CallPtr call) { run_handler(&heartbeat::handle, services, std::move(call), &deny<HeartbeatResponse>); }
//
// A handler that authorizes single resources also takes `const Access&`, or `Access&` if it moves the object.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "broker/handlers/handled_apis.h"
#include "broker/request/reply.h"
#include "broker/security/authorizer.h"
#include "broker/subsystem/services.h"
#include "protocol/base/loop.h"

namespace quokka {

template <class Part>
Part& handler_argument(const Services& services, Access& access) {
  if constexpr (std::is_same_v<const Part, const Access>) return access;
  else return services.get<Part>();
}

// Decodes the request, checks the before_handler steps of the API's row, and calls the handler with the parts that it names. A row with such
// steps needs `respond_denied`, which responds in place of the handler. A request that cannot be decoded closes the connection.
template <class M, class... Parts>
void run_handler(void (*handler)(CallPtr, Decoded<M>, Parts&...), const Services& services, CallPtr call,
                 std::type_identity_t<void (*)(CallPtr, Decoded<M>, ErrorCode)> respond_denied = nullptr) {
  std::optional<Decoded<M>> decoded = decode_call<M>(call);
  if (!decoded) return;
  RequestResources resources;
  if constexpr (requires(M m) { std::string_view(m.group_id); }) resources.group = decoded->request.group_id;
  if constexpr (requires(M m) { std::string_view(m.transactional_id); }) resources.transactional_id = decoded->request.transactional_id;
  Access access(services.get<const Authorizer>(), *call, access_policy(M::kApiKey));
  const ErrorCode denial = access.check_request(resources);
  if (denial == ErrorCode::NONE) return handler(std::move(call), *std::move(decoded), handler_argument<Parts>(services, access)...);
  if (respond_denied == nullptr) return call->close("its request is not authorized");
  respond_denied(std::move(call), *std::move(decoded), denial);
}

// Runs `list` on the coordination loop, after it has waited in the queue of ZooKeeper listings. It must own the call, as Call::run_as_listing requires.
inline void list_from_zookeeper(Call& call, Loop& coordination, Task list) {
  call.run_as_listing(ListingSource::zookeeper, [&coordination, list = std::move(list)]() mutable { coordination.post(std::move(list)); });
}

// Answers with this error for the whole request. Clients have a text of their own for each error, which an empty one would hide.
template <class Response>
void refuse(CallPtr call, ErrorCode error) {
  Response response;
  response.error_code = error;
  if constexpr (requires { response.error_message.reset(); }) response.error_message.reset();
  reply(std::move(call), response);
}

// The `respond_denied` of an API whose response has one error code for the whole request.
template <class Response, class Request>
void deny(CallPtr call, Decoded<Request>, ErrorCode error) {
  refuse<Response>(std::move(call), error);
}

}  // namespace quokka
