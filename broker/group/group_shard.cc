#include "broker/group/group_shard.h"

#include <memory>
#include <utility>

#include "broker/group/group_records.h"
#include "broker/queues/groups/share_records.h"
#include "broker/journal/coordinator_shards.h"
#include "coord/causes/problem.h"
#include "protocol/base/log.h"

namespace quokka {

namespace {

// A topic is deleted if its znode is gone or has another id. A failed read proves nothing, and neither does a read during a hold.
auto deleted_topic_finder(ReadTopicZnodes read_topics, const DeletionHold& hold) {
  return [read = std::move(read_topics), &hold](std::map<TopicId, std::string> topics, Function<void(std::set<TopicId>)> done) {
    std::set<std::string> names;
    for (const auto& [id, topic] : topics) names.insert(topic);
    read(std::move(names), [asked = std::move(topics), then = std::move(done), &hold](TopicZnodes znodes) mutable {
      if (hold.is_active()) return then({});
      std::set<TopicId> deleted;
      for (const auto& [id, topic] : asked) {
        const auto found = znodes.find(topic);
        if (found == znodes.end()) continue;
        const TopicZnode& znode = found->second;
        if (!znode.exists || (!znode.id.is_zero() && znode.id != id)) deleted.insert(id);
      }
      then(std::move(deleted));
    });
  };
}

std::string not_a_consumer_group(const std::string& group) { return "Group " + group + " is not a consumer group."; }

}  // namespace

GroupShard::GroupShard(GroupSettings settings, Journal::Settings journal, Journal::Ports ports, const Metadata& metadata, ShareGroupPorts share_ports)
    : loop_(ports.loop),
      partition_(journal.partition),
      topics_(metadata.view),
      hold_(metadata.hold),
      has_static_members_(settings.has_static_members),
      core_(settings, topics_),
      deleted_topics_(loop_, metadata.view, metadata.read_topics, hold_, core_.offsets(), [this](GroupEffects effects) { perform(std::move(effects)); }),
      journal_(std::move(journal), ports, *this),
      shares_(std::move(settings.share), {loop_, journal_, topics_, std::move(share_ports), deleted_topic_finder(metadata.read_topics, hold_),
                                          [this](const std::string& group) { return core_.find(group) != nullptr; }}) {}

ErrorCode GroupShard::readiness() const { return coordinator_readiness(journal_); }

// --- Requests

void GroupShard::join(const JoinGroup& join, Function<void(JoinAnswer)> done) {
  if (join.instance_id && !has_static_members_) return done(refused_join("", ErrorCode::UNSUPPORTED_VERSION));
  if (shares_.has(join.group)) return done(refused_join("", ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
  const GroupRequestId request = next_request_++;
  joining_.emplace(request, std::move(done));
  perform(core_.on_join(request, join, now()));
}

void GroupShard::sync(const SyncGroup& sync, Function<void(SyncAnswer)> done) {
  const GroupRequestId request = next_request_++;
  syncing_.emplace(request, std::move(done));
  perform(core_.on_sync(request, sync, now()));
}

ErrorCode GroupShard::heartbeat(const std::string& group, const MemberIdentity& member, int32_t generation) {
  const ErrorCode error = core_.on_heartbeat(group, member, generation, now());
  arm_timer();
  return error;
}

GroupShard::Left GroupShard::leave(const std::string& group, const std::vector<MemberIdentity>& members) {
  GroupCore::Left left = core_.on_leave(group, members, now());
  perform(std::move(left.effects));
  return {left.error, std::move(left.members)};
}

void GroupShard::consumer_heartbeat(const ConsumerHeartbeat& beat, Function<void(ConsumerHeartbeatAnswer)> done) {
  if (shares_.has(beat.group)) {
    ConsumerHeartbeatAnswer refusal;
    refusal.error = ErrorCode::GROUP_ID_NOT_FOUND;
    refusal.message = not_a_consumer_group(beat.group);
    refusal.member_id = beat.member_id;
    return done(std::move(refusal));
  }
  GroupCore::Beat made = core_.on_consumer_heartbeat(beat, now());
  const bool is_written = !made.effects.writes.empty();
  auto settle = [answer = std::move(made.answer), done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE || answer.error != ErrorCode::NONE) return done(std::move(answer));
    ConsumerHeartbeatAnswer refused;
    refused.error = consumer_group_write_error(error);
    refused.message = "Failed to write the group change to the log: " + std::string(name(error));
    refused.member_id = std::move(answer.member_id);
    done(std::move(refused));
  };
  if (is_written) return perform(std::move(made.effects), std::move(settle));
  perform(std::move(made.effects));
  journal_.when_committed(std::move(settle));
}

void GroupShard::describe_consumer_group(const std::string& group, Function<void(Described)> done) {
  if (shares_.has(group)) return done(Error{ErrorCode::GROUP_ID_NOT_FOUND, not_a_consumer_group(group)});
  journal_.when_committed([described = core_.describe_consumer_group(group), done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) return done(std::move(described));
    done(Error{consumer_group_write_error(error), "the state of the group is not committed yet"});
  });
}

void GroupShard::commit(const OffsetCommit& commit, Function<void(std::vector<ErrorCode>)> done) {
  if (shares_.has(commit.group)) return done(std::vector<ErrorCode>(commit.partitions.size(), ErrorCode::GROUP_ID_NOT_FOUND));
  GroupCore::Committed committed = core_.on_offset_commit(commit, now());
  if (committed.effects.writes.empty()) {
    perform(std::move(committed.effects));
    return done(std::move(committed.partitions));
  }
  perform(std::move(committed.effects), [partitions = std::move(committed.partitions), done = std::move(done)](ErrorCode error) mutable {
    for (ErrorCode& each : partitions) {
      if (each == ErrorCode::NONE) each = offset_commit_error(error);
    }
    done(std::move(partitions));
  });
}

void GroupShard::fetch_offsets(const OffsetsWanted& wanted, Function<void(Fetched)> done) {
  // A consumer that started from outdated offsets would process records again, also those of committed transactions. librdkafka would not
  // retry after NOT_COORDINATOR.
  if (journal_.may_be_outdated()) return done(Error{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, "another broker may have become the coordinator"});
  if (const ErrorCode error = core_.check_fetch(wanted.group, wanted.member); error != ErrorCode::NONE) return done(Error{error, wanted.group});
  auto fetched = core_.fetch_offsets(wanted.group, wanted.partitions, wanted.require_stable);
  std::set<std::string> suspect = deleted_topics_.suspect_topics(fetched);
  if (suspect.empty()) return answer_fetch(std::move(fetched), std::move(done));
  deleted_topics_.resolve(std::move(suspect), [this, wanted, done = std::move(done)](bool is_known, const TopicZnodes& znodes) mutable {
    if (!is_known) return done(Error{ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, "the offsets may belong to a deleted topic"});
    auto current = core_.fetch_offsets(wanted.group, wanted.partitions, wanted.require_stable);
    deleted_topics_.hide_replaced(current, znodes);
    if (!wanted.partitions) std::erase_if(current, [](const FetchedOffset& each) { return !each.committed_at && each.error == ErrorCode::NONE; });
    answer_fetch(std::move(current), std::move(done));
  });
}

// `fetched` is taken before the wait, since later something may be there that is not committed when this is.
void GroupShard::answer_fetch(std::vector<FetchedOffset> fetched, Function<void(Fetched)> done) {
  // No consumer could start while a replica is down. So the offsets in the log are served, as in Kafka. Each was sent by the group, and if a
  // failover loses it, the group only reads some records again.
  if (journal_.is_stalled()) return done(std::move(fetched));
  journal_.when_committed([fetched = std::move(fetched), done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) return done(std::move(fetched));
    // Nobody knows yet what is committed: the client asks again.
    const bool is_led_elsewhere = error != ErrorCode::REQUEST_TIMED_OUT;
    done(Error{is_led_elsewhere ? ErrorCode::NOT_COORDINATOR : ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, "offsets are not committed yet"});
  });
}

void GroupShard::delete_group(const std::string& group, Function<void(ErrorCode)> done) {
  if (shares_.has(group)) {
    return shares_.delete_group(group, [done = std::move(done)](Result<std::vector<Status>> erased) mutable {
      if (!erased) return done(erased.code());
      // A share coordinator has failed. The client retries after this error.
      done(erased->front() ? ErrorCode::NONE : ErrorCode::COORDINATOR_NOT_AVAILABLE);
    });
  }
  GroupCore::Removed removed = core_.on_delete_group(group, now());
  if (removed.error != ErrorCode::NONE) return done(removed.error);
  perform(std::move(removed.effects), [done = std::move(done)](ErrorCode error) mutable { done(offset_commit_error(error)); });
}

void GroupShard::delete_offsets(const std::string& group, const std::vector<TopicPartition>& partitions, Function<void(Deleted)> done) {
  GroupCore::Removed removed = core_.on_offset_delete(group, partitions, now());
  if (removed.error != ErrorCode::NONE) return done(Error{removed.error, group});
  perform(std::move(removed.effects), [group, errors = std::move(removed.partitions), done = std::move(done)](ErrorCode error) mutable {
    if (error == ErrorCode::NONE) done(std::move(errors));
    else done(Error{offset_commit_error(error), group});
  });
}

std::vector<GroupOverview> GroupShard::list() const {
  std::vector<GroupOverview> all = core_.list();
  for (const auto& [id, group] : shares_.groups()) {
    const GroupState state = group.members.empty() ? GroupState::EMPTY : GroupState::STABLE;
    if (shares_.has(id)) all.push_back({id, "share", state, group.members.size(), 0, group.rebalances, false, true});
  }
  return all;
}

GroupDescription GroupShard::describe(const std::string& group) const {
  GroupDescription description = core_.describe(group);
  if (shares_.has(group)) description.is_other_type = true;
  return description;
}

void GroupShard::on_partitions_deleted(const std::vector<TopicPartition>& partitions) {
  if (journal_.phase() != Journal::Phase::idle) deleted_topics_.on_partitions_deleted(partitions);
  shares_.check_topics();
}

void GroupShard::on_topics_replaced() {
  deleted_topics_.check_all();
  shares_.check_topics();
}

void GroupShard::on_retention() {
  if (journal_.phase() == Journal::Phase::active && !hold_.is_active()) perform(core_.on_retention(now()));
  deleted_topics_.check_all();
  shares_.check_topics();
}

GroupShard::HeldDeletions GroupShard::held_deletions() const {
  HeldDeletions held;
  if (journal_.phase() != Journal::Phase::active || topics_.revision() == 0) return held;
  for (const auto& [id, removable] : deleted_topics_.removable()) {
    std::vector<std::string> losses;
    if (removable.expired > 0) losses.push_back(std::to_string(removable.expired) + " expired offsets");
    if (!removable.topics.empty())
      losses.push_back("the offsets of topics that are missing or have another id: " + list_text({removable.topics.begin(), removable.topics.end()}));
    held[id] = list_text(losses);
  }
  const std::map<TopicId, std::string> missing = shares_.missing_topics();
  for (const auto& [id, group] : shares_.groups()) {
    std::vector<std::string> topics;
    for (const auto& [topic_id, topic] : group.state.topics) {
      if (missing.contains(topic_id)) topics.push_back(topic.name);
    }
    if (!topics.empty()) held.emplace(id, "the share state of topics that are missing or have another id: " + list_text(topics));
  }
  return held;
}

// --- What the core decided

void GroupShard::answer(std::vector<std::pair<GroupRequestId, JoinAnswer>> joins, std::vector<std::pair<GroupRequestId, SyncAnswer>> syncs) {
  for (auto& [request, made] : joins) {
    if (auto node = joining_.extract(request); !node.empty()) node.mapped()(std::move(made));
  }
  for (auto& [request, made] : syncs) {
    if (auto node = syncing_.extract(request); !node.empty()) node.mapped()(std::move(made));
  }
}

// As perform(), but joins and syncs are answered when what they tell is committed.
void GroupShard::perform_and_wait(GroupEffects effects) {
  auto settle = [this, joins = std::exchange(effects.joins, {}), syncs = std::exchange(effects.syncs, {})](ErrorCode error) mutable {
    const auto refuse = [&](ErrorCode& told) {
      if (error != ErrorCode::NONE && told == ErrorCode::NONE) told = group_write_error(error);
    };
    for (auto& [request, made] : joins) refuse(made.error);
    for (auto& [request, made] : syncs) refuse(made.error);
    answer(std::move(joins), std::move(syncs));
  };
  if (!effects.writes.empty()) return perform(std::move(effects), std::move(settle));
  perform(std::move(effects));
  journal_.when_committed(std::move(settle));
}

void GroupShard::perform(GroupEffects effects, Journal::Done written) {
  if (std::exchange(effects.answers_what_is_written, false)) return perform_and_wait(std::move(effects));
  for (const std::string& note : effects.notes) log_info("{}", note);
  for (const GroupMemberKey& member : effects.removed) {
    // The record of an empty group is among the writes below.
    const Group* group = core_.find(member.group);
    if (group != nullptr && !group->is(GroupState::EMPTY))
      append_session_records(session_ledger_.on_removed(member));
  }
  struct Outcome {
    size_t left;
    Journal::Done written;
  };
  auto outcome = std::make_shared<Outcome>(Outcome{effects.writes.size(), std::move(written)});
  for (const GroupWrite& write : effects.writes) {
    append(write, [this, number = write.number, outcome](ErrorCode error) {
      if (number != 0) perform(core_.on_written(number, error, now()));
      --outcome->left;
      if (outcome->written && (error != ErrorCode::NONE || outcome->left == 0)) std::exchange(outcome->written, {})(error);
    });
  }
  if (effects.writes.empty() && outcome->written) outcome->written(ErrorCode::NONE);
  answer(std::move(effects.joins), std::move(effects.syncs));
  arm_timer();
}

void GroupShard::append(const GroupWrite& write, Journal::Done done) {
  std::vector<JournalEntry> entries;
  entries.reserve(write.records.size());
  const WallTime time = loop_.wall_now();
  for (const StoredGroupRecord& record : write.records) {
    entries.push_back(encode_group_record(record, has_static_members_));
    if (write.records.size() <= RecentRewinds::kAnnotatedRecordsMax) rewinds_.annotate(entries.back(), record, core_.find(record.group), time);
  }
  Journal::Terms terms;
  if (write.is_offset_commit) terms.base_sequence = 0;
  if (write.transaction) {
    terms.transaction = write.transaction->producer;
    terms.producer_epoch = write.transaction->epoch;
    terms.guard = {write.transaction->guard, write.transaction->sender};
    terms.guard.sender.has_harmless_offsets = !write.may_undo && !rewinds_.contains(write.records.front().group, time);
  }
  journal_.append(entries, terms, std::move(done));
}

void GroupShard::arm_timer() {
  const std::optional<MonoTime> wanted = core_.wake_at();
  if (!wanted || (timer_at_ && *timer_at_ <= *wanted)) return;
  timer_.restart();
  timer_at_ = wanted;
  timer_.call_at(*wanted, [this] {
    timer_at_.reset();
    perform(core_.on_time(now()));
  });
}

// --- Sessions

MemberSessions GroupShard::sessions() const {
  MemberSessions all = core_.sessions();
  for (const auto& [id, group] : shares_.groups()) {
    for (const auto& [member_id, member] : group.members)
      all[{id, member_id}] = member.session_ends;
  }
  return all;
}

// No response waits for these records. The next check makes up for a failed one, and a member whose
// removal was lost counts as silent after the next load.
void GroupShard::append_session_records(std::vector<JournalEntry> entries) {
  constexpr size_t kBatchRecordsMax = 100;
  std::vector<JournalEntry> batch;
  for (JournalEntry& entry : entries) {
    batch.push_back(std::move(entry));
    if (batch.size() == kBatchRecordsMax || &entry == &entries.back())
      journal_.append(std::exchange(batch, {}), {}, [](ErrorCode) {});
  }
}

void GroupShard::schedule_session_check() {
  if (!session_ledger_.needs_check()) return;
  session_check_.call_at(loop_.now() + SessionLedger::kCheckInterval, [this] {
    append_session_records(session_ledger_.on_check(sessions(), loop_.now()));
    schedule_session_check();
  });
}

// --- JournalState

void GroupShard::apply(const JournalRecord& record) {
  if (has_share_group_key(record.key)) {
    if (const Status applied = shares_.apply(record); !applied)
      log_error("Ignoring a record of {}: the record at offset {} cannot be loaded: {}", partition_, record.batch_offset, applied.error().message);
    return;
  }
  Result<std::optional<StoredGroupRecord>> decoded = decode_group_record(record.key, record.value, record.headers);
  if (!decoded) {
    log_error("Ignoring a record of {}: the record at offset {} cannot be loaded: {}", partition_, record.batch_offset, decoded.error().message);
  } else if (*decoded && !session_ledger_.apply(**decoded, record.headers)) {
    rewinds_.apply(record, **decoded, core_.find((*decoded)->group), loop_.now(), loop_.wall_now());
    core_.apply(**decoded, record.batch_offset, record.transaction, now());
  }
}

void GroupShard::apply_marker(ProducerId producer, bool committed) { core_.apply_marker(producer, committed); }

void GroupShard::on_loaded() {
  perform(core_.on_loaded(now()));
  deleted_topics_.on_loaded();
  shares_.on_loaded();
  for (const auto& [member, end] : session_ledger_.on_loaded(sessions(), loop_.now())) {
    core_.end_session_at(member, end);
    shares_.end_session_at(member, end);
  }
  arm_timer();
  schedule_session_check();
}

void GroupShard::on_unloaded() {
  session_check_.restart();
  session_ledger_ = {};
  rewinds_ = {};
  deleted_topics_.on_unloaded();
  shares_.on_unloaded();
  perform(core_.on_unloaded());
}

}  // namespace quokka
