// The tables of kafka-share-groups, in the layouts of Kafka 4.4.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tools/client/share_admin.h"
#include "tools/commands/group_listing.h"

namespace quokka::share_group_text {

std::string listing(const std::vector<GroupListing>& groups);
std::string offsets(const std::string& group,
                    const std::map<TopicPartition, share_client::PartitionProgress>& progress,
                    bool is_verbose);
std::string members(const share_client::GroupDescription& group, bool is_verbose);
std::string state(const share_client::GroupDescription& group, bool is_verbose);
std::string new_offsets(const std::string& group, const OffsetsByPartition& planned);
std::string deleted_offsets(const std::map<std::string, Status>& outcomes);

}  // namespace quokka::share_group_text
