#include "tools/commands/consumer_group_text.h"

#include <algorithm>

#include "protocol/base/unit_text.h"
#include "tools/cli/text_columns.h"

namespace quokka {
namespace {

constexpr size_t kColumnMin = 15;
constexpr size_t kInstanceColumnMin = 17;
constexpr const char* kMissing = "-";

TextColumn growing_column(const char* title) { return {title, kColumnMin, true}; }

std::string text_of(const std::optional<Offset>& offset) { return offset ? std::to_string(offset->value) : kMissing; }

// "t(0,1), u(2)"
std::string assignment_text(const std::set<TopicPartition>& assignment) {
  std::string text;
  const std::string* topic = nullptr;
  for (const TopicPartition& each : assignment) {
    const bool is_same = topic != nullptr && *topic == each.topic;
    text += is_same ? "," : (topic == nullptr ? "" : "), ") + each.topic + "(";
    text += std::to_string(each.partition.value);
    topic = &each.topic;
  }
  return assignment.empty() ? kMissing : text + ")";
}

}  // namespace

std::string compact_assignment_text(const std::set<TopicPartition>& assignment) {
  std::string text;
  const std::string* topic = nullptr;
  for (const TopicPartition& each : assignment) {
    text += topic != nullptr && *topic == each.topic ? "," : (topic == nullptr ? "" : ";") + each.topic + ":";
    text += std::to_string(each.partition.value);
    topic = &each.topic;
  }
  return text;
}

std::vector<GroupOffset> group_offsets(const DescribedConsumerGroup& group, const OffsetsByPartition& committed, const OffsetsByPartition& log_ends) {
  std::vector<GroupOffset> rows;
  std::set<TopicPartition> read;
  const auto add = [&](const TopicPartition& partition, const DescribedGroupMember* member) {
    GroupOffset& row = rows.emplace_back(GroupOffset{partition, std::nullopt, std::nullopt, member});
    if (const auto at = committed.find(partition); at != committed.end()) row.committed = at->second;
    if (const auto at = log_ends.find(partition); at != log_ends.end()) row.log_end = at->second;
  };
  std::vector<const DescribedGroupMember*> members;
  for (const DescribedGroupMember& member : group.members) members.push_back(&member);
  std::ranges::stable_sort(members, std::ranges::greater(), [](const DescribedGroupMember* member) { return member->assignment.size(); });
  for (const DescribedGroupMember* member : members) {
    for (const TopicPartition& partition : member->assignment) {
      add(partition, member);
      read.insert(partition);
    }
  }
  for (const auto& [partition, offset] : committed) {
    if (!read.contains(partition)) add(partition, nullptr);
  }
  return rows;
}

std::string listing_text(const std::vector<ListedGroup>& groups, bool with_type, bool with_state) {
  constexpr size_t kRoom = 10, kColumn = 20;
  size_t width = kColumnMin;
  TextRows cells;
  for (const ListedGroup& group : groups) {
    width = std::max(width, group.id.size());
    cells.push_back({group.id, group.type, group.state});
  }
  return text_of_columns({{"GROUP", width + kRoom}, {"TYPE", kColumn, false, with_type}, {"STATE", kColumn, false, with_state}}, cells);
}

std::string offsets_text(const std::string& group, const std::vector<GroupOffset>& rows, const std::map<TopicPartition, LeaderEpoch>* leader_epochs) {
  const auto topic = [](const GroupOffset& row) { return row.partition ? row.partition->topic : kMissing; };
  const auto member = [](const GroupOffset& row) { return row.member != nullptr ? row.member->id : kMissing; };
  const auto host = [](const GroupOffset& row) { return row.member != nullptr ? row.member->host : kMissing; };
  TextRows cells;
  for (const GroupOffset& row : rows) {
    std::optional<Offset> lag;
    if (row.committed && row.log_end) lag = Offset(row.log_end->value - row.committed->value);
    const bool has_epoch = leader_epochs != nullptr && row.partition && leader_epochs->contains(*row.partition);
    const std::string epoch = has_epoch ? std::to_string(leader_epochs->at(*row.partition).value) : kMissing;
    cells.push_back({group, topic(row), row.partition ? std::to_string(row.partition->partition.value) : kMissing, epoch, text_of(row.committed),
                     text_of(row.log_end), text_of(lag), member(row), host(row), row.member != nullptr ? row.member->client_id : kMissing});
  }
  return "\n" + text_of_columns({{"GROUP", std::max(kColumnMin, group.size())}, growing_column("TOPIC"), {"PARTITION", 10},
                                 {"LEADER-EPOCH", 15, false, leader_epochs != nullptr}, {"CURRENT-OFFSET", 15}, {"LOG-END-OFFSET", 15}, {"LAG", 15},
                                 growing_column("CONSUMER-ID"), growing_column("HOST"), {"CLIENT-ID"}}, cells);
}

std::string members_text(const DescribedConsumerGroup& group, bool with_assignment) {
  const bool has_static = std::ranges::any_of(group.members, [](const auto& member) { return member.instance_id.has_value(); });
  TextRows cells;
  for (const DescribedGroupMember& member : group.members) {
    cells.push_back({group.id, member.id, member.instance_id.value_or(""), member.host, member.client_id, std::to_string(member.assignment.size()),
                     with_assignment ? assignment_text(member.assignment) : ""});
  }
  // Without assignments the last column is empty, because Kafka's lines then end with a blank.
  return "\n" + text_of_columns({growing_column("GROUP"), growing_column("CONSUMER-ID"), {"GROUP-INSTANCE-ID", kInstanceColumnMin, true, has_static},
                                 growing_column("HOST"), growing_column("CLIENT-ID"), {"#PARTITIONS", 15}, {with_assignment ? "ASSIGNMENT" : ""}}, cells);
}

std::string state_text(const DescribedConsumerGroup& group) {
  const std::string coordinator = group.coordinator_address.str() + "  (" + std::to_string(group.coordinator.value) + ")";
  const size_t width = std::max<size_t>(25, coordinator.size());
  return "\n" + text_of_columns({{"GROUP", width}, {"COORDINATOR (ID)", 25}, {"ASSIGNMENT-STRATEGY", 20}, {"STATE", 15}, {"#MEMBERS"}},
                                {{group.id, coordinator, group.assignor, group.state, std::to_string(group.members.size())}});
}

std::string rebalances_text(const DescribedConsumerGroup& group) {
  TextRows cells;
  for (auto rebalance = group.rebalances.rbegin(); rebalance != group.rebalances.rend(); ++rebalance) {
    const bool has_members = rebalance->generation >= 0;
    // One that never ended was overtaken by the next.
    const std::string unfinished = rebalance == group.rebalances.rbegin() ? "under way" : "overtaken";
    cells.push_back({group.id, time_text(rebalance->began), rebalance->ended ? std::to_string(rebalance->ended->ms - rebalance->began.ms) : unfinished,
                     has_members ? std::to_string(rebalance->generation) : kMissing, has_members ? std::to_string(rebalance->members) : kMissing,
                     rebalance->reason});
  }
  return "\n" + text_of_columns({{"GROUP", std::max(kColumnMin, group.id.size())}, {"REBALANCE-BEGAN", 20}, {"DURATION-MS", 12}, {"GENERATION", 10},
                                 {"#MEMBERS", 10}, {"REASON"}}, cells);
}

std::string reset_text(const std::map<std::string, OffsetsByPartition>& plan) {
  TextRows cells;
  for (const auto& [group, offsets] : plan) {
    for (const auto& [partition, offset] : offsets) {
      cells.push_back({group, partition.topic, std::to_string(partition.partition.value), std::to_string(offset.value)});
    }
  }
  return "\n" + text_of_columns({{"GROUP", 30}, {"TOPIC", 30}, {"PARTITION", 10}, {"NEW-OFFSET", 15}}, cells);
}

std::string deleted_offsets_text(const std::vector<std::pair<TopicPartition, std::optional<std::string>>>& outcomes) {
  TextRows cells;
  for (const auto& [partition, error] : outcomes) {
    cells.push_back({partition.topic, partition.partition.value < 0 ? "Not Provided" : std::to_string(partition.partition.value),
                     error ? "Error: " + *error : "Successful"});
  }
  return "\n" + text_of_columns({{"TOPIC", 30}, {"PARTITION", 15}, {"STATUS", 15}}, cells);
}

}  // namespace quokka
