#include "broker/group/diagnosis/group_diagnosis.h"

#include <algorithm>
#include <utility>

#include "broker/group/consumer/classic_words.h"
#include "broker/group/diagnosis/group_facts.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/view_topics.h"
#include "broker/queues/diagnosis/queue_causes.h"
#include "broker/subsystem/problem_gathering.h"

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
  const ProblemGathering all(context_.loop(), std::move(done));
  add_groups(question, all.found, all.gathering);
  all.gathering->all_are_asked();
}

void GroupDiagnosis::add_groups(const Question& question, const Found& found,
                                const std::shared_ptr<Gathering>& gathering) {
  auto take = gathering->expect<std::vector<GroupOverview>>(
      [this, question, found, gathering](std::vector<GroupOverview> all) {
        const auto is_interesting = [&](const GroupOverview& each) {
          return question.group ? *question.group == each.group
                                : is_rebalancing(each) || each.rebalances >= kRebalancesMany;
        };
        std::erase_if(all, [&](const GroupOverview& each) { return !is_interesting(each); });
        if (question.group && all.empty()) add_loading_group(*question.group, found, *gathering);
        std::stable_partition(all.begin(), all.end(), is_rebalancing);
        all.resize(std::min(all.size(), kGroupsDescribedMax));
        for (const GroupOverview& each : all)
          add_group(each, question.group.has_value(), found, gathering);
      });
  groups_.list([take = std::move(take)](ErrorCode, std::vector<GroupOverview> all) mutable {
    take(std::move(all));
  });
}

// A coordinator does not list the groups that it is loading, but they exist.
void GroupDiagnosis::add_loading_group(const std::string& group, const Found& found,
                                       Gathering& gathering) {
  auto take = [this, group, found](const Result<GroupDescription>& described) {
    if (described.code() != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) return;
    found->push_back(explain_unavailable_group(group, "Its coordinator, broker " +
                                                          std::to_string(context_.self().value) +
                                                          ", is still loading."));
  };
  groups_.describe(group, gathering.expect<Result<GroupDescription>>(std::move(take)));
}

void GroupDiagnosis::add_group(const GroupOverview& group, bool is_asked, const Found& found,
                               const std::shared_ptr<Gathering>& gathering) {
  // A share group does not rebalance. The broker that was asked gathers its other facts.
  if (group.is_share) {
    if (is_asked) found->push_back(describe_share_group(group.group, group.members));
    return;
  }
  auto tell = [this,
               reading = GroupReading{group.group, group.members > 0, is_rebalancing(group), {}},
               is_asked, found,
               gathering](std::optional<Problem> problem, const auto& description) mutable {
    if (problem) found->push_back(*std::move(problem));
    if (!is_asked) return;
    add_readers(description, reading);
    add_lag(std::move(reading), found, gathering);
  };
  if (group.is_consumer_protocol) {
    auto take = gathering->expect<Result<ConsumerGroupDescription>>(
        [name = group.group, is_asked,
         tell](const Result<ConsumerGroupDescription>& described) mutable {
          if (described) tell(quokka::explain(group_facts(name, *described), is_asked), *described);
        });
    return groups_.describe_consumer_group(group.group, std::move(take));
  }
  auto take = gathering->expect<Result<GroupDescription>>(
      [name = group.group, is_asked, tell,
       now = context_.loop().wall_now()](const Result<GroupDescription>& described) mutable {
        if (described)
          tell(quokka::explain(group_facts(name, *described), now, is_asked), *described);
      });
  groups_.describe(group.group, std::move(take));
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

void GroupDiagnosis::add_lag(GroupReading reading, const Found& found,
                             const std::shared_ptr<Gathering>& gathering) {
  const auto known = std::make_shared<GroupReading>(std::move(reading));
  Task tell = gathering->expect([this, known, found] {
    std::ranges::move(explain_lag(*known, context_.loop().wall_now()), std::back_inserter(*found));
  });
  auto look = [this, known,
               tell = std::move(tell)](const Result<std::vector<FetchedOffset>>& offsets) mutable {
    if (!offsets) return tell();
    for (const FetchedOffset& each : *offsets) {
      PartitionLag& lag = known->partitions[each.partition];
      lag.committed = Offset(each.offset);
      lag.committed_at = each.committed_at;
      lag.read_per_second = each.read_per_second;
    }
    std::vector<ReadPosition> positions;
    for (const auto& [name, lag] : known->partitions)
      positions.push_back({known->group, name, lag.committed.value_or(Offset(-1))});
    UnreadRecords::look(
        lookups_, std::move(positions), kLeaderPatience, {},
        [known, tell = std::move(tell)](const std::vector<ReadPosition>& bounds) mutable {
          for (const ReadPosition& each : bounds) {
            PartitionLag& lag = known->partitions[each.partition];
            lag.is_incomplete = !each.is_end_current;
            if (!each.end) continue;
            lag.start = each.start.value_or(Offset(0));
            lag.end = *each.end;
            lag.oldest_s = each.seconds;
          }
          tell();
        });
  };
  groups_.fetch_offsets({known->group, std::nullopt},
                        gathering->expect<Result<std::vector<FetchedOffset>>>(std::move(look)));
}

}  // namespace quokka
