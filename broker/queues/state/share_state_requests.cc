#include "broker/queues/state/share_state_requests.h"

#include <utility>

#include "broker/queues/state/wire_state.h"
#include "protocol/messages/delete_share_group_state.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/read_share_group_state_summary.h"
#include "protocol/messages/write_share_group_state.h"

namespace quokka {
namespace share_state_requests {
namespace {

using Done = Function<void(Result<ShareState>)>;

template <class Response>
Result<ShareState> result_in(const Response& response) {
  if (response.results.size() != 1 || response.results.front().partitions.size() != 1)
    return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                 "The share coordinator's response does not have exactly one result."};
  const auto& result = response.results.front().partitions.front();
  if (result.error_code != ErrorCode::NONE)
    return Error{result.error_code, std::string(result.error_message.value_or(""))};
  ShareState state = state_from_wire(result);
  if (const Status valid = validate(state.batches); !valid) return valid.error();
  return state;
}

template <class Request, class Response>
void send_as(BrokerClient& client, const Recipient& coordinator,
             const ShareStateOperation& operation, int16_t version, Done done) {
  Request request;
  ElementOf<decltype(request.topics)> topic;
  ElementOf<decltype(topic.partitions)> partition;
  const auto batches = state_to_wire(operation.state, partition);
  partition.partition = operation.key.partition;
  topic.topic_id = operation.key.topic_id;
  topic.partitions = {&partition, 1};
  request.group_id = operation.key.group;
  request.topics = {&topic, 1};
  client.send<Response>(
      coordinator, request, {version},
      [done = std::move(done)](Result<Answer<Response>> response) mutable {
        if (response) return done(result_in(response->message));
        done(Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                   "The request to the share coordinator failed: " + response.error().message});
      });
}

}  // namespace
}  // namespace share_state_requests

void send_share_state_request(BrokerClient& client, const Recipient& coordinator,
                              const ShareStateOperation& operation,
                              Function<void(Result<ShareState>)> done) {
  using share_state_requests::send_as;
  switch (operation.kind) {
    case ShareStateOperation::Kind::initialize:
      return send_as<InitializeShareGroupStateRequest, InitializeShareGroupStateResponse>(
          client, coordinator, operation, 0, std::move(done));
    case ShareStateOperation::Kind::read:
      return send_as<ReadShareGroupStateRequest, ReadShareGroupStateResponse>(
          client, coordinator, operation, 0, std::move(done));
    case ShareStateOperation::Kind::write:
      return send_as<WriteShareGroupStateRequest, WriteShareGroupStateResponse>(
          client, coordinator, operation, 1, std::move(done));
    case ShareStateOperation::Kind::erase:
      return send_as<DeleteShareGroupStateRequest, DeleteShareGroupStateResponse>(
          client, coordinator, operation, 0, std::move(done));
    case ShareStateOperation::Kind::summarize:
      return send_as<ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse>(
          client, coordinator, operation, 1, std::move(done));
  }
}

}  // namespace quokka
