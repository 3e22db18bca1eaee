#include "broker/insight/lag_memory.h"

#include <algorithm>
#include <utility>

#include "coord/causes/problem.h"

namespace quokka {

void LagMemory::complete_group(GroupSnapshot& snapshot, MonoTime now) {
  KnownGroup& known = groups_[snapshot.group];
  known.used_at = now;
  if (snapshot.failure.empty()) {
    known.snapshot = snapshot;
    known.described_at = now;
    std::erase_if(known.ages,
                  [&](const auto& each) { return !snapshot.commits.contains(each.first); });
    return;
  }
  if (!known.snapshot) return;
  GroupSnapshot last = *known.snapshot;
  last.coordinator = snapshot.coordinator;
  last.failure = snapshot.failure + " The members and committed offsets are those of " +
                 duration_text(now - known.described_at) + " ago.";
  last.is_stale = true;
  snapshot = std::move(last);
}

void LagMemory::complete_offsets(ReadPosition& position, const TopicId& topic, MonoTime now) {
  KnownLog& known = logs_[position.partition];
  if (known.topic != topic) known = KnownLog();
  if (!position.start) position.start = known.start;
  // A replica that is out of sync may have fewer records than the leader last reported.
  if (!position.is_end_current) position.end = std::max(position.end, known.end);
  known = {topic, position.start, position.end, position.end == known.end ? known.end_seen_at : now,
           now};
}

void LagMemory::complete_age(ReadPosition& position, MonoTime now) {
  KnownGroup& known = groups_[position.group];
  known.used_at = now;
  if (position.is_age_current) {
    const bool is_reused = position.seconds > 0.0 && recent_age(position, now);
    if (position.seconds && !is_reused)
      known.ages[position.partition] = {position.first_unread(), *position.seconds, now};
    return;
  }
  const auto found = known.ages.find(position.partition);
  if (found == known.ages.end()) return;
  const Age& age = found->second;
  position.seconds = age.seconds;
  // The same record is still unread, and it has grown older.
  if (age.seconds > 0 && age.first_unread == position.first_unread())
    position.seconds = age.seconds_at(now);
  position.seconds = std::max(position.seconds, least_age(position, now));
}

// An unread record has existed at least since the log's end offset was first seen.
std::optional<double> LagMemory::least_age(const ReadPosition& position, MonoTime now) const {
  const auto log = logs_.find(position.partition);
  if (log == logs_.end() || log->second.end <= position.first_unread()) return std::nullopt;
  return static_cast<double>((now - log->second.end_seen_at).to_millis()) / 1000;
}

std::optional<double> LagMemory::recent_age(const ReadPosition& position, MonoTime now) const {
  const auto group = groups_.find(position.group);
  if (group == groups_.end()) return std::nullopt;
  const auto found = group->second.ages.find(position.partition);
  if (found == group->second.ages.end()) return std::nullopt;
  const Age& age = found->second;
  // An age of 0 means that there was no unread record.
  if (age.seconds <= 0 || age.first_unread != position.first_unread() ||
      now - age.measured_at >= kAgeReused)
    return std::nullopt;
  return age.seconds_at(now);
}

std::vector<std::string> LagMemory::group_names() const {
  std::vector<std::string> names;
  for (const auto& [name, known] : groups_)
    if (known.snapshot) names.push_back(name);
  return names;
}

void LagMemory::forget_unused(MonoTime now) {
  const auto is_unused = [now](const auto& each) {
    return now - each.second.used_at > kUnusedKept;
  };
  std::erase_if(groups_, is_unused);
  std::erase_if(logs_, is_unused);
}

}  // namespace quokka
