// ShareFetch (key 78), versions 1-2. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/share_fetch.h"

namespace quokka {

namespace share_fetch {
namespace {

void reject(CallPtr call, Decoded<ShareFetchRequest>, ErrorCode error) {
  refuse<ShareFetchResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<ShareFetchRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace share_fetch

void handle_share_fetch(Services& services, CallPtr call) {
  run_handler(&share_fetch::handle, services, std::move(call), &share_fetch::reject);
}

}  // namespace quokka
