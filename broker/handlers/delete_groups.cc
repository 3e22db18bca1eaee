// DeleteGroups (key 42), versions 0-3. It deletes groups without members, with their committed offsets or their share state. Each name is answered
// once. Version 3 adds error messages.
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "protocol/messages/delete_groups.h"

namespace quokka {

namespace delete_groups {
namespace {

struct Deletion {
  CallPtr call;
  std::vector<std::string> groups;
  std::vector<ErrorCode> errors;
  Requester requester;
};

// nullopt if the client's own text for the error is sufficient.
std::optional<std::string_view> message_of(ErrorCode error) {
  if (error == ErrorCode::NON_EMPTY_GROUP) return "The group is not empty.";
  if (error == ErrorCode::GROUP_ID_NOT_FOUND) return "The group id does not exist.";
  if (error == ErrorCode::COORDINATOR_NOT_AVAILABLE)
    return "The deletion could not be written to __consumer_offsets, or for a share group to __share_group_state. Check the replicas of these topics.";
  return std::nullopt;
}

void answer(Deletion& deletion) {
  DeleteGroupsResponse response;
  std::vector<DeleteGroupsResponse::DeletableGroupResult> results;
  for (size_t i = 0; i < deletion.groups.size(); ++i) results.push_back({deletion.groups[i], deletion.errors[i], message_of(deletion.errors[i])});
  response.results = results;
  reply(std::move(deletion.call), response);
}

void handle(CallPtr call, Decoded<DeleteGroupsRequest> decoded, GroupCoordinator& groups, const Access& access) {
  const std::set<std::string> distinct(decoded.request.groups_names.begin(), decoded.request.groups_names.end());
  Loop& loop = call->loop();
  const Requester requester = requester_of(*call);
  auto deletion = std::make_shared<Deletion>(Deletion{std::move(call), {distinct.begin(), distinct.end()}, std::vector<ErrorCode>(distinct.size()), requester});
  const auto gathering = Gathering::begin(loop, [deletion] { answer(*deletion); });
  for (size_t i = 0; i < deletion->groups.size(); ++i) {
    if (!access.allows_group(deletion->groups[i])) {
      deletion->errors[i] = ErrorCode::GROUP_AUTHORIZATION_FAILED;
      continue;
    }
    groups.delete_group(deletion->groups[i], gathering->expect<ErrorCode>([deletion, i](ErrorCode error) {
      deletion->errors[i] = error;
      if (error == ErrorCode::NONE) audit_request("Group " + audit_quoted(deletion->groups[i]) + " deleted", deletion->requester);
    }));
  }
  gathering->all_are_asked();
}

}  // namespace
}  // namespace delete_groups

void handle_delete_groups(Services& services, CallPtr call) { run_handler(&delete_groups::handle, services, std::move(call)); }

}  // namespace quokka
