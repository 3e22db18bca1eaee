// ListGroups (key 16), versions 0-5: the groups that this broker coordinates; a client asks every broker. 4: filter by state, 5: by type, both without
// regard to case. A filter that names nothing known lists nothing.
#include <boost/algorithm/string/case_conv.hpp>
#include <set>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "protocol/messages/list_groups.h"

namespace quokka {

namespace list_groups {
namespace {

std::string_view type_of(const GroupOverview& group) {
  if (group.is_share) return "share";
  return group.is_consumer_protocol ? "consumer" : "classic";
}

std::string lower(std::string_view text) {
  return boost::to_lower_copy(std::string(text));
}

std::set<std::string> lower_set(const Array<std::string_view>& words) {
  std::set<std::string> made;
  for (std::string_view word : words) made.insert(lower(word));
  return made;
}

void handle(CallPtr call, Decoded<ListGroupsRequest> decoded, GroupCoordinator& groups, const Access& access) {
  // Who may describe the cluster sees all groups.
  const bool sees_all = access.shows(ResourceType::cluster, kClusterResource);
  const std::set<std::string> types = lower_set(decoded.request.types_filter);
  groups.list(
      [call = std::move(call), states = lower_set(decoded.request.states_filter), types, access, sees_all](ErrorCode error,
                                                                                                          std::vector<GroupOverview> all) mutable {
        ListGroupsResponse response;
        response.error_code = error;
        std::vector<ListGroupsResponse::ListedGroup> listed;
        for (const GroupOverview& each : all) {
          if (!types.empty() && types.count(std::string(type_of(each))) == 0) continue;
          if (!sees_all && !access.shows(ResourceType::group, each.group)) continue;
          if (!states.empty() && states.count(lower(name(each.state))) == 0) continue;
          listed.push_back({each.group, each.protocol_type, name(each.state), type_of(each)});
        }
        response.groups = listed;
        reply(std::move(call), response);
      });
}

}  // namespace
}  // namespace list_groups

void handle_list_groups(Services& services, CallPtr call) { run_handler(&list_groups::handle, services, std::move(call)); }

}  // namespace quokka
