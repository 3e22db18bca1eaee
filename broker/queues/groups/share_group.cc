#include "broker/queues/groups/share_group.h"

#include <algorithm>

namespace quokka {

void ShareGroup::apply(const ShareGroupRecord& record) {
  has_records = true;
  // A tombstone must not create the member.
  const auto update_member = [this](const auto& of, auto field) {
    if (!of.value && !members.contains(of.member)) return;
    Member& member = members[of.member];
    member.*field = of.value ? *of.value : std::remove_reference_t<decltype(member.*field)>();
    member.has_target =
        member.assignment.epoch > 0 && member.assignment.partitions == member.target;
  };
  if (const auto* member = std::get_if<ShareMemberRecord>(&record)) {
    apply_member(*member);
  } else if (const auto* target = std::get_if<ShareTargetRecord>(&record)) {
    update_member(*target, &Member::target);
  } else if (const auto* assignment = std::get_if<ShareAssignmentRecord>(&record)) {
    update_member(*assignment, &Member::assignment);
  } else if (const auto* group_epoch = std::get_if<ShareEpochRecord>(&record)) {
    epoch = group_epoch->value.value_or(epoch);
    ++rebalances;
  } else if (const auto* reached = std::get_if<ShareTargetEpochRecord>(&record)) {
    // It is the last record of update_targets().
    target_epoch = reached->value.value_or(target_epoch);
    set_needs_targets(false);
  } else {
    state = std::get<ShareTopicsRecord>(record).value.value_or(ShareGroupState());
    may_need_job = true;
    set_needs_targets(true);
  }
}

void ShareGroup::apply_member(const ShareMemberRecord& record) {
  if (!record.value) {
    const auto found = members.find(record.member);
    if (found == members.end()) return;
    leave_cohort(record.member, found->second);
    members.erase(found);
    return;
  }
  Member& member = members[record.member];
  if (!member.subscription || member.subscription->topics != record.value->topics) {
    leave_cohort(record.member, member);
    Cohort& cohort = cohorts[record.value->topics];
    cohort.members[record.member] = &member;
    cohort.needs_target = needs_targets = true;
    if (cohort.topics_revision == 0) topics_revision = 0;
  }
  member.subscription = record.value;
}

void ShareGroup::leave_cohort(const std::string& member_id, const Member& member) {
  if (!member.subscription) return;
  const auto cohort = cohorts.find(member.subscription->topics);
  cohort->second.members.erase(member_id);
  cohort->second.needs_target = needs_targets = true;
  if (!cohort->second.members.empty()) return;
  cohorts.erase(cohort);
  may_need_job = true;
}

void ShareGroup::set_needs_targets(bool needed) {
  needs_targets = needed;
  for (auto& [names, cohort] : cohorts) cohort.needs_target = needed;
}

void ShareGroup::finish_load() {
  std::erase_if(members, [](const auto& each) { return !each.second.subscription; });
  rebalances = 0;
  set_needs_targets(true);
}

void ShareGroup::refresh_topics(const GroupTopics& topics) {
  const uint64_t revision = topics.revision();
  if (topics_revision == revision) return;
  topics_revision = revision;
  for (auto& [names, cohort] : cohorts) {
    if (cohort.topics_revision == revision) continue;
    cohort.topics_revision = revision;
    SubscribedTopics existing;
    for (const std::string& topic : names) {
      if (const std::optional<TopicFacts> facts = topics.find(topic)) existing[topic] = *facts;
    }
    if (existing == cohort.topics) continue;
    cohort.topics = std::move(existing);
    cohort.needs_target = needs_targets = may_need_job = true;
  }
}

AssignablePartitions ShareGroup::assignable(const Cohort& cohort) const {
  std::set<TopicId> ids;
  for (const auto& [topic, facts] : cohort.topics) ids.insert(facts.id);
  AssignablePartitions partitions;
  for (const TopicId& id : ids) {
    const auto found = state.topics.find(id);
    if (found == state.topics.end()) continue;
    for (const PartitionIndex index : found->second.initialized) partitions.emplace_back(id, index);
  }
  return partitions;
}

void ShareGroup::update_targets(std::vector<ShareGroupRecord>& records) {
  if (!needs_targets && epoch == target_epoch) return;
  std::vector<ShareTargetRecord> changed;
  for (const auto& [names, cohort] : cohorts) {
    if (!cohort.needs_target) continue;
    std::vector<const std::string*> ids;
    std::vector<const AssignedPartitions*> current;
    for (const auto& [id, member] : cohort.members) {
      ids.push_back(&id);
      current.push_back(&member->target);
    }
    for (auto& [at, target] : assign_share_partitions(current, assignable(cohort)))
      changed.push_back({*ids[at], std::move(target)});
  }
  if (changed.empty() && epoch == target_epoch) return set_needs_targets(false);
  // A change of the members has already raised the epoch, but a change of the topics has not.
  const int32_t next_epoch = epoch == target_epoch ? epoch + 1 : epoch;
  if (next_epoch != epoch) records.emplace_back(ShareEpochRecord{next_epoch});
  for (ShareTargetRecord& each : changed) records.emplace_back(std::move(each));
  records.emplace_back(ShareTargetEpochRecord{next_epoch});
}

ShareGroupDescription ShareGroup::describe() const {
  ShareGroupDescription description{epoch, target_epoch, {}};
  for (const auto& [id, member] : members) {
    description.members.push_back(
        {id, *member.subscription, member.assignment.epoch, member.assignment.partitions});
  }
  return description;
}

}  // namespace quokka
