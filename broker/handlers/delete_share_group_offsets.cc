// DeleteShareGroupOffsets (key 92), version 0. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/delete_share_group_offsets.h"

namespace quokka {

namespace delete_share_group_offsets {
namespace {

void reject(CallPtr call, Decoded<DeleteShareGroupOffsetsRequest>, ErrorCode error) {
  refuse<DeleteShareGroupOffsetsResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<DeleteShareGroupOffsetsRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace delete_share_group_offsets

void handle_delete_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&delete_share_group_offsets::handle, services, std::move(call),
              &delete_share_group_offsets::reject);
}

}  // namespace quokka
