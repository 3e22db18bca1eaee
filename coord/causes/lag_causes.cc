#include "coord/causes/lag_causes.h"

#include <algorithm>
#include <cmath>

namespace quokka {
namespace {

constexpr size_t kPartitionsShown = 5;

// Formats a number, with one decimal place if it is below ten.
std::string number_text(double value) {
  const auto tenths = std::llround(value * 10);
  return tenths >= 100 || tenths % 10 == 0
             ? std::to_string(std::llround(value))
             : std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

std::string records_text(int64_t count) {
  return std::to_string(count) + (count == 1 ? " record" : " records");
}

Duration of_seconds(double seconds) { return Duration::millis(std::llround(seconds * 1000)); }

Offset first_unread(const PartitionLag& lag) {
  return std::max(lag.committed.value_or(lag.start), lag.start);
}
int64_t records_left(const PartitionLag& lag) {
  return std::max<int64_t>(lag.end - first_unread(lag), 0);
}

// Describes the offsets that were deleted before the group read them, if there are any.
std::optional<std::string> deleted_text(const TopicPartition& name, const PartitionLag& lag) {
  if (!lag.committed || *lag.committed >= lag.start) return std::nullopt;
  return name.str() + " from offset " + std::to_string(lag.committed->value) + " to " +
         std::to_string(lag.start.value - 1);
}

std::string left_text(const TopicPartition& name, const PartitionLag& lag) {
  return name.str() + " (" + records_text(records_left(lag)) + " left)";
}

std::string last_commit_text(const TopicPartition& name, const PartitionLag& lag) {
  return name.str() + " (" + records_text(records_left(lag)) + " left; " + lag.member +
         (lag.committed_at ? " committed last at " + time_text(*lag.committed_at)
                           : " has committed no offset yet") +
         ")";
}

// Returns the produce rate in records per second since the oldest unread record, or nullopt if it
// is unknown.
std::optional<double> written_per_second(const PartitionLag& lag) {
  if (!lag.oldest_s || *lag.oldest_s <= 0) return std::nullopt;
  return static_cast<double>(records_left(lag)) / *lag.oldest_s;
}

bool is_read_too_slowly(const PartitionLag& lag) {
  const std::optional<double> written = written_per_second(lag);
  return written && lag.read_per_second && *lag.read_per_second < *written;
}

std::string pace_text(const TopicPartition& name, const PartitionLag& lag) {
  std::string text = name.str() + " (" + records_text(records_left(lag)) + " left";
  if (const std::optional<double> written = written_per_second(lag); written && lag.read_per_second)
    text += "; " + number_text(*lag.read_per_second) + " a second are read, " +
            number_text(*written) + " were written";
  return text + ")";
}

Problem make(const GroupReading& reading, const char* kind, std::string cause, std::string advice) {
  return {kind,         Severity::warning, "group " + reading.group,
          std::nullopt, std::move(cause),  std::move(advice)};
}

// nullopt if nothing is left to read.
std::optional<Problem> explain_idle(const GroupReading& reading) {
  int64_t records = 0;
  double oldest_s = 0;
  std::vector<std::string> names;
  for (const auto& [name, lag] : reading.partitions) {
    if (records_left(lag) == 0) continue;
    records += records_left(lag);
    oldest_s = std::max(oldest_s, lag.oldest_s.value_or(0));
    names.push_back(name.str());
  }
  if (names.empty()) return std::nullopt;
  std::string cause = "The group has no members, so nobody reads the " + records_text(records) +
                      " left in " + list_text(names, kPartitionsShown) + ".";
  if (oldest_s > 0) cause += " The oldest one is " + duration_text(of_seconds(oldest_s)) + " old.";
  return make(reading, "group-without-members", std::move(cause),
              "Start the consumers of the group. If they should be running, look into their logs, "
              "and whether their group.id is this one.");
}

}  // namespace

Problems explain_lag(const GroupReading& reading, WallTime now) {
  Problems problems;
  std::vector<std::string> deleted, unassigned, silent, slow, catching_up, incomplete;
  for (const auto& [name, lag] : reading.partitions) {
    if (auto text = deleted_text(name, lag)) deleted.push_back(*std::move(text));
    if (lag.is_incomplete) incomplete.push_back(name.str());
    if (records_left(lag) == 0) continue;
    if (lag.member.empty())
      unassigned.push_back(left_text(name, lag));
    else if (!lag.committed_at || now.ms - lag.committed_at->ms > kCommitsExpected.to_millis())
      silent.push_back(last_commit_text(name, lag));
    else
      (is_read_too_slowly(lag) ? slow : catching_up).push_back(pace_text(name, lag));
  }
  if (!incomplete.empty())
    problems.push_back(make(reading, "group-lag-incomplete", missing_end_offsets_text(incomplete),
                            "Run quokka explain without --group to find the cause."));
  if (!deleted.empty())
    problems.push_back(make(reading, "group-lost-unread-records",
                            "Records were deleted before the group had read them: " +
                                list_text(deleted, kPartitionsShown) +
                                ". Its consumers go on where auto.offset.reset says.",
                            "Raise retention.ms or retention.bytes of the topic, so that records "
                            "outlast the longest pause of the group."));
  if (!reading.has_members) {
    if (auto idle = explain_idle(reading)) problems.push_back(*std::move(idle));
    return problems;
  }
  if (reading.is_rebalancing) return problems;
  if (!unassigned.empty())
    problems.push_back(make(reading, "group-does-not-read",
                            "No member reads these partitions, though the group did before: " +
                                list_text(unassigned, kPartitionsShown) + ".",
                            "Let the consumers subscribe to the topic again, or delete its offsets "
                            "with kafka-consumer-groups.sh --delete-offsets."));
  if (!silent.empty())
    problems.push_back(make(reading, "group-does-not-commit",
                            "Members do not commit offsets, though there are records to read: " +
                                list_text(silent, kPartitionsShown) + ".",
                            "The application does not commit (enable.auto.commit=false), or still "
                            "works on the records that it polled last. Look "
                            "into its log. With auto.offset.reset=latest a consumer commits once "
                            "there are new records."));
  if (!slow.empty())
    problems.push_back(make(reading, "group-reads-too-slowly",
                            "The group reads more slowly than producers write: " +
                                list_text(slow, kPartitionsShown) + ".",
                            "Add consumers, up to one for each partition, or make them faster."));
  if (!catching_up.empty()) {
    problems.push_back(make(
        reading, "group-catches-up",
        "The group reads, and is behind: " + list_text(catching_up, kPartitionsShown) + ".", ""));
    problems.back().severity = Severity::notice;
  }
  return problems;
}

std::string missing_end_offsets_text(const std::vector<std::string>& partitions) {
  return "No leader reports the end offset of " + list_text(partitions, kPartitionsShown) +
         ", so the lag is based on replicas and last known offsets, and may be higher.";
}

Problem explain_unavailable_group(const std::string& group, const std::string& cause) {
  return {"group-unavailable",
          Severity::warning,
          "group " + group,
          std::nullopt,
          cause + " Consumers cannot join the group or commit offsets meanwhile.",
          "If this lasts, run quokka explain without --group to find the cause."};
}

std::optional<int64_t> GroupLag::records() const {
  if (topics.empty() && members == 0 && !is_incomplete()) return 0;
  std::optional<int64_t> sum;
  for (const TopicLag& each : topics)
    if (each.records) sum = sum.value_or(0) + *each.records;
  return sum;
}

std::optional<double> GroupLag::seconds() const {
  if (!records()) return std::nullopt;
  double longest = 0;
  bool has_unknown_age = false;
  for (const TopicLag& each : topics) {
    longest = std::max(longest, each.seconds.value_or(0));
    has_unknown_age = has_unknown_age || (!each.seconds && each.records > 0);
  }
  // An age of 0 would claim that the group has caught up.
  return longest == 0 && has_unknown_age ? std::nullopt : std::optional(longest);
}

Problems find_late_groups(const std::vector<GroupLag>& groups) {
  std::vector<std::pair<double, const GroupLag*>> late;
  for (const GroupLag& each : groups)
    if (const std::optional<double> seconds = each.seconds();
        seconds && of_seconds(*seconds) > kLateAfter)
      late.emplace_back(*seconds, &each);
  std::sort(late.begin(), late.end(),
            [](const auto& a, const auto& b) { return a.first > b.first; });
  late.resize(std::min(late.size(), kLateGroupsMax));
  Problems problems;
  for (const auto& [seconds, group] : late)
    problems.push_back({"group-behind", Severity::notice, "group " + group->group, std::nullopt,
                        "It has " + records_text(group->records().value_or(1)) +
                            " to read. The oldest one is " + duration_text(of_seconds(seconds)) +
                            " old." + (group->members == 0 ? " The group has no members." : "") +
                            (group->is_incomplete() ? " " + group->incomplete_reason : ""),
                        "quokka explain shows the cause if you name the group with --group."});
  return problems;
}

}  // namespace quokka
