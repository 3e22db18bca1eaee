#include "broker/group/consumer_core.h"

#include <algorithm>

#include "broker/group/consumer_rebalances.h"
#include "broker/group/group_conversion.h"
#include "protocol/base/guard.h"
#include "protocol/base/text_parts.h"

namespace quokka {

namespace {

Error refused(ErrorCode code, std::string why) { return Error{code, std::move(why)}; }

// nullopt if the request is valid.
std::optional<Error> error_in(const ConsumerHeartbeat& beat, const ConsumerGroupSettings& settings) {
  const auto invalid = [](std::string why) { return std::optional(refused(ErrorCode::INVALID_REQUEST, std::move(why))); };
  if (beat.group.empty()) return invalid("GroupId can't be empty.");
  if (beat.instance_id && beat.instance_id->empty()) return invalid("InstanceId can't be empty.");
  if (beat.rack_id && beat.rack_id->empty()) return invalid("RackId can't be empty.");
  if (beat.member_epoch < kStaticLeaveEpoch) return invalid("MemberEpoch is invalid.");
  if (beat.member_epoch != kJoinEpoch && beat.member_id.empty()) return invalid("MemberId can't be empty.");
  if (beat.member_epoch == kStaticLeaveEpoch && !beat.instance_id) return invalid("InstanceId can't be null.");
  if (beat.member_epoch == kJoinEpoch) {
    if (beat.rebalance_timeout_ms == -1) return invalid("RebalanceTimeoutMs must be provided in first request.");
    if (!beat.owned || !beat.owned->empty()) return invalid("TopicPartitions must be empty when (re-)joining.");
    // The list is empty if a pattern matches no topic yet.
    if (!beat.topics && !beat.topic_regex) return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  }
  if (beat.assignor && std::find(settings.assignors.begin(), settings.assignors.end(), *beat.assignor) == settings.assignors.end()) {
    const std::string names = joined(settings.assignors, ", ");
    return refused(ErrorCode::UNSUPPORTED_ASSIGNOR, "ServerAssignor " + *beat.assignor + " is not supported. Supported assignors: " + names + ".");
  }
  return std::nullopt;
}

std::string why_withheld(const ConsumerHeartbeat& beat) {
  if (beat.may_begin_group) return beat.why_no_kafka4;
  const std::string rule =
      "No group can begin to use the consumer protocol while a registered broker does not support "
      "it. ";
  if (!beat.why_no_kafka4.empty()) return rule + beat.why_no_kafka4;
  return rule + "Check group.coordinator.rebalance.protocols on every broker.";
}

bool is_subset(const std::optional<AssignedPartitions>& some, const AssignedPartitions& all) {
  if (!some) return false;
  return std::all_of(some->begin(), some->end(), [&](const auto& each) {
    const auto found = all.find(each.first);
    return found != all.end() && std::includes(found->second.begin(), found->second.end(), each.second.begin(), each.second.end());
  });
}

std::optional<Error> check_epoch(const ConsumerHeartbeat& beat, const ConsumerAssignment& known) {
  if (beat.member_epoch == known.epoch) return std::nullopt;
  // The answer with the new epoch may have been lost.
  const bool missed_an_answer = beat.member_epoch < known.epoch && beat.member_epoch == known.previous_epoch &&
                                (is_subset(beat.owned, known.assigned) || !guard_on("KIP-848 b"));
  if (missed_an_answer) return std::nullopt;
  return refused(ErrorCode::FENCED_MEMBER_EPOCH, "The consumer group member has member epoch " + std::to_string(beat.member_epoch) +
                                                     ", but the group coordinator knows " + std::to_string(known.epoch) +
                                                     "; it must abandon all its partitions and rejoin.");
}

// Applies the fields that the heartbeat has. The others stay as they were, unless the member joins: it then sends its whole subscription, and
// must not inherit parts of the one that it had before a restart.
ConsumerSubscription updated(ConsumerSubscription subscription, const ConsumerHeartbeat& beat) {
  if (beat.member_epoch == kJoinEpoch) {
    subscription.topics.clear();
    subscription.topic_regex = subscription.assignor = subscription.rack_id = std::nullopt;
  }
  if (beat.instance_id) subscription.instance_id = beat.instance_id;
  if (beat.rack_id) subscription.rack_id = beat.rack_id;
  if (beat.rebalance_timeout_ms != -1) subscription.rebalance_timeout_ms = beat.rebalance_timeout_ms;
  if (beat.assignor) subscription.assignor = beat.assignor;
  if (beat.topics) subscription.topics = *beat.topics;
  if (beat.topic_regex) subscription.topic_regex = beat.topic_regex->empty() ? std::nullopt : beat.topic_regex;
  subscription.client_id = beat.client_id;
  subscription.client_host = beat.client_host;
  subscription.classic.reset();
  return subscription;
}

std::vector<StoredGroupRecord> stored(const std::string& group, std::vector<ConsumerRecord> records) {
  std::vector<StoredGroupRecord> all;
  for (ConsumerRecord& each : records) all.push_back({group, std::nullopt, std::nullopt, std::nullopt, std::move(each)});
  return all;
}

ConsumerCore::Beat refusal(const ConsumerHeartbeat& beat, Error why) {
  ConsumerCore::Beat made;
  made.answer.error = why.code;
  made.answer.message = std::move(why.message);
  made.answer.member_id = beat.member_id;
  made.answer.member_epoch = beat.member_epoch;
  return made;
}

}  // namespace

Result<ConsumerCore::Sender> ConsumerCore::sender_of(const ConsumerGroup& group, const ConsumerHeartbeat& beat) const {
  Sender sender;
  sender.id = beat.member_id.empty() ? beat.unique : beat.member_id;
  const bool joins = beat.member_epoch == kJoinEpoch;
  const std::string* same_instance = beat.instance_id ? group.static_member(*beat.instance_id) : nullptr;
  sender.member = group.member(sender.id);
  if (joins && sender.member == nullptr && same_instance == nullptr && group.members().size() >= settings_.consumer.members_max)
    return refused(ErrorCode::GROUP_MAX_SIZE_REACHED,
                   "The consumer group has reached its maximum capacity of " + std::to_string(settings_.consumer.members_max) + " members.");
  if (beat.instance_id && same_instance != nullptr && *same_instance != sender.id) {
    if (guard_on("KIP-848 p") && !joins)
      return refused(ErrorCode::FENCED_INSTANCE_ID,
                     "Static member " + sender.id + " was fenced: instance id " + *beat.instance_id + " is owned by member " + *same_instance + ".");
    // The previous member has to leave first, or its session has to expire. A static member of the
    // classic protocol sends no LeaveGroup when it closes, so the new member replaces it at once.
    sender.member = group.member(*same_instance);
    if (guard_on("KIP-848 o") && !sender.member->is_classic() &&
        sender.member->assignment.epoch != kStaticLeaveEpoch)
      return refused(ErrorCode::UNRELEASED_INSTANCE_ID,
                     "Static member " + sender.id + " cannot join: instance id " + *beat.instance_id + " is owned by member " + *same_instance + ".");
    sender.replaced = *same_instance;
    return sender;
  }
  if (joins) return sender;
  if (sender.member == nullptr || (beat.instance_id && same_instance == nullptr))
    return refused(ErrorCode::UNKNOWN_MEMBER_ID, "Member " + sender.id + " is not a member of group " + beat.group + ".");
  return sender;
}

ConsumerCore::Beat ConsumerCore::on_heartbeat(const ConsumerHeartbeat& beat, GroupTime now) {
  if (const std::optional<Error> wrong = error_in(beat, settings_.consumer)) return refusal(beat, *wrong);
  if (beat.member_epoch < kJoinEpoch) return leave(beat, now);
  const bool joins = beat.member_epoch == kJoinEpoch;
  Group* group = groups_.find(beat.group);
  if (group == nullptr && !joins) return refusal(beat, refused(ErrorCode::GROUP_ID_NOT_FOUND, "Group " + beat.group + " not found."));
  if (topics_.revision() == 0)
    return refusal(beat, refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, "The coordinator does not know the topics of the cluster yet."));
  if (group != nullptr && group->is(GroupState::DEAD))
    return refusal(beat, refused(ErrorCode::COORDINATOR_NOT_AVAILABLE, "Group " + beat.group + " is being deleted."));
  const bool is_empty = group == nullptr || group->is(GroupState::EMPTY);
  const bool upgrades = joins && !is_empty && !group->consumer && may_upgrade(*group);
  const bool lacks_kafka4 = settings_.consumer.upgrade_needs_kafka4 && !beat.why_no_kafka4.empty();
  if (upgrades && (lacks_kafka4 || !beat.may_begin_group))
    return refusal(beat, refused(ErrorCode::GROUP_ID_NOT_FOUND, "Group " + beat.group + " is a classic group with members. " + why_withheld(beat)));
  if (group != nullptr && !group->consumer && !upgrades && !(joins && is_empty))
    return refusal(beat, refused(ErrorCode::GROUP_ID_NOT_FOUND, "Group " + beat.group + " is not a consumer group."));
  if (guard_on("KIP-848 s") && joins && is_empty && !beat.may_begin_group)
    return refusal(beat, refused(ErrorCode::UNSUPPORTED_VERSION, why_withheld(beat)));

  static const ConsumerGroup none;
  ConsumerChange change(group != nullptr && group->consumer ? *group->consumer : none, topics_, settings_.consumer);
  if (upgrades) {
    const auto members = to_consumer_members(*group, topics_);
    if (!members) return refusal(beat, members.error());
    change.begin_with(group->generation, *members);
  }
  const Result<Sender> sender = sender_of(change.group(), beat);
  if (!sender) return refusal(beat, sender.error());
  // A member that joins has abandoned its partitions, so its epoch does not matter.
  if (!joins) {
    if (const std::optional<Error> wrong = check_epoch(beat, sender->member->assignment); wrong && guard_on("KIP-848 a"))
      return refusal(beat, *wrong);
  }
  Result<PatternMatchPtr> match = match_of(change.group(), *sender, beat);
  if (!match) return refusal(beat, match.error());
  Beat made = admit(group != nullptr ? *group : groups_.find_or_create(beat.group, now), change, *sender, beat, *std::move(match), now);
  if (upgrades && made.answer.error == ErrorCode::NONE) send_back_waiting(*group, change.group(), now, made.effects);
  return made;
}

Result<PatternMatchPtr> ConsumerCore::match_of(const ConsumerGroup& group, const Sender& sender, const ConsumerHeartbeat& beat) const {
  const bool keeps_regex = !beat.topic_regex && beat.member_epoch != kJoinEpoch;
  const std::optional<std::string>& regex = keeps_regex ? sender.member->subscription.topic_regex : beat.topic_regex;
  if (!regex || regex->empty()) return PatternMatchPtr();
  // Expressions that the group already has stay in use while the features of Kafka 4 are not offered.
  const bool is_new = !group.regex_subscribers().contains(*regex);
  if (is_new && !beat.why_no_kafka4.empty()) return refused(ErrorCode::INVALID_REQUEST, beat.why_no_kafka4);
  if (is_new && group.regex_subscribers().size() >= settings_.consumer.regexes_max)
    return refused(ErrorCode::INVALID_REGULAR_EXPRESSION, "Group " + beat.group + " has reached its limit of " +
                                                              std::to_string(settings_.consumer.regexes_max) + " different regular expressions.");
  Result<PatternMatchPtr> match = beat.match(*regex);
  if (const Status valid = match ? (*match)->validity() : Status(); !valid) return valid.error();
  if (!match) return is_new ? match.error() : refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, match.error().message);
  // The member must not be told its target before it is known which topics it may describe.
  if ((*match)->topics() == nullptr)
    return refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, "The coordinator is still matching the regular expression.");
  return match;
}

// Most heartbeats only compare one pointer. If that has changed, the matches of all members are read together, so that a new topic causes one epoch.
void ConsumerCore::refresh_patterns(Group& group, ConsumerChange& change, const std::string& sender) {
  const ConsumerGroup& before = change.group();
  if (before.regex_subscribers().empty() && before.patterns().empty()) return;
  const auto own = group.timers.find(sender);
  const bool has_changed = own != group.timers.end() && own->second.match != nullptr && own->second.match->topics() != own->second.matched;
  if (!has_changed && !change.is_new_epoch() && before.epoch() <= before.target_epoch() && group.topics_revision == topics_.revision()) return;
  MatchedTopics matched;
  std::set<std::pair<TopicNamesPtr, TopicNamesPtr>> compared;
  for (auto& [id, session] : group.timers) {
    const ConsumerMember* member = before.member(id);
    if (member == nullptr || session.match == nullptr || member->subscription.topic_regex != session.match->expression()) continue;
    const TopicNamesPtr names = matched[id] = session.match->topics();
    const TopicNamesPtr earlier = std::exchange(session.matched, names);
    // A member that sees more gets its share, even if the group had these topics already.
    if (earlier != nullptr && earlier != names && compared.emplace(earlier, names).second && !std::ranges::includes(*earlier, *names))
      change.require_new_epoch();
  }
  change.refresh_patterns(std::move(matched));
  if (change.is_new_epoch()) group.topics_revision = 0;  // If the log rejects the change, the next heartbeat makes it again.
}

Status ConsumerCore::update_member(Group& group, ConsumerChange& change, const std::string& member_id, ConsumerSubscription subscription,
                                   const std::optional<AssignedPartitions>& owned) {
  change.subscribe(member_id, std::move(subscription));
  const uint64_t revision = topics_.revision();
  refresh_patterns(group, change, member_id);
  // If the log rejects the change, the next heartbeat makes it again.
  if ((change.is_new_epoch() || group.topics_revision != revision) && change.refresh_topics() && !change.is_new_epoch()) group.topics_revision = revision;
  change.begin_epoch();
  change.compute_target();
  return change.advance(member_id, owned);
}

void ConsumerCore::begin_session(Group& group, const std::string& member_id, const ConsumerMember& member, GroupTime now) {
  const auto& classic = member.subscription.classic;
  Group::Timers& timers = group.timers[member_id];
  timers.session_ends = now.mono + Duration::millis(classic ? classic->session_timeout_ms : settings_.consumer.timing_of(group.id).session_timeout_ms);
  groups_.wake_by(group, *timers.session_ends);
}

ConsumerCore::Beat ConsumerCore::admit(Group& group, ConsumerChange& change, const Sender& sender, const ConsumerHeartbeat& beat,
                                       PatternMatchPtr match, GroupTime now) {
  const ConsumerAssignment was = sender.member != nullptr ? sender.member->assignment : ConsumerAssignment();
  if (sender.replaced) change.replace(*sender.replaced, sender.id);
  const ConsumerMember* member = change.group().member(sender.id);
  ConsumerSubscription said = updated(member != nullptr ? member->subscription : ConsumerSubscription(), beat);
  if (match != nullptr && !group.timers.contains(sender.id)) begin_session(group, sender.id, ConsumerMember(), now);
  if (const auto session = group.timers.find(sender.id); session != group.timers.end()) session->second.match = std::move(match);
  if (const Status done = update_member(group, change, sender.id, std::move(said), beat.owned); !done) return refusal(beat, done.error());

  const ConsumerAssignment& now_is = change.group().member(sender.id)->assignment;
  Beat made;
  made.answer.member_id = sender.id;
  made.answer.member_epoch = now_is.epoch;
  made.answer.heartbeat_interval_ms = settings_.consumer.timing_of(group.id).heartbeat_interval_ms;
  const bool tells_all = beat.member_epoch == kJoinEpoch || (beat.rebalance_timeout_ms != -1 && (beat.topics || beat.topic_regex) && beat.owned);
  if (tells_all || now_is.assigned != was.assigned) made.answer.assignment = now_is.assigned;

  begin_session(group, sender.id, *change.group().member(sender.id), now);
  Group::Timers& timers = group.timers[sender.id];
  if (now_is.state != ReconciliationState::UNREVOKED_PARTITIONS) {
    timers.rebalance_ends.reset();
  } else if (guard_on("KIP-848 k") && (now_is != was || !timers.rebalance_ends)) {
    timers.rebalance_ends = now.mono + Duration::millis(change.group().member(sender.id)->subscription.rebalance_timeout_ms);
    groups_.wake_by(group, *timers.rebalance_ends);
  }
  if (beat.member_epoch == kJoinEpoch)
    made.effects.notes.push_back("Member " + sender.id + " joins group " + group.id + " with the consumer protocol, group epoch " +
                                 std::to_string(change.group().epoch()));
  note_member_change(group, change, sender.id, now.wall);
  write(group, change, made.effects);
  return made;
}

void ConsumerCore::write(Group& group, ConsumerChange& change, GroupEffects& effects) {
  if (change.is_new_epoch()) ++group.rebalance_count;
  std::vector<StoredGroupRecord> records = stored(group.id, change.take_records());
  if (records.empty()) return;
  // It was a classic group until now.
  if (!group.consumer && group.generation > 0) records.insert(records.begin(), {group.id, std::nullopt, std::nullopt, std::nullopt, std::nullopt});
  effects.writes.push_back({0, std::move(records)});
}

ConsumerCore::Beat ConsumerCore::leave(const ConsumerHeartbeat& beat, GroupTime now) {
  Group* group = groups_.find(beat.group);
  if (group == nullptr || !group->consumer)
    return refusal(beat, refused(ErrorCode::GROUP_ID_NOT_FOUND, "Group " + beat.group + " is not a consumer group."));
  const Result<Sender> sender = sender_of(*group->consumer, beat);
  if (!sender) return refusal(beat, sender.error());
  Beat made;
  made.answer.member_id = sender->id;
  made.answer.member_epoch = beat.member_epoch;
  if (beat.member_epoch == kStaticLeaveEpoch) {
    made.effects.notes.push_back("Static member " + sender->id + " temporarily left group " + group->id);
    ConsumerChange change(*group->consumer, topics_, settings_.consumer);
    change.leave_for_a_while(sender->id);
    write(*group, change, made.effects);
  } else {
    remove_members(*group, {{sender->id, "it left"}}, now, made.effects);
  }
  return made;
}

void ConsumerCore::remove_members(Group& group, const std::map<std::string, std::string>& why, GroupTime now, GroupEffects& effects) {
  ConsumerChange change(*group.consumer, topics_, settings_.consumer);
  for (const auto& [member_id, reason] : why) {
    effects.notes.push_back("Removing member " + member_id + " from group " + group.id + ": " + reason);
    change.remove(member_id);
  }
  if (may_downgrade(change.group())) return downgrade(group, change.group(), now, effects);
  if (!change.group().patterns().empty()) change.refresh_patterns({});
  if (topics_.revision() != 0) (void)change.refresh_topics();
  change.begin_epoch();
  note_removals(group, change, why, now.wall);
  write(group, change, effects);
}

// --- Time

void ConsumerCore::on_due(Group& group, GroupTime now, GroupEffects& effects) {
  std::map<std::string, std::string> out;
  for (auto at = group.timers.begin(); at != group.timers.end();) {
    auto& [member_id, timers] = *at;
    const ConsumerMember* member = group.consumer ? group.consumer->member(member_id) : nullptr;
    if (member == nullptr) {
      at = group.timers.erase(at);
      continue;
    }
    const bool is_silent = timers.session_ends && *timers.session_ends <= now.mono;
    const bool is_slow = timers.rebalance_ends && *timers.rebalance_ends <= now.mono;
    if (is_silent || is_slow) {
      // If the log refuses the removal, it is tried again.
      timers.session_ends = now.mono + Duration::seconds(1);
      timers.rebalance_ends.reset();
      out[member_id] =
          is_silent ? "no heartbeat within the session timeout" : "it did not revoke partitions, or rejoin, within its rebalance timeout";
    }
    groups_.wake_by(group, *timers.session_ends);
    if (timers.rebalance_ends) groups_.wake_by(group, *timers.rebalance_ends);
    ++at;
  }
  if (guard_on("KIP-848 j") && !out.empty()) remove_members(group, out, now, effects);
  if (out.empty() && group.consumer && may_downgrade(*group.consumer)) downgrade(group, *group.consumer, now, effects);
}

// --- The log

void ConsumerCore::on_loaded(Group& group, GroupTime now) {
  if (guard_on("KIP-848 q")) group.consumer->drop_unfinished();
  if (group.consumer->is_over()) return group.end_consumer_protocol(now);
  group.note_consumer_state(now);
  for (const auto& [member_id, member] : group.consumer->members()) {
    begin_session(group, member_id, member, now);
    Group::Timers& timers = group.timers[member_id];
    if (member.assignment.state != ReconciliationState::UNREVOKED_PARTITIONS) continue;
    timers.rebalance_ends = now.mono + Duration::millis(member.subscription.rebalance_timeout_ms);
    groups_.wake_by(group, *timers.rebalance_ends);
  }
}

void ConsumerCore::end_protocol(Group& group, GroupTime now, GroupEffects& effects) {
  effects.writes.push_back({0, stored(group.id, group.consumer->tombstones())});
  group.end_consumer_protocol(now);
}

// --- Changes of the protocol

bool ConsumerCore::may_upgrade(const Group& group) const {
  return settings_.consumer.may_upgrade() && group.is_consumer_group() && group.members.size() <= settings_.consumer.members_max;
}

void ConsumerCore::send_back_waiting(Group& group, const ConsumerGroup& after, GroupTime now, GroupEffects& effects) {
  effects.notes.push_back("Upgrading group " + group.id + " of generation " + std::to_string(group.generation) +
                          " from the classic to the consumer protocol with " + std::to_string(group.members.size()) + " classic members");
  for (auto& [id, each] : group.members) {
    JoinAnswer again;
    again.error = ErrorCode::REBALANCE_IN_PROGRESS;
    again.member_id = id;
    group.answer_join(each, std::move(again), effects);
    each.answer_sync(SyncAnswer{ErrorCode::REBALANCE_IN_PROGRESS, {}, {}, {}}, effects);
    // The classic session goes on in case the log refuses the change.
    rebalance_.extend_session(group, each, now);
    // The joining member may have replaced this one.
    if (const ConsumerMember* member = after.member(id)) begin_session(group, id, *member, now);
  }
}

bool ConsumerCore::may_downgrade(const ConsumerGroup& after) const {
  const size_t members = after.members().size();
  return settings_.consumer.may_downgrade() && members > 0 && after.classic_members() == members && members <= settings_.members_max;
}

void ConsumerCore::downgrade_soon(Group& group, const ConsumerGroup& after, GroupTime now) {
  if (may_downgrade(after)) groups_.wake_by(group, now.mono);
}

void ConsumerCore::downgrade(Group& group, const ConsumerGroup& after, GroupTime now, GroupEffects& effects) {
  const int32_t generation = group.consumer->epoch();
  std::vector<StoredGroupRecord> records = stored(group.id, group.consumer->tombstones());
  records.push_back({group.id, std::nullopt, std::nullopt, to_classic_record(group.id, after, generation, now)});
  group.returning.clear();
  for (const auto& [id, member] : after.members()) group.returning[id] = member.subscription.classic->protocols;
  groups_.write(
      effects, group.id, generation, std::move(records), [this, generation](Group& written, ErrorCode error, GroupTime then, GroupEffects& made) {
        written.returning.clear();
        if (error != ErrorCode::NONE || written.consumer || !written.is(GroupState::STABLE) || written.generation != generation) return;
        rebalance_.prepare(written, "the last member with the consumer protocol left: the group is downgraded to the classic protocol", then, made);
      });
}

}  // namespace quokka
