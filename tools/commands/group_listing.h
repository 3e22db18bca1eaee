// Lists the groups of all types.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/client/blocking_client.h"

namespace quokka {

struct GroupListing {
  std::string id;
  std::string type;  // in lower case; empty if the broker is older than Kafka 3.8
  std::string protocol, state;
};

// Asks every broker. The result is sorted by id.
Result<std::vector<GroupListing>> list_all_groups(BlockingClient& client);

// Converts ASCII letters only.
std::string in_lower_case(std::string_view text);

}  // namespace quokka
