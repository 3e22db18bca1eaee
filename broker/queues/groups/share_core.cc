#include "broker/queues/groups/share_core.h"

#include <algorithm>

#include "broker/queues/groups/shown_group_id.h"
#include "protocol/base/invariants.h"

namespace quokka {
namespace share_core {
namespace {

constexpr size_t kMemberIdBytesMax = 36;             // as in Kafka
constexpr size_t kSubscriptionBytesMax = 512 << 10;  // so that its record fits into a batch
constexpr Duration kWriteRetry = Duration::seconds(1);
// The heartbeat intervals while share state is being initialized, and after that has failed.
constexpr int32_t kInitializingIntervalMs = 100, kRetryingIntervalMs = 1000;

Status validate(const ShareHeartbeat& beat) {
  if (beat.member_id.empty() || beat.member_id.size() > kMemberIdBytesMax)
    return invalid_request("MemberId must have 1 to 36 characters.");
  if (beat.rack_id && beat.rack_id->empty()) return invalid_request("RackId can't be empty.");
  if (beat.member_epoch < kLeaveEpoch) return invalid_request("MemberEpoch is invalid.");
  if (beat.member_epoch == kJoinEpoch && (!beat.topics || beat.topics->empty()))
    return invalid_request("SubscribedTopicNames must be set in first request.");
  if (!beat.topics) return {};
  size_t bytes = 0;
  for (const std::string& topic : *beat.topics) bytes += topic.size() + 1;
  if (bytes > kSubscriptionBytesMax) {
    return invalid_request("SubscribedTopicNames has more than " +
                           std::to_string(kSubscriptionBytesMax) +
                           " bytes. Subscribe to fewer topics.");
  }
  return {};
}

Status check_epoch(const ShareHeartbeat& beat, const ShareAssignment& known) {
  if (beat.member_epoch <= kJoinEpoch || beat.member_epoch == known.epoch ||
      beat.member_epoch == known.previous_epoch)
    return {};
  return Error{ErrorCode::FENCED_MEMBER_EPOCH,
               "The share group member has member epoch " + std::to_string(beat.member_epoch) +
                   ", but the group coordinator knows " + std::to_string(known.epoch) +
                   ". The member must abandon all its partitions and rejoin."};
}

Error not_found(const std::string& group) {
  return {ErrorCode::GROUP_ID_NOT_FOUND, "Group " + shown_group_id(group) + " not found."};
}

Error no_metadata() {
  return {ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
          "The coordinator does not know the topics of the cluster yet."};
}

Error busy(const std::string& group) {
  return {ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
          "The share state of group " + shown_group_id(group) + " is being changed. Try again."};
}

void remove_member(const std::string& id, const char* reason, ShareGroupEffects& effects) {
  effects.records.emplace_back(ShareAssignmentRecord{id, std::nullopt});
  effects.records.emplace_back(ShareTargetRecord{id, std::nullopt});
  effects.records.emplace_back(ShareMemberRecord{id, std::nullopt});
  effects.notes.push_back("Removing member " + id + " because " + reason);
}

// `known` is nullptr for a new member.
void subscribe(const ShareHeartbeat& beat, const ShareSubscription* known, int32_t group_epoch,
               ShareGroupEffects& effects) {
  const bool changes_topics = known == nullptr || (beat.topics && *beat.topics != known->topics);
  if (!changes_topics && (!beat.rack_id || beat.rack_id == known->rack_id) &&
      beat.client_id == known->client_id && beat.client_host == known->client_host)
    return;
  ShareSubscription next = known != nullptr ? *known : ShareSubscription();
  if (beat.rack_id) next.rack_id = beat.rack_id;
  if (beat.topics) next.topics = *beat.topics;
  next.client_id = beat.client_id;
  next.client_host = beat.client_host;
  effects.records.emplace_back(ShareMemberRecord{beat.member_id, std::move(next)});
  if (changes_topics) effects.records.emplace_back(ShareEpochRecord{group_epoch + 1});
  if (known == nullptr) effects.notes.push_back("Adding member " + beat.member_id);
}

}  // namespace
}  // namespace share_core

Result<const ShareGroup*> ShareGroupCore::find(const std::string& group) const {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return share_core::not_found(group);
  return &found->second;
}

ShareGroupEffects ShareGroupCore::advance(const std::string& id, ShareGroupTime now) {
  const CheckedEvent event(*this);
  ShareGroupEffects effects;
  const auto found = groups_.find(id);
  if (found == groups_.end()) return effects;
  ShareGroup& group = found->second;
  if (topics_.revision() == 0) {
    wake_by(id, group, now.mono + share_core::kWriteRetry);
    return effects;
  }
  group.refresh_topics(topics_);
  group.update_targets(effects.records);
  jobs_.begin_background(group, now, effects);
  return effects;
}

// --- Members

Status ShareGroupCore::check_room_for_group() const {
  if (groups_.size() < settings_.groups_max) return {};
  return Error{ErrorCode::GROUP_MAX_SIZE_REACHED,
               "This partition of __consumer_offsets has reached its limit of " +
                   std::to_string(settings_.groups_max) +
                   " share groups. Delete unused ones with kafka-share-groups.sh --delete."};
}

Status ShareGroupCore::check_join(const ShareHeartbeat& beat, const ShareGroup* group) const {
  const size_t members = group != nullptr ? group->members.size() : 0;
  // The Java client replaces the message of UNSUPPORTED_VERSION, but shows that of INVALID_REQUEST.
  if (members == 0 && beat.why_not_offered) return invalid_request(*beat.why_not_offered);
  if (members >= settings_.members_max) {
    return Error{ErrorCode::GROUP_MAX_SIZE_REACHED,
                 "The share group has reached its maximum capacity of " +
                     std::to_string(settings_.members_max) + " members (group.share.max.size)."};
  }
  if (group == nullptr) return check_room_for_group();
  // The member must not read a topic whose state an administrator or a link is changing.
  if (group->job != ShareGroup::Job::none && group->job != ShareGroup::Job::background)
    return share_core::busy(beat.group);
  return {};
}

Result<ShareGroupEffects> ShareGroupCore::on_heartbeat(const ShareHeartbeat& beat,
                                                       ShareGroupTime now) {
  const CheckedEvent event(*this);
  if (const Status valid = share_core::validate(beat); !valid) return valid.error();
  if (topics_.revision() == 0) return share_core::no_metadata();
  const auto found = groups_.find(beat.group);
  ShareGroup* group = found != groups_.end() ? &found->second : nullptr;
  ShareGroupEffects effects;
  if (group == nullptr || !group->members.contains(beat.member_id)) {
    if (beat.member_epoch != kJoinEpoch) {
      if (group == nullptr) return share_core::not_found(beat.group);
      return Error{ErrorCode::UNKNOWN_MEMBER_ID, "Member " + beat.member_id +
                                                     " is not a member of group " +
                                                     shown_group_id(beat.group) + "."};
    }
    if (const Status allowed = check_join(beat, group); !allowed) return allowed.error();
    share_core::subscribe(beat, nullptr, group != nullptr ? group->epoch : 1, effects);
    return effects;
  }
  ShareGroup::Member& member = group->members.at(beat.member_id);
  if (const Status valid = share_core::check_epoch(beat, member.assignment); !valid)
    return valid.error();
  if (beat.member_epoch == kLeaveEpoch) {
    share_core::remove_member(beat.member_id, "it left", effects);
    effects.records.emplace_back(ShareEpochRecord{group->epoch + 1});
    return effects;
  }
  extend_session(beat.group, *group, member, now.mono);
  if (group->job == ShareGroup::Job::copy_offsets && beat.topics &&
      *beat.topics != member.subscription->topics)
    return share_core::busy(beat.group);
  share_core::subscribe(beat, &*member.subscription, group->epoch, effects);
  return effects;
}

ShareHeartbeatReply ShareGroupCore::reply_to(const ShareHeartbeat& beat,
                                             ShareGroupEffects& effects) const {
  ShareHeartbeatReply reply;
  reply.member_epoch = beat.member_epoch;
  if (beat.member_epoch == kLeaveEpoch) return reply;
  const ShareGroup& group = groups_.at(beat.group);
  const ShareGroup::Member& member = group.members.at(beat.member_id);
  // Unlike in Kafka, the member epoch rises only with the member's own assignment. Otherwise every
  // join would cause a write for every member.
  reply.member_epoch = member.has_target ? member.assignment.epoch : group.epoch;
  if (!member.has_target) {
    effects.records.emplace_back(ShareAssignmentRecord{
        beat.member_id, ShareAssignment{reply.member_epoch, beat.member_epoch, member.target}});
  }
  if (!member.has_target || beat.topics || beat.member_epoch != reply.member_epoch)
    reply.assignment = member.target;
  int32_t interval_ms = settings_.timing_of(beat.group).heartbeat_interval_ms;
  if ((group.failed_jobs > 0 || group.retry_at) && member.target.empty())
    interval_ms = std::min(interval_ms, share_core::kRetryingIntervalMs);
  if (group.failed_jobs == 0 && group.job == ShareGroup::Job::background)
    interval_ms = std::min(interval_ms, share_core::kInitializingIntervalMs);
  reply.heartbeat_interval_ms = interval_ms;
  return reply;
}

void ShareGroupCore::end_session_at(const GroupMemberKey& member, MonoTime end) {
  const auto group = groups_.find(member.group);
  if (group == groups_.end() || !group->second.members.contains(member.member_id)) return;
  group->second.members.at(member.member_id).session_ends = end;
  wake_by(member.group, group->second, end);
}

void ShareGroupCore::extend_session(const std::string& id, ShareGroup& group,
                                    ShareGroup::Member& member, MonoTime now) {
  member.session_ends = now + Duration::millis(settings_.timing_of(id).session_timeout_ms);
  wake_by(id, group, member.session_ends);
}

// --- Administration

Result<ShareGroup*> ShareGroupCore::idle_group(const std::string& id, bool may_have_members) {
  if (id.empty()) return Error{ErrorCode::INVALID_GROUP_ID, "The group id is empty."};
  const auto found = groups_.find(id);
  if (found == groups_.end()) return share_core::not_found(id);
  if (!may_have_members && !found->second.members.empty()) {
    return Error{ErrorCode::NON_EMPTY_GROUP, "The share group " + shown_group_id(id) +
                                                 " is not empty. Stop its consumers first."};
  }
  if (found->second.job != ShareGroup::Job::none) return share_core::busy(id);
  return &found->second;
}

Result<ShareGroupCore::Change> ShareGroupCore::on_alter_offsets(const ShareOffsetsChange& change,
                                                                ShareGroupTime now) {
  const CheckedEvent event(*this);
  if (topics_.revision() == 0) return share_core::no_metadata();
  const Result<ShareGroup*> group = idle_group(change.group, !change.mirrored_since_ms.empty());
  if (group) return jobs_.alter_offsets(**group, change, now);
  if (group.code() != ErrorCode::GROUP_ID_NOT_FOUND) return group.error();
  if (change.why_not_offered) return invalid_request(*change.why_not_offered);
  if (const Status room = check_room_for_group(); !room) return room.error();
  // The request creates the group, which must hold the job even if the log rejects the records.
  ShareGroup& created = groups_[change.group];
  Change made = jobs_.alter_offsets(created, change, now);
  if (made.effects.job) {
    made.effects.records.emplace_back(ShareEpochRecord{created.epoch});
  } else {
    groups_.erase(change.group);
  }
  return made;
}

Result<ShareGroupCore::Change> ShareGroupCore::on_delete_offsets(
    const std::string& id, const std::vector<std::string>& topics) {
  const CheckedEvent event(*this);
  if (topics_.revision() == 0) return share_core::no_metadata();
  const Result<ShareGroup*> group = idle_group(id);
  if (!group) return group.error();
  return jobs_.delete_offsets(**group, topics);
}

Result<ShareGroupCore::Change> ShareGroupCore::on_delete_group(const std::string& id) {
  const CheckedEvent event(*this);
  const Result<ShareGroup*> group = idle_group(id);
  if (!group) return group.error();
  return ShareStateJobs::delete_group(**group);
}

// --- Share state

ShareGroupEffects ShareGroupCore::on_job_done(const std::string& id, const ShareStateJob& job,
                                              const std::vector<Status>& results,
                                              ShareGroupTime now) {
  const CheckedEvent event(*this);
  const auto found = groups_.find(id);
  if (found == groups_.end()) return {};
  ShareGroup& group = found->second;
  if (!group.has_records) {
    erase(id);
    return {};
  }
  ShareGroupEffects effects = ShareStateJobs::on_done(group, job, results, now.mono);
  if (group.retry_at) wake_by(id, group, *group.retry_at);
  return effects;
}

std::map<TopicId, std::string> ShareGroupCore::missing_topics() const {
  std::map<TopicId, std::string> missing;
  for (const auto& [group_id, group] : groups_) {
    for (const auto& [id, topic] : group.state.topics) {
      const std::optional<TopicFacts> facts =
          topics_.revision() != 0 ? topics_.find(topic.name) : std::nullopt;
      if (!topic.is_deleting && (!facts || facts->id != id)) missing[id] = topic.name;
    }
  }
  return missing;
}

ShareGroupEffects ShareGroupCore::on_topics_deleted(const std::string& group,
                                                    const std::set<TopicId>& ids) const {
  return ShareStateJobs::on_topics_deleted(groups_.at(group), ids);
}

// --- Time

void ShareGroupCore::wake_by(const std::string& id, ShareGroup& group, MonoTime when) {
  if (group.wake_at && *group.wake_at <= when) return;
  if (group.wake_at) due_.erase({*group.wake_at, id});
  group.wake_at = when;
  due_.emplace(when, id);
}

std::optional<MonoTime> ShareGroupCore::wake_at() const {
  return due_.empty() ? std::nullopt : std::optional(due_.begin()->first);
}

std::vector<std::string> ShareGroupCore::take_due(MonoTime now) {
  const CheckedEvent event(*this);
  std::vector<std::string> ids;
  while (!due_.empty() && due_.begin()->first <= now) {
    ids.push_back(due_.extract(due_.begin()).value().second);
    groups_.at(ids.back()).wake_at.reset();
  }
  return ids;
}

ShareGroupEffects ShareGroupCore::on_due(const std::string& id, MonoTime now) {
  const CheckedEvent event(*this);
  ShareGroupEffects effects;
  ShareGroup& group = groups_.at(id);
  if (group.retry_at && *group.retry_at <= now) group.retry_at.reset();
  if (group.retry_at) wake_by(id, group, *group.retry_at);
  for (const auto& [member_id, member] : group.members) {
    if (member.session_ends > now) {
      wake_by(id, group, member.session_ends);
    } else {
      share_core::remove_member(member_id, "its session timed out", effects);
    }
  }
  if (!effects.records.empty()) effects.records.emplace_back(ShareEpochRecord{group.epoch + 1});
  return effects;
}

// --- The log

void ShareGroupCore::apply(const std::string& id, const ShareGroupRecord& record, MonoTime now) {
  const CheckedEvent event(*this);
  const bool is_tombstone = std::visit([](const auto& each) { return !each.value; }, record);
  if (is_tombstone && !groups_.contains(id)) return;
  ShareGroup& group = groups_[id];
  if (is_tombstone && std::holds_alternative<ShareEpochRecord>(record)) return erase(id);
  group.apply(record);
  jobs_.on_state_epoch(group.state.state_epoch);
  const auto* member = std::get_if<ShareMemberRecord>(&record);
  if (member != nullptr && !is_tombstone && !is_loading_)
    extend_session(id, group, group.members.at(member->member), now);
}

void ShareGroupCore::erase(const std::string& id) {
  if (const auto wake = groups_.at(id).wake_at) due_.erase({*wake, id});
  groups_.erase(id);
}

void ShareGroupCore::on_rejected(const std::string& id, MonoTime now) {
  const CheckedEvent event(*this);
  const auto found = groups_.find(id);
  if (found == groups_.end()) return;
  ShareGroup& group = found->second;
  // The pause keeps a job whose confirmation was rejected from running again at once.
  if (!group.retry_at) group.retry_at = now + share_core::kWriteRetry;
  wake_by(id, group, std::min(*group.retry_at, now + share_core::kWriteRetry));
}

void ShareGroupCore::on_loaded(MonoTime now) {
  const CheckedEvent event(*this);
  is_loading_ = false;
  for (auto& [id, group] : groups_) {
    group.finish_load();
    for (auto& [member_id, member] : group.members) extend_session(id, group, member, now);
    wake_by(id, group, now);
  }
}

void ShareGroupCore::on_unloaded() {
  const CheckedEvent event(*this);
  groups_.clear();
  due_.clear();
  is_loading_ = true;
}

void ShareGroupCore::check_invariants() const {
  size_t waking = 0;
  for (const auto& [id, group] : groups_) {
    if (group.wake_at) ++waking;
    QUOKKA_CHECK(!group.wake_at || due_.contains({*group.wake_at, id}), "a timer is lost");
    QUOKKA_CHECK(group.has_records || group.job == ShareGroup::Job::alter_offsets ||
                     group.job == ShareGroup::Job::copy_offsets,
                 "a group has neither records nor the job that creates it");
    QUOKKA_CHECK(group.members.empty() || group.job == ShareGroup::Job::none ||
                     group.job == ShareGroup::Job::background ||
                     group.job == ShareGroup::Job::copy_offsets,
                 "a group has members during an administrator's job");
    // Compaction can reorder the records, so the rest holds only for a complete log.
    if (is_loading_) continue;
    QUOKKA_CHECK_LE(group.target_epoch, group.epoch);
    for (const auto& [topic_id, topic] : group.state.topics) {
      for (const PartitionIndex index : topic.initialized)
        QUOKKA_CHECK(!topic.is_deleting && !topic.initializing.contains(index), topic.name);
    }
    size_t in_cohorts = 0;
    for (const auto& [names, cohort] : group.cohorts) {
      in_cohorts += cohort.members.size();
      QUOKKA_CHECK(!cohort.members.empty(), "an empty cohort is kept");
      QUOKKA_CHECK(group.needs_targets || !cohort.needs_target, "a rebalance is lost");
      QUOKKA_CHECK(group.topics_revision == 0 || group.topics_revision == cohort.topics_revision,
                   "a cohort would miss a change of its topics");
    }
    QUOKKA_CHECK_EQ(in_cohorts, group.members.size());
    for (const auto& [member_id, member] : group.members) {
      QUOKKA_CHECK(member.subscription.has_value(), member_id);
      const ShareGroup::Cohort& cohort = group.cohorts.at(member.subscription->topics);
      QUOKKA_CHECK(cohort.members.at(member_id) == &member, member_id);
      QUOKKA_CHECK(!member.has_target || member.assignment.partitions == member.target, member_id);
      if (cohort.needs_target) continue;
      // A member must not be sent to a partition that has no share state.
      for (const auto& [topic_id, indexes] : member.target) {
        const auto topic = group.state.topics.find(topic_id);
        QUOKKA_CHECK(topic != group.state.topics.end() &&
                         std::ranges::includes(topic->second.initialized, indexes),
                     member_id);
      }
    }
  }
  QUOKKA_CHECK_EQ(waking, due_.size());
}

}  // namespace quokka
