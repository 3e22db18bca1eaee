// ShareAcknowledge (key 79), versions 1-2. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/share_acknowledge.h"

namespace quokka {

namespace share_acknowledge {
namespace {

void reject(CallPtr call, Decoded<ShareAcknowledgeRequest>, ErrorCode error) {
  refuse<ShareAcknowledgeResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<ShareAcknowledgeRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace share_acknowledge

void handle_share_acknowledge(Services& services, CallPtr call) {
  run_handler(&share_acknowledge::handle, services, std::move(call), &share_acknowledge::reject);
}

}  // namespace quokka
