// DeleteShareGroupOffsets (key 92), version 0. It erases the state that a share group without
// members has for topics. The group then starts them at share.auto.offset.reset. A topic that is
// named twice is returned once.
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/security/audited_changes.h"
#include "protocol/messages/delete_share_group_offsets.h"

namespace quokka {

namespace delete_share_group_offsets {
namespace {

using Response = DeleteShareGroupOffsetsResponse;

struct Deletion {
  CallPtr call;
  std::string group;
  std::vector<std::string> allowed, denied;
  Requester requester;
};

void respond(Deletion& deletion, const ClusterView& view,
             const Result<std::vector<Status>>& results) {
  Response response;
  response.error_code = results.code();
  if (!results) {
    response.error_message = results.error().message;
    return reply(std::move(deletion.call), response);
  }
  std::vector<Response::DeleteShareGroupOffsetsResponseTopic> topics;
  for (const std::string& topic : deletion.denied)
    topics.push_back({topic, TopicId(), ErrorCode::TOPIC_AUTHORIZATION_FAILED, std::nullopt});
  for (size_t i = 0; i < deletion.allowed.size(); ++i) {
    const std::string& topic = deletion.allowed[i];
    if (const Status& status = (*results)[i]; !status) {
      topics.push_back({topic, TopicId(), status.code(), status.error().message});
      continue;
    }
    const TopicView* known = view.topic(topic);
    topics.push_back(
        {topic, known != nullptr ? known->id : TopicId(), ErrorCode::NONE, std::nullopt});
    audit_request("Offsets of share group " + audit_quoted(deletion.group) + " deleted for topic " +
                      audit_quoted(topic),
                  deletion.requester);
  }
  response.responses = topics;
  reply(std::move(deletion.call), response);
}

void handle(CallPtr call, Decoded<DeleteShareGroupOffsetsRequest> decoded, ViewHolder& views,
            GroupCoordinator& groups, const Access& access) {
  Deletion deletion;
  deletion.group = decoded.request.group_id;
  deletion.requester = requester_of(*call);
  std::set<std::string_view> seen;
  for (const auto& topic : decoded.request.topics) {
    if (!seen.insert(topic.topic_name).second) continue;
    const bool is_allowed = access.allows_topic(topic.topic_name);
    (is_allowed ? deletion.allowed : deletion.denied).emplace_back(topic.topic_name);
  }
  std::string group = deletion.group;
  std::vector<std::string> topics = deletion.allowed;
  deletion.call = std::move(call);
  groups.delete_share_offsets(
      std::move(group), std::move(topics),
      [pending = std::move(deletion), &views](Result<std::vector<Status>> results) mutable {
        respond(pending, *views.get(), results);
      });
}

}  // namespace
}  // namespace delete_share_group_offsets

void handle_delete_share_group_offsets(Services& services, CallPtr call) {
  run_handler(&delete_share_group_offsets::handle, services, std::move(call),
              &deny<DeleteShareGroupOffsetsResponse>);
}

}  // namespace quokka
