// ListConfigResources (key 74), versions 0-1. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/list_config_resources.h"

namespace quokka {

namespace list_config_resources {
namespace {

void reject(CallPtr call, Decoded<ListConfigResourcesRequest>, ErrorCode error) {
  refuse<ListConfigResourcesResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<ListConfigResourcesRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace list_config_resources

void handle_list_config_resources(Services& services, CallPtr call) {
  run_handler(&list_config_resources::handle, services, std::move(call),
              &list_config_resources::reject);
}

}  // namespace quokka
