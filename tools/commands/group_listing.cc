#include "tools/commands/group_listing.h"

#include <algorithm>

#include "protocol/messages/list_groups.h"
#include "tools/cli/client_tool.h"

namespace quokka {

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c | 0x20);
  return lower;
}

Result<std::vector<GroupListing>> list_all_groups(BlockingClient& client) {
  return client.persist([&]() -> Result<std::vector<GroupListing>> {
    const auto metadata = client.metadata(std::vector<std::string>(), false);
    if (!metadata) return metadata.error();
    std::vector<GroupListing> all;
    for (const auto& node : metadata->message.brokers) {
      const auto listed =
          client.call<ListGroupsResponse>(client.broker(node.node_id), ListGroupsRequest());
      const Status status =
          outcome_of(listed, "Listing the groups of broker " + std::to_string(node.node_id.value));
      if (!status) return status.error();
      for (const auto& group : listed->message.groups)
        all.push_back({std::string(group.group_id), in_lower_case(group.group_type),
                       std::string(group.protocol_type), std::string(group.group_state)});
    }
    // Two brokers list a group whose coordinator moves between the requests.
    std::ranges::sort(all, {}, &GroupListing::id);
    all.erase(std::unique(all.begin(), all.end(),
                          [](const auto& one, const auto& other) { return one.id == other.id; }),
              all.end());
    return all;
  });
}

}  // namespace quokka
