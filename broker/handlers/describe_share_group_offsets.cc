// DescribeShareGroupOffsets (key 90), versions 0-1. The broker responds with UNSUPPORTED_VERSION.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/describe_share_group_offsets.h"

namespace quokka {

namespace describe_share_group_offsets {
namespace {

void reject(CallPtr call, Decoded<DescribeShareGroupOffsetsRequest> decoded, ErrorCode error) {
  std::vector<DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup> results(
      decoded.request.groups.size());
  for (size_t i = 0; i < results.size(); ++i) {
    results[i].group_id = decoded.request.groups[i].group_id;
    results[i].error_code = error;
  }
  DescribeShareGroupOffsetsResponse response;
  response.groups = {results.data(), results.size()};
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeShareGroupOffsetsRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace describe_share_group_offsets

void handle_describe_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&describe_share_group_offsets::handle, services, std::move(call),
              &describe_share_group_offsets::reject);
}

}  // namespace quokka
