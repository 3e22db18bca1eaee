#include "broker/queues/groups/share_jobs.h"

#include <algorithm>
#include <limits>

#include "protocol/base/backoff.h"

namespace quokka {
namespace share_jobs {
namespace {

constexpr int64_t kStateEpochOriginSeconds = 1'577'836'800;  // 2020-01-01
constexpr Backoff kRetry{Duration::millis(100), Duration::seconds(10)};

void mark_deleting(ShareTopicState& topic) {
  topic.is_deleting = true;
  topic.initializing.merge(topic.initialized);
  topic.initialized.clear();
}

void add_erase_steps(TopicId id, const ShareTopicState& topic, size_t item, ShareStateJob& job) {
  for (const PartitionIndex index : topic.initializing)
    job.steps.push_back({id, index, std::nullopt, item});
}

// An interrupted initialization is finished before partitions are added, so the start offsets are
// the same in every attempt: share.auto.offset.reset applies to the partitions that a topic had
// when the group began to read it, and later partitions are read from their beginning.
void add_initialize_steps(TopicFacts facts, ShareTopicState& topic, ShareStateJob& job) {
  if (topic.initializing.empty()) {
    for (PartitionIndex index(0); index.value < facts.partitions; ++index.value) {
      if (!topic.initialized.contains(index)) topic.initializing.insert(index);
    }
  }
  const Offset start(topic.initialized.empty() ? -1 : 0);
  for (const PartitionIndex index : topic.initializing)
    job.steps.push_back({facts.id, index, start, 0});
}

void begin(ShareGroup& group, ShareGroup::Job kind, ShareGroupState next, ShareStateJob job,
           ShareGroupEffects& effects) {
  if (next != group.state) effects.records.emplace_back(ShareTopicsRecord{std::move(next)});
  effects.job = std::move(job);
  group.job = kind;
}

// Returns the changes of ShareTopicState::used_until_ms that the subscriptions call for.
std::map<TopicId, int64_t> changed_uses(const ShareGroupState& state,
                                        const SubscribedTopics& subscribed, WallTime now) {
  std::map<TopicId, int64_t> changed;
  for (const auto& [id, topic] : state.topics) {
    const bool is_used = subscribed.contains(topic.name);
    if (is_used != (topic.used_until_ms == ShareTopicState::kInUse))
      changed[id] = is_used ? ShareTopicState::kInUse : now.ms;
  }
  return changed;
}

bool may_copy(const ShareGroup& group, const ShareOffsetsChange& change, const std::string& topic,
              TopicId id) {
  for (const auto& [names, cohort] : group.cohorts) {
    if (names.contains(topic)) return false;
  }
  const auto state = group.state.topics.find(id);
  const auto since = change.mirrored_since_ms.find(topic);
  return state == group.state.topics.end() ||
         state->second.used_until_ms <
             (since == change.mirrored_since_ms.end() ? 0 : since->second);
}

Error unknown(const std::string& what) {
  return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, what + " does not exist."};
}

}  // namespace
}  // namespace share_jobs

// Leaders recognize a reset by the state epoch, so it must not repeat when a group is deleted and
// created again. The shard's counter ensures that while the old records are in the log, and the
// clock does after compaction has removed them.
int32_t ShareStateJobs::next_state_epoch(int32_t above, WallTime now) {
  const int64_t seconds = now.ms / 1000 - share_jobs::kStateEpochOriginSeconds;
  const int64_t next = std::max(int64_t{above} + 1, seconds);
  const auto epoch =
      static_cast<int32_t>(std::min<int64_t>(next, std::numeric_limits<int32_t>::max()));
  on_state_epoch(epoch);
  return epoch;
}

void ShareStateJobs::begin_background(ShareGroup& group, ShareGroupTime now,
                                      ShareGroupEffects& effects) {
  if (!group.may_need_job) return;
  SubscribedTopics subscribed;
  for (const auto& [names, cohort] : group.cohorts)
    subscribed.insert(cohort.topics.begin(), cohort.topics.end());
  const auto uses = share_jobs::changed_uses(group.state, subscribed, now.wall);
  const bool may_begin = group.job == ShareGroup::Job::none && !group.retry_at;
  if (uses.empty() && !may_begin) return;
  ShareGroupState next = group.state;
  for (const auto& [id, until_ms] : uses) next.topics.at(id).used_until_ms = until_ms;
  if (!uses.empty()) effects.records.emplace_back(ShareTopicsRecord{next});
  if (!may_begin) return;
  group.may_need_job = !uses.empty();  // The log may reject the record.
  ShareStateJob job;
  for (const auto& [topic_name, facts] : subscribed) {
    ShareTopicState& topic = next.topics[facts.id];
    topic.name = topic_name;
    topic.used_until_ms = ShareTopicState::kInUse;
    if (!topic.is_deleting) share_jobs::add_initialize_steps(facts, topic, job);
  }
  if (!job.steps.empty())
    job.state_epoch = next.state_epoch = next_state_epoch(state_epoch_, now.wall);
  bool is_any_deleting = false;
  for (const auto& [id, topic] : next.topics) {
    if (topic.is_deleting) share_jobs::add_erase_steps(id, topic, 0, job);
    is_any_deleting = is_any_deleting || topic.is_deleting;
  }
  if (job.steps.empty() && !is_any_deleting) {
    group.failed_jobs = 0;
    return;
  }
  share_jobs::begin(group, ShareGroup::Job::background, std::move(next), std::move(job), effects);
}

ShareStateJobs::Change ShareStateJobs::alter_offsets(ShareGroup& group,
                                                     const ShareOffsetsChange& change,
                                                     ShareGroupTime now) {
  Change made;
  ShareGroupState next = group.state;
  ShareStateJob job;
  const bool is_copy = !change.mirrored_since_ms.empty();
  for (const auto& [partition, start] : change.start_offsets) {
    Status& item = made.items.emplace_back();
    const std::optional<TopicFacts> facts = topics_.find(partition.topic);
    const PartitionIndex index = partition.partition;
    if (!facts || index.value < 0 || index.value >= facts->partitions) {
      item = share_jobs::unknown("The topic or partition");
    } else if (start.value < -1) {
      item = invalid_request("The start offset " + std::to_string(start.value) + " is negative.");
    } else if (is_copy && !share_jobs::may_copy(group, change, partition.topic, facts->id)) {
      item = Error{ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC,
                   "The group has used the topic in this cluster since it became a mirror."};
    } else if (ShareTopicState& topic = next.topics[facts->id]; topic.is_deleting) {
      item = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                   "The group's offsets of this topic are still being deleted. Try again later."};
    } else {
      topic.name = partition.topic;
      if (!is_copy) topic.used_until_ms = now.wall.ms;
      if (!topic.initialized.contains(index)) topic.initializing.insert(index);
      job.steps.push_back({facts->id, index, start, made.items.size() - 1});
      if (start.value > 0) job.steps.back().leader_epoch = topics_.leader_epoch(partition);
    }
  }
  if (job.steps.empty()) return made;
  // The frequent copies of many groups would drive the shard's counter ahead of the clock.
  const int32_t above = is_copy && next.state_epoch > 0 ? next.state_epoch : state_epoch_;
  job.state_epoch = next.state_epoch = next_state_epoch(above, now.wall);
  share_jobs::begin(group, is_copy ? ShareGroup::Job::copy_offsets : ShareGroup::Job::alter_offsets,
                    std::move(next), std::move(job), made.effects);
  return made;
}

ShareStateJobs::Change ShareStateJobs::delete_offsets(
    ShareGroup& group, const std::vector<std::string>& topics) const {
  Change made;
  ShareGroupState next = group.state;
  ShareStateJob job;
  for (const std::string& topic_name : topics) {
    Status& item = made.items.emplace_back();
    const std::optional<TopicFacts> facts = topics_.find(topic_name);
    if (!facts) {
      item = share_jobs::unknown("The topic");
    } else if (const auto found = next.topics.find(facts->id); found == next.topics.end()) {
      item =
          Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "There is no offset information to delete."};
    } else {
      share_jobs::mark_deleting(found->second);
      share_jobs::add_erase_steps(found->first, found->second, made.items.size() - 1, job);
    }
  }
  if (job.steps.empty()) return made;
  share_jobs::begin(group, ShareGroup::Job::delete_offsets, std::move(next), std::move(job),
                    made.effects);
  return made;
}

ShareStateJobs::Change ShareStateJobs::delete_group(ShareGroup& group) {
  Change made;
  made.items.emplace_back();
  ShareGroupState next = group.state;
  ShareStateJob job;
  for (auto& [id, topic] : next.topics) {
    share_jobs::mark_deleting(topic);
    share_jobs::add_erase_steps(id, topic, 0, job);
  }
  share_jobs::begin(group, ShareGroup::Job::delete_group, std::move(next), std::move(job),
                    made.effects);
  return made;
}

ShareGroupEffects ShareStateJobs::on_topics_deleted(const ShareGroup& group,
                                                    const std::set<TopicId>& ids) {
  ShareGroupEffects effects;
  ShareGroupState next = group.state;
  for (auto& [id, topic] : next.topics) {
    if (topic.is_deleting || !ids.contains(id)) continue;
    share_jobs::mark_deleting(topic);
    effects.notes.push_back("Deleting the share state of the deleted topic " + topic.name);
  }
  if (!effects.notes.empty()) effects.records.emplace_back(ShareTopicsRecord{std::move(next)});
  return effects;
}

ShareGroupEffects ShareStateJobs::on_done(ShareGroup& group, const ShareStateJob& job,
                                          const std::vector<Status>& results, MonoTime now) {
  const ShareGroup::Job kind = std::exchange(group.job, ShareGroup::Job::none);
  group.may_need_job = true;
  std::set<TopicId> failed;
  for (size_t i = 0; i < job.steps.size(); ++i) {
    if (!results[i]) failed.insert(job.steps[i].topic);
  }
  ShareGroupEffects effects;
  if (failed.empty()) {
    group.failed_jobs = 0;
    group.retry_at.reset();
  } else {
    Backoff retry = share_jobs::kRetry;
    retry.failures = group.failed_jobs++;
    group.retry_at = now + retry.next_delay();
  }
  if (failed.empty() && kind == ShareGroup::Job::delete_group) {
    effects.records.emplace_back(ShareTopicsRecord{});
    effects.records.emplace_back(ShareTargetEpochRecord{});
    effects.records.emplace_back(ShareEpochRecord{});
    return effects;
  }
  ShareGroupState next = group.state;
  std::erase_if(next.topics, [](const auto& each) {
    return each.second.is_deleting && each.second.initializing.empty();
  });
  for (size_t i = 0; i < job.steps.size(); ++i) {
    const ShareStateJob::Step& step = job.steps[i];
    // Otherwise a topic is confirmed as a whole, which add_initialize_steps relies on.
    const bool is_confirmed =
        kind == ShareGroup::Job::alter_offsets || kind == ShareGroup::Job::copy_offsets
            ? results[i].ok()
            : !failed.contains(step.topic);
    const auto topic = next.topics.find(step.topic);
    if (!is_confirmed || topic == next.topics.end()) continue;
    if (!step.start) {
      next.topics.erase(topic);
    } else if (!topic->second.is_deleting) {
      topic->second.initializing.erase(step.partition);
      topic->second.initialized.insert(step.partition);
    }
  }
  if (next != group.state) effects.records.emplace_back(ShareTopicsRecord{std::move(next)});
  return effects;
}

}  // namespace quokka
