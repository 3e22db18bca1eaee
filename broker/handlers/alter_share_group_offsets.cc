// AlterShareGroupOffsets (key 91), version 0. The broker responds with UNSUPPORTED_VERSION.
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/alter_share_group_offsets.h"

namespace quokka {

namespace alter_share_group_offsets {
namespace {

void reject(CallPtr call, Decoded<AlterShareGroupOffsetsRequest>, ErrorCode error) {
  refuse<AlterShareGroupOffsetsResponse>(std::move(call), error);
}

void handle(CallPtr call, Decoded<AlterShareGroupOffsetsRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace alter_share_group_offsets

void handle_alter_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&alter_share_group_offsets::handle, services, std::move(call),
              &alter_share_group_offsets::reject);
}

}  // namespace quokka
