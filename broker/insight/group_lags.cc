#include "broker/insight/group_lags.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

namespace quokka {
namespace {

constexpr size_t kPartitionsNamed = 5;

bool has_commit(const ReadPosition& position) { return position.committed.value >= 0; }

// `positions` are those of one topic.
TopicLag lag_of_topic(const std::vector<const ReadPosition*>& positions) {
  TopicLag topic{positions.front()->partition.topic, std::nullopt, std::nullopt};
  bool has_unknown_age = false;
  for (const ReadPosition* position : positions) {
    if (!has_commit(*position)) continue;
    topic.committed_sum += position->committed.value;
    topic.is_incomplete = topic.is_incomplete || is_incomplete(*position);
    if (!position->is_end_current) ++topic.unknown_partitions;
    const std::optional<int64_t> unread = unread_count(*position);
    if (!unread) continue;
    topic.records = topic.records.value_or(0) + *unread;
    topic.seconds = std::max(topic.seconds, position->seconds);
    has_unknown_age = has_unknown_age || !position->seconds;
  }
  // An age of 0 would claim that the group has caught up.
  if (has_unknown_age && topic.seconds == 0.0) topic.seconds = std::nullopt;
  return topic;
}

std::string incomplete_reason_of(const MeasuredGroup& group) {
  std::vector<std::string> without_end, without_age, uncounted;
  for (const ReadPosition& each : group.positions)
    if (has_commit(each) && is_incomplete(each))
      (each.is_end_current ? without_age
       : each.end          ? without_end
                           : uncounted)
          .push_back(each.partition.str());
  std::string reason = group.snapshot.failure;
  const auto add = [&reason](const std::string& sentence) {
    reason += (reason.empty() ? "" : " ") + sentence;
  };
  if (!without_end.empty()) add(missing_end_offsets_text(without_end));
  if (!uncounted.empty())
    add("The lag leaves out " + list_text(uncounted, kPartitionsNamed) +
        ", because no end offset is known.");
  if (!without_age.empty())
    add("The first unread record of " + list_text(without_age, kPartitionsNamed) +
        " could not be read, so the lag in seconds is not up to date.");
  return reason;
}

}  // namespace

std::vector<ReadPosition> positions_of(const GroupSnapshot& snapshot,
                                       ReadPosition::AgeWanted age_wanted) {
  std::vector<ReadPosition> positions;
  for (const auto& [partition, offset] : snapshot.commits)
    positions.push_back({snapshot.group, partition, offset, age_wanted});
  std::set<TopicPartition> assigned;
  if (snapshot.share) {
    const auto& backlogs = snapshot.share->backlogs;
    for (ReadPosition& each : positions)
      if (const auto found = backlogs.find(each.partition); found != backlogs.end())
        each.backlog = found->second;
    for (const auto& each : backlogs) assigned.insert(each.first);
  }
  for (const GroupSnapshot::Member& member : snapshot.members)
    for (const auto& [topic, indexes] : member.assignment)
      for (const PartitionIndex index : indexes) assigned.insert({topic, index});
  for (const TopicPartition& each : assigned)
    if (!snapshot.commits.contains(each))
      positions.push_back({snapshot.group, each, Offset(-1), ReadPosition::AgeWanted::no});
  return positions;
}

std::optional<int64_t> unread_count(const ReadPosition& position) {
  if (!has_commit(position) || !position.end) return std::nullopt;
  if (position.backlog && position.is_end_current) {
    // A share partition that nobody fetches does not notice that retention has deleted records.
    const int64_t retained = std::max<int64_t>(*position.end - position.first_unread(), 0);
    return std::min(*position.backlog, retained);
  }
  return std::max<int64_t>(*position.end - position.committed, 0);
}

bool is_incomplete(const ReadPosition& position) {
  return !position.is_end_current || (has_commit(position) && !position.is_age_current);
}

GroupLag sum_up_lag(const MeasuredGroup& group) {
  const GroupSnapshot& snapshot = group.snapshot;
  GroupLag lag{snapshot.group,          snapshot.state,       snapshot.protocol,
               snapshot.members.size(), snapshot.coordinator, {}};
  lag.incomplete_reason = incomplete_reason_of(group);
  lag.is_stale = snapshot.is_stale;
  lag.is_share = snapshot.share.has_value();
  std::map<std::string_view, std::vector<const ReadPosition*>> by_topic;
  for (const ReadPosition& each : group.positions) by_topic[each.partition.topic].push_back(&each);
  for (const auto& [name, positions] : by_topic) {
    lag.topics.push_back(lag_of_topic(positions));
    if (!snapshot.failure.empty()) lag.topics.back().is_incomplete = true;
  }
  return lag;
}

}  // namespace quokka
