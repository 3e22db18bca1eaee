// ShareGroupDescribe (key 77), version 1. The broker responds with UNSUPPORTED_VERSION.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/share_group_describe.h"

namespace quokka {

namespace share_group_describe {
namespace {

void reject(CallPtr call, Decoded<ShareGroupDescribeRequest> decoded, ErrorCode error) {
  std::vector<ShareGroupDescribeResponse::DescribedGroup> results(decoded.request.group_ids.size());
  for (size_t i = 0; i < results.size(); ++i) {
    results[i].group_id = decoded.request.group_ids[i];
    results[i].error_code = error;
  }
  ShareGroupDescribeResponse response;
  response.groups = {results.data(), results.size()};
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<ShareGroupDescribeRequest> decoded) {
  reject(std::move(call), std::move(decoded), ErrorCode::UNSUPPORTED_VERSION);
}

}  // namespace
}  // namespace share_group_describe

void handle_share_group_describe(Services& services, CallPtr call) {
  run_handler(&share_group_describe::handle, services, std::move(call),
              &share_group_describe::reject);
}

}  // namespace quokka
