// DeleteGroups (key 42), versions 0-2: groups without members go, with their committed offsets. Each name is answered once.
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

void answer(Deletion& deletion) {
  DeleteGroupsResponse response;
  std::vector<DeleteGroupsResponse::DeletableGroupResult> results;
  for (size_t i = 0; i < deletion.groups.size(); ++i) results.push_back({deletion.groups[i], deletion.errors[i]});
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
