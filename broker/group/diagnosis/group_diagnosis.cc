#include "broker/group/diagnosis/group_diagnosis.h"

#include <algorithm>
#include <utility>

#include "broker/group/consumer/classic_words.h"
#include "broker/group/diagnosis/group_facts.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/view_topics.h"
#include "broker/queues/diagnosis/queue_causes.h"

namespace quokka {
namespace {

constexpr size_t kGroupsDescribedMax = 200;
// The timeout of each request about unread records. The broker that queries this one waits only
// Insight::kPatience for all of them.
constexpr Duration kLeaderPatience = Duration::millis(500);

bool is_rebalancing(const GroupOverview& group) {
  return group.state != GroupState::STABLE && group.state != GroupState::EMPTY &&
         group.state != GroupState::DEAD;
}

}  // namespace

void GroupDiagnosis::find_problems(const Question& question, Function<void(Problems)> done) {
  if (question.topic || question.client || question.wants_figures) return done({});
  spawn(scope_, explain_groups(question), std::move(done));
}

Async<Problems> GroupDiagnosis::explain_groups(Question question) {
  auto listed = co_await async_call<std::pair<ErrorCode, std::vector<GroupOverview>>>(
      context_.loop(), &GroupCoordinator::list, groups_);
  std::vector<GroupOverview>& all = listed.second;
  const auto is_interesting = [&](const GroupOverview& each) {
    return question.group ? *question.group == each.group
                          : is_rebalancing(each) || each.rebalances >= kRebalancesMany;
  };
  std::erase_if(all, [&](const GroupOverview& each) { return !is_interesting(each); });
  if (question.group && all.empty()) co_return co_await explain_loading_group(*question.group);
  std::stable_partition(all.begin(), all.end(), is_rebalancing);
  all.resize(std::min(all.size(), kGroupsDescribedMax));
  std::vector<Async<Problems>> running;
  for (const GroupOverview& each : all)
    running.push_back(explain_group(each, question.group.has_value()));
  Problems found;
  for (const Async<Problems>& each : running) {
    Problems more = co_await each;
    std::ranges::move(more, std::back_inserter(found));
  }
  co_return found;
}

// A coordinator does not list the groups that it is loading, but they exist.
Async<Problems> GroupDiagnosis::explain_loading_group(std::string group) {
  const auto described = co_await async_call<Result<GroupDescription>>(
      context_.loop(), &GroupCoordinator::describe, groups_, group);
  if (described.code() != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) co_return Problems();
  co_return Problems{explain_unavailable_group(
      group,
      "Its coordinator, broker " + std::to_string(context_.self().value) + ", is still loading.")};
}

Async<Problems> GroupDiagnosis::explain_group(GroupOverview group, bool is_asked) {
  Problems found;
  // A share group does not rebalance. The broker that was asked gathers its other facts.
  if (group.is_share) {
    if (is_asked) found.push_back(describe_share_group(group.group, group.members));
    co_return found;
  }
  GroupReading reading{group.group, group.members > 0, is_rebalancing(group), {}};
  std::optional<Problem> problem;
  if (group.is_consumer_protocol) {
    const auto described = co_await async_call<Result<ConsumerGroupDescription>>(
        context_.loop(), &GroupCoordinator::describe_consumer_group, groups_, group.group);
    if (!described) co_return found;
    problem = quokka::explain(group_facts(group.group, *described), is_asked);
    if (is_asked) add_readers(*described, reading);
  } else {
    const WallTime now = context_.loop().wall_now();
    const auto described = co_await async_call<Result<GroupDescription>>(
        context_.loop(), &GroupCoordinator::describe, groups_, group.group);
    if (!described) co_return found;
    problem = quokka::explain(group_facts(group.group, *described), now, is_asked);
    if (is_asked) add_readers(*described, reading);
  }
  if (is_asked) found = co_await measure_lag(std::move(reading));
  if (problem) found.insert(found.begin(), *std::move(problem));
  co_return found;
}

void GroupDiagnosis::add_readers(const GroupDescription& description, GroupReading& reading) const {
  for (const GroupDescription::Member& each : description.members) {
    const auto assigned = read_classic_assignment(each.assignment, ViewTopics(context_.view()));
    if (assigned)
      add_reader(member_text(each.id, each.client_id, each.client_host), *assigned, reading);
  }
}

void GroupDiagnosis::add_readers(const ConsumerGroupDescription& description,
                                 GroupReading& reading) const {
  for (const ConsumerGroupDescription::Member& each : description.members)
    add_reader(member_text(each.id, each.subscription.client_id, each.subscription.client_host),
               each.assigned, reading);
}

void GroupDiagnosis::add_reader(const std::string& member, const AssignedPartitions& assigned,
                                GroupReading& reading) const {
  const ClusterViewPtr view = context_.view().get();
  for (const auto& [id, partitions] : assigned) {
    const TopicView* topic = view->topic(id);
    if (topic == nullptr) continue;
    for (const PartitionIndex each : partitions)
      reading.partitions[{topic->name, each}].member = member;
  }
}

Async<Problems> GroupDiagnosis::measure_lag(GroupReading reading) {
  Awaited<Result<std::vector<FetchedOffset>>> fetched(context_.loop());
  groups_.fetch_offsets({reading.group, std::nullopt}, fetched.callback());
  const auto offsets = co_await fetched;
  if (!offsets) co_return explain_lag(reading, context_.loop().wall_now());
  for (const FetchedOffset& each : *offsets) {
    PartitionLag& lag = reading.partitions[each.partition];
    lag.committed = Offset(each.offset);
    lag.committed_at = each.committed_at;
    lag.read_per_second = each.read_per_second;
  }
  std::vector<ReadPosition> positions;
  for (const auto& [name, lag] : reading.partitions)
    positions.push_back({reading.group, name, lag.committed.value_or(Offset(-1))});
  Awaited<std::vector<ReadPosition>> measured(context_.loop());
  UnreadRecords::look(lookups_, std::move(positions), kLeaderPatience, {}, measured.callback());
  const std::vector<ReadPosition> bounds = co_await measured;
  for (const ReadPosition& each : bounds) {
    PartitionLag& lag = reading.partitions[each.partition];
    lag.is_incomplete = !each.is_end_current;
    if (!each.end) continue;
    lag.start = each.start.value_or(Offset(0));
    lag.end = *each.end;
    lag.oldest_s = each.seconds;
  }
  co_return explain_lag(reading, context_.loop().wall_now());
}

}  // namespace quokka
