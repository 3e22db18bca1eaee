#include "tools/commands/share_group_text.h"

#include "protocol/base/untrusted_text.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/consumer_group_text.h"

namespace quokka::share_group_text {
namespace {

using Rows = std::vector<std::vector<std::string>>;

TextColumn names(std::string title) { return {std::move(title), 15, true}; }
std::string known(int64_t number) { return number < 0 ? "-" : std::to_string(number); }

}  // namespace

std::string listing(const std::vector<GroupListing>& groups) {
  Rows rows;
  for (const GroupListing& group : groups) rows.push_back({group.id, group.state});
  return text_of_columns({names("GROUP"), {"STATE"}}, rows);
}

std::string offsets(const std::string& group,
                    const std::map<TopicPartition, share_client::PartitionProgress>& progress,
                    bool is_verbose) {
  if (progress.empty())
    return "\nShare group '" + escape_controls(group) + "' has no offset information.\n";
  Rows rows;
  for (const auto& [partition, each] : progress) {
    const bool has_start = each.start.value >= 0;
    rows.push_back({group, partition.topic, std::to_string(partition.partition.value),
                    known(has_start ? each.leader_epoch.value : -1), known(each.start.value),
                    known(has_start ? each.lag : -1)});
  }
  return "\n" + text_of_columns({names("GROUP"),
                                 names("TOPIC"),
                                 {"PARTITION", 10},
                                 {"LEADER-EPOCH", 13, false, is_verbose},
                                 {"START-OFFSET", 13},
                                 {"LAG"}},
                                rows);
}

std::string members(const share_client::GroupDescription& group, bool is_verbose) {
  if (group.members.empty()) return "";
  Rows rows;
  for (const share_client::MemberDescription& member : group.members)
    rows.push_back({group.id, member.id, member.host, member.client_id,
                    std::to_string(member.assignment.size()), std::to_string(member.epoch),
                    compact_assignment_text(member.assignment)});
  return "\n" + text_of_columns({names("GROUP"),
                                 names("CONSUMER-ID"),
                                 names("HOST"),
                                 names("CLIENT-ID"),
                                 {"#PARTITIONS", 12},
                                 {"MEMBER-EPOCH", 13, false, is_verbose},
                                 {"ASSIGNMENT"}},
                                rows);
}

std::string state(const share_client::GroupDescription& group, bool is_verbose) {
  const std::string coordinator =
      group.coordinator.address.str() + "  (" + std::to_string(group.coordinator.id.value) + ")";
  const Rows rows{{group.id, coordinator, group.state, std::to_string(group.epoch),
                   std::to_string(group.assignment_epoch), std::to_string(group.members.size())}};
  return "\n" + text_of_columns({names("GROUP"),
                                 {"COORDINATOR (ID)", 25, true},
                                 {"STATE", 15},
                                 {"GROUP-EPOCH", 12, false, is_verbose},
                                 {"ASSIGNMENT-EPOCH", 17, false, is_verbose},
                                 {"#MEMBERS"}},
                                rows);
}

std::string new_offsets(const std::string& group, const OffsetsByPartition& planned) {
  if (planned.empty()) return "\n";
  Rows rows;
  for (const auto& [partition, offset] : planned)
    rows.push_back({group, partition.topic, std::to_string(partition.partition.value),
                    std::to_string(offset.value)});
  return "\n" +
         text_of_columns({names("GROUP"), names("TOPIC"), {"PARTITION", 10}, {"NEW-OFFSET"}}, rows);
}

std::string deleted_offsets(const std::map<std::string, Status>& outcomes) {
  Rows rows;
  for (const auto& [topic, outcome] : outcomes)
    rows.push_back({topic, outcome ? "Successful" : "Error: " + outcome.error().message});
  return "\n" + text_of_columns({names("TOPIC"), {"STATUS"}}, rows);
}

}  // namespace quokka::share_group_text
