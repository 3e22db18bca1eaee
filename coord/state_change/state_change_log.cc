#include "coord/state_change/state_change_log.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "coord/state_change/partition_ranges.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// A summary names leaders and ISRs only if that results in at most this many groups.
constexpr size_t kExactGroupsMax = 50;
constexpr size_t kBacklogMax = 100'000;

bool has_other_member(const std::vector<BrokerId>& isr, const std::vector<BrokerId>& other) {
  return std::ranges::any_of(isr, [&](BrokerId id) { return !std::ranges::contains(other, id); });
}

bool is_warning(const StateChange& change) {
  return change.kind == StateChange::Kind::unclean_election || change.names_loss ||
         (change.leader.value < 0 && change.leader_before.value >= 0);
}

// The sentences that describe a change without naming the partition. They name the brokers before
// and after the change only if `is_exact`.
std::string describe_change(const StateChange& change, bool is_exact) {
  std::string text;
  const auto add = [&](std::string_view event, const std::string& brokers) {
    text += fmt::format("{}{}. ", event, is_exact ? brokers : "");
  };
  const int32_t before = change.leader_before.value;
  const int32_t leader = change.leader.value;
  if (change.kind == StateChange::Kind::unclean_election)
    add("Unclean leader election, committed records may be lost", "");
  if (leader < 0 && before >= 0)
    add("Went offline and has no leader",
        fmt::format(" (the leader was {}, the ISR is {})", before, broker_list(change.isr)));
  else if (leader >= 0 && before < 0)
    add("Came back online", fmt::format(" with leader {}", leader));
  else if (leader != before)
    add("Leader changed", fmt::format(" from {} to {}", before, leader));

  const bool has_lost = has_other_member(change.isr_before, change.isr);
  const bool has_gained = has_other_member(change.isr, change.isr_before);
  const std::string isrs =
      fmt::format(" from {} to {}", broker_list(change.isr_before), broker_list(change.isr));
  if (change.kind == StateChange::Kind::stored_for_leader || (has_lost && has_gained))
    add("ISR changed", isrs);
  else if (has_lost || has_gained)
    add(has_lost ? "Shrinking ISR" : "Expanding ISR", isrs);
  return text + "Cause: " + change.cause + ".";
}

std::string single_line(const StateChange& change) {
  return fmt::format("Partition {}: {}{}{}", change.partition.str(), describe_change(change, true),
                     change.details.empty() ? "" : " ", change.details);
}

void log_state_line(bool warns, const std::string& line) {
  if (warns)
    log_warn("{}", line);
  else
    log_info("{}", line);
}

// The key is whether the change is harmless, and its description. Warnings therefore come first.
using ChangeGroups = std::map<std::pair<bool, std::string>, std::set<TopicPartition>>;

ChangeGroups group_changes(const std::vector<const StateChange*>& changes) {
  ChangeGroups groups;
  for (const bool is_exact : {true, false}) {
    groups.clear();
    for (const StateChange* change : changes) {
      groups[{!is_warning(*change), describe_change(*change, is_exact)}].insert(change->partition);
      if (is_exact && groups.size() > kExactGroupsMax) break;
    }
    if (groups.size() <= kExactGroupsMax) break;
  }
  return groups;
}

// Round i has the i-th change of each partition. Grouping reorders changes only within a round, so
// the last line that names a partition describes its current state.
std::vector<std::vector<const StateChange*>> split_into_rounds(
    const std::vector<StateChange>& changes) {
  std::vector<std::vector<const StateChange*>> rounds;
  std::map<TopicPartition, size_t> seen;
  for (const StateChange& change : changes) {
    const size_t round = seen[change.partition]++;
    if (round == rounds.size()) rounds.emplace_back();
    rounds[round].push_back(&change);
  }
  return rounds;
}

void log_summary(const std::vector<StateChange>& changes) {
  size_t lines = 0;
  size_t omitted = 0;
  for (const auto& round : split_into_rounds(changes)) {
    for (const auto& [key, partitions] : group_changes(round)) {
      for (const PartitionList& list : partition_lists(partitions)) {
        if (++lines > StateChangeLog::kSummaryLinesMax)
          omitted += list.count;
        else
          log_state_line(!key.first,
                         fmt::format("{} partition{}: {} Partitions: {}", list.count,
                                     list.count == 1 ? "" : "s", key.second, list.text));
      }
    }
  }
  if (omitted > 0)
    log_warn(
        "The leader or ISR of {} more partitions changed. Set the logger state_change to DEBUG to "
        "log every change",
        omitted);
}

}  // namespace

// The changes that are not logged yet. It is used on the loop.
class StateChangeLog::Backlog {
 public:
  explicit Backlog(Scope& scope) : scope_(scope) {}
  ~Backlog() { flush(); }
  Backlog(const Backlog&) = delete;
  Backlog& operator=(const Backlog&) = delete;

  void add(std::vector<StateChange> changes) {
    if (const MonoTime now = scope_.loop().now(); now >= window_end_) {
      window_end_ = now + kWindow;
      single_lines_left_ = kSingleLinesMax;
    }
    const bool is_scheduled = !changes_.empty();
    const bool has_warning = std::ranges::any_of(changes, is_warning);
    std::ranges::move(changes, std::back_inserter(changes_));
    if (changes_.size() >= kBacklogMax) return flush();
    if (is_scheduled && !has_warning) return;
    // Even the immediate flush is posted, so that it includes the changes that are already queued.
    if (single_lines_left_ > 0 || has_warning)
      scope_.post([this] { flush(); });
    else
      scope_.call_after(kSummaryDelay, [this] { flush(); });
  }

 private:
  void flush() {
    const std::vector<StateChange> changes = std::exchange(changes_, {});
    if (changes.size() <= single_lines_left_) {
      single_lines_left_ -= changes.size();
      for (const StateChange& each : changes) log_state_line(is_warning(each), single_line(each));
      return;
    }
    single_lines_left_ = 0;
    log_summary(changes);
    for (const StateChange& each : changes)
      if (each.names_loss) log_warn("{}", single_line(each));
    if (log_level("state_change") > LogLevel::debug) return;
    for (const StateChange& each : changes) log_debug("{}", single_line(each));
  }

  Scope& scope_;
  std::vector<StateChange> changes_;
  MonoTime window_end_;
  size_t single_lines_left_ = 0;
};

StateChangeLog::StateChangeLog(Loop& loop)
    : scope_(loop), backlog_(std::make_unique<Backlog>(scope_)) {}

StateChangeLog::~StateChangeLog() = default;

void StateChangeLog::add(std::vector<StateChange> changes) {
  if (changes.empty()) return;
  if (scope_.loop().in_loop()) return backlog_->add(std::move(changes));
  scope_.post(
      [this, changes = std::move(changes)]() mutable { backlog_->add(std::move(changes)); });
}

}  // namespace quokka
