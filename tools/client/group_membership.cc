#include "tools/client/group_membership.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr Duration kTopicsAge = Duration::seconds(30);
constexpr Duration kMissingTopicsAge = Duration::seconds(1);  // they may be about to be created
constexpr Duration kJoinGrace = Duration::seconds(5);         // the coordinator answers at the end of the rebalance time-out
constexpr Duration kTurn = Duration::millis(100);

// Errors that joining again does not mend.
bool ends_membership(ErrorCode code) {
  return code == ErrorCode::FENCED_INSTANCE_ID || code == ErrorCode::GROUP_AUTHORIZATION_FAILED || code == ErrorCode::INCONSISTENT_GROUP_PROTOCOL ||
         code == ErrorCode::GROUP_MAX_SIZE_REACHED || code == ErrorCode::INVALID_SESSION_TIMEOUT || code == ErrorCode::INVALID_GROUP_ID ||
         code == ErrorCode::UNSUPPORTED_VERSION || code == ErrorCode::TOPIC_AUTHORIZATION_FAILED || code == ErrorCode::SASL_AUTHENTICATION_FAILED ||
         code == ErrorCode::UNSUPPORTED_SASL_MECHANISM || code == ErrorCode::INVALID_CONFIG;
}

bool loses_partitions(ErrorCode code) { return code == ErrorCode::UNKNOWN_MEMBER_ID || code == ErrorCode::ILLEGAL_GENERATION || ends_membership(code); }

}  // namespace

Result<std::vector<std::string>> parse_assignors(const std::string& text) {
  std::vector<std::string> assignors;
  for (const std::string_view word : between_commas(text)) {
    const std::string_view last = word.substr(word.rfind('.') + 1);
    const std::string_view known = last == "RangeAssignor" || last == kRangeAssignor                                 ? kRangeAssignor
                                   : last == "CooperativeStickyAssignor" || last == kCooperativeStickyAssignor ? kCooperativeStickyAssignor
                                                                                                         : std::string_view();
    if (known.empty()) {
      return Error{ErrorCode::INVALID_CONFIG, "partition.assignment.strategy names '" + std::string(word) +
                                                  "': org.apache.kafka.clients.consumer.RangeAssignor and CooperativeStickyAssignor are built in"};
    }
    assignors.emplace_back(known);
  }
  if (assignors.empty()) return Error{ErrorCode::INVALID_CONFIG, "partition.assignment.strategy names no assignor"};
  return assignors;
}

GroupMembership::GroupMembership(BlockingClient& client, GroupMembershipSettings settings, Reader reader, std::function<void(const std::string&)> warn)
    : client_(client), settings_(std::move(settings)), reader_(std::move(reader)), warn_(std::move(warn)) {}

void GroupMembership::subscribe(std::set<std::string> topics) {
  if (topics == topics_) return;
  topics_ = std::move(topics);
  if (member_.state() == State::MEMBER) topics_due_ = {};
}

Status GroupMembership::poll(Duration wait) {
  const MonoTime end = client_.now() + wait;
  if (const auto cause = std::exchange(rejoin_, std::nullopt)) {
    if (Status status = cause->code == ErrorCode::REBALANCE_IN_PROGRESS ? commit() : Status(); !status.ok()) return status;
    if (Status status = join_again(*cause); !status.ok()) return status;
  }
  while (true) {
    if (Status status = step(); !status.ok()) return status;
    const MonoTime now = client_.now();
    if (member_.state() == State::MEMBER || now >= end) return {};
    // A pause before the next attempt, or the answer of the one under way.
    const bool is_to_join = member_.state() == State::OUT && !topics_.empty();
    const MonoTime until = std::min(end, is_to_join ? std::max(retry_at_, now) : now + kTurn);
    client_.wait([this] { return has_answer(); }, until - now);
  }
}

void GroupMembership::keep_alive(Duration blocked_for) {
  // During a rebalance the coordinator waits for this member, which must therefore go on sending heartbeats.
  if (rejoin_ && rejoin_->code != ErrorCode::REBALANCE_IN_PROGRESS) return;
  client_.run_ready();
  if (blocked_for >= settings_.rebalance_timeout) {
    send_leave("consumer poll timeout has expired");
    rejoin_ = Error{ErrorCode::UNKNOWN_MEMBER_ID, "group " + settings_.group + ": the output accepts records again"};
    warn_("group " + settings_.group + ": consumer poll timeout has expired. Leaving the group, because the output has been blocked for " +
          std::to_string(settings_.rebalance_timeout.to_millis()) + " ms (max.poll.interval.ms)");
    return;
  }
  Status status;
  if (!is_member()) {
    status = step();  // The reader has no partitions that this could take away.
  } else if (const auto heartbeat = std::exchange(answers_->heartbeat, std::nullopt)) {
    const ErrorCode code = heartbeat->ok() ? (*heartbeat)->message.error_code : heartbeat->code();
    heartbeat_under_way_ = false;
    status = code == ErrorCode::REBALANCE_IN_PROGRESS || loses_partitions(code) ? Status(failure("heartbeat", code)) : on_heartbeat(*heartbeat);
  } else if (client_.now() >= heartbeat_due_ && !heartbeat_under_way_) {
    status = start_heartbeat();
  }
  if (!status.ok()) rejoin_ = status.error();
}

Status GroupMembership::step() {
  if (auto joined = std::exchange(answers_->joined, std::nullopt)) return on_joined(std::move(*joined));
  if (auto synced = std::exchange(answers_->synced, std::nullopt)) return on_synced(std::move(*synced));
  if (const auto heartbeat = std::exchange(answers_->heartbeat, std::nullopt)) {
    if (Status status = on_heartbeat(*heartbeat); !status.ok()) return status;
  }
  if (member_.state() == State::MEMBER) return stay();
  return member_.state() == State::OUT && client_.now() >= retry_at_ ? start_join() : Status();
}

template <class Response, class Request>
Status GroupMembership::send(const Request& request, Duration timeout, std::optional<Result<Answer<Response>>> Answers::*place) {
  const auto connection = client_.coordinating_broker(settings_.group);
  reached_ = connection.ok() ? Status() : Status(connection.error());
  if (!connection.ok()) return connection.error();
  // A static member needs the versions that know such.
  const auto version = (*connection)->version_of(Request::kApiKey, Request::kVersionMin, Request::kVersionMax);
  if (!version.ok()) return version.error();
  (*connection)->template start<Response>(request, *version, timeout, [answers = answers_, place, attempt = answers_->attempt](Result<Answer<Response>> answer) {
    if (answers->attempt == attempt) ((*answers).*place).emplace(std::move(answer));
  });
  return {};
}

void GroupMembership::let_go() {
  ++answers_->attempt;
  answers_->joined.reset();
  answers_->synced.reset();
  answers_->heartbeat.reset();
  heartbeat_under_way_ = false;
  committed_.clear();
  reader_.read_only({});
  member_.reset();
}

Error GroupMembership::failure(const std::string& what, ErrorCode code) const {
  return Error{code, "group " + settings_.group + ": " + what + ": " + std::string(name(code))};
}

void GroupMembership::warn_once(const std::string& text) {
  if (text != last_warning_) warn_(text);
  last_warning_ = text;
}

Status GroupMembership::join_again(const Error& error) {
  let_go();
  const ErrorCode code = error.code;
  if (ends_membership(code)) return error;
  client_.lost_coordinator(settings_.group, code);
  member_.on_error(code);
  if (code == ErrorCode::REBALANCE_IN_PROGRESS || code == ErrorCode::MEMBER_ID_REQUIRED) return {};
  retry_at_ = client_.now() + client_.settings().retry_backoff;
  warn_once(error.message + "; joining again");
  return {};
}

// --- Joining

Status GroupMembership::start_join() {
  if (topics_.empty()) return {};
  // Asking for topics makes those that may be made. Brokers that cannot be asked now are asked again when the group assigns.
  const auto metadata = client_.metadata(std::vector<std::string>(topics_.begin(), topics_.end()), settings_.allow_auto_create_topics);
  if (metadata.ok()) {
    for (const auto& topic : metadata->message.topics) {
      // The group would give this member nothing of such a topic, and it would wait for ever.
      if (topic.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED || topic.error_code == ErrorCode::INVALID_TOPIC_EXCEPTION)
        return failure("topic '" + std::string(topic.name.value_or("")) + "'", topic.error_code);
    }
  }
  const JoinGroupRequest request = member_.join(topics_, reason_);
  if (const Status status = send(request, std::max(client_.settings().request_timeout, settings_.rebalance_timeout + kJoinGrace), &Answers::joined); !status.ok()) {
    return join_again(status.error());
  }
  return {};
}

Status GroupMembership::on_joined(Result<Answer<JoinGroupResponse>> answer) {
  if (!answer.ok()) return join_again(answer.error());
  const JoinGroupResponse& joined = answer->message;
  member_.on_joined(joined);
  if (joined.error_code != ErrorCode::NONE) return join_again(failure("JoinGroup", joined.error_code));
  return start_sync(joined);
}

Result<PartitionCounts> GroupMembership::count_partitions(const std::set<std::string>& topics) {
  PartitionCounts counts;
  if (topics.empty()) return counts;
  const auto metadata = client_.metadata(std::vector<std::string>(topics.begin(), topics.end()), false);
  if (!metadata.ok()) return metadata.error();
  for (const auto& topic : metadata->message.topics) counts[std::string(topic.name.value_or(""))] = static_cast<int32_t>(topic.partitions.size());
  return counts;
}

Status GroupMembership::start_sync(const JoinGroupResponse& joined) {
  if (member_.is_leader()) {
    auto counts = count_partitions(member_.topics_to_assign());
    if (!counts.ok()) return join_again(counts.error());
    counts_ = std::move(*counts);
  }
  const SyncGroupRequest request = member_.sync(joined, counts_);
  if (const Status status = send(request, std::max(client_.settings().request_timeout, settings_.rebalance_timeout + kJoinGrace), &Answers::synced); !status.ok()) {
    return join_again(status.error());
  }
  return {};
}

Status GroupMembership::on_synced(Result<Answer<SyncGroupResponse>> answer) {
  if (!answer.ok()) return join_again(answer.error());
  if (const ErrorCode code = answer->message.error_code; code != ErrorCode::NONE) return join_again(failure("SyncGroup", code));
  const auto assigned = member_.on_synced(answer->message.assignment);
  return assigned.ok() ? begin_to_read(*assigned) : assigned.error();
}

Status GroupMembership::begin_to_read(const std::set<TopicPartition>& assigned) {
  std::map<TopicPartition, std::optional<Offset>> positions;
  if (!assigned.empty()) {
    const auto offsets = committed_offsets(client_, settings_.group, std::vector<TopicPartition>(assigned.begin(), assigned.end()), true);
    if (!offsets.ok()) return join_again(offsets.error());
    committed_ = *offsets;
    for (const TopicPartition& partition : assigned) {
      const auto offset = offsets->find(partition);
      positions[partition] = offset == offsets->end() ? std::nullopt : std::optional(offset->second);
    }
  }
  reader_.read_only(positions);
  last_warning_.clear();
  reason_.clear();
  const MonoTime now = client_.now();
  heartbeat_due_ = now + settings_.heartbeat_interval;
  session_ends_ = now + settings_.session_timeout;
  commit_due_ = now + settings_.auto_commit_interval;
  topics_due_ = now + kMissingTopicsAge;
  return {};
}

// --- Being a member

Status GroupMembership::stay() {
  const MonoTime now = client_.now();
  if (now >= session_ends_) return join_again(failure("no heartbeat was answered within session.timeout.ms", ErrorCode::UNKNOWN_MEMBER_ID));
  if (now >= heartbeat_due_ && !heartbeat_under_way_) {
    if (Status status = start_heartbeat(); !status.ok()) return status;
  }
  if (now >= topics_due_) {
    if (Status status = look_at_topics(); !status.ok() || member_.state() != State::MEMBER) return status;
  }
  if (!settings_.auto_commit || now < commit_due_) return {};
  commit_due_ = now + settings_.auto_commit_interval;
  return commit();
}

Status GroupMembership::start_heartbeat() {
  const HeartbeatRequest request = member_.heartbeat();
  heartbeat_due_ = client_.now() + settings_.heartbeat_interval;
  if (const Status status = send(request, client_.settings().request_timeout, &Answers::heartbeat); !status.ok()) {
    heartbeat_due_ = client_.now() + client_.settings().retry_backoff;
    warn_once("group " + settings_.group + ": no heartbeat could be sent: " + status.error().message);
    return ends_membership(status.code()) ? status : Status();
  }
  heartbeat_under_way_ = true;
  return {};
}

Status GroupMembership::on_heartbeat(const Result<Answer<HeartbeatResponse>>& answer) {
  heartbeat_under_way_ = false;
  const ErrorCode code = answer.ok() ? answer->message.error_code : answer.code();
  if (code == ErrorCode::NONE) {
    session_ends_ = client_.now() + settings_.session_timeout;
    return {};
  }
  if (code == ErrorCode::REBALANCE_IN_PROGRESS) {
    const Status status = commit();
    return status.ok() && member_.state() == State::MEMBER ? join_again(failure("heartbeat", code)) : status;
  }
  if (loses_partitions(code)) return join_again(failure("heartbeat", code));
  client_.lost_coordinator(settings_.group, code);
  heartbeat_due_ = client_.now() + client_.settings().retry_backoff;
  return {};
}

Status GroupMembership::look_at_topics() {
  topics_due_ = client_.now() + kTopicsAge;
  if (!member_.is_leader()) return {};
  std::set<std::string> assigned_topics = topics_;
  for (const auto& [topic, count] : counts_) assigned_topics.insert(topic);
  const auto counts = count_partitions(assigned_topics);
  if (!counts.ok()) return {};  // the next time
  if (std::ranges::any_of(*counts, [](const auto& each) { return each.second == 0; })) topics_due_ = client_.now() + kMissingTopicsAge;
  if (*counts == counts_) return {};
  reason_ = "topics or their partitions changed";
  const Status status = commit();
  return status.ok() && member_.state() == State::MEMBER ? join_again(failure(reason_, ErrorCode::REBALANCE_IN_PROGRESS)) : status;
}

Status GroupMembership::commit() {
  if (!settings_.auto_commit) return {};
  OffsetsByPartition moved = reader_.positions();
  std::erase_if(moved, [this](const auto& each) {
    const auto known = committed_.find(each.first);
    return known != committed_.end() && known->second == each.second;
  });
  const Status status = commit_offsets(client_, settings_.group, moved, committer());
  if (status.ok()) {
    for (const auto& [partition, offset] : moved) committed_[partition] = offset;
    return {};
  }
  const ErrorCode code = status.code();
  if (loses_partitions(code)) return join_again(status.error());
  if (code != ErrorCode::REBALANCE_IN_PROGRESS) warn_once(status.error().message);  // that one a heartbeat hears, too
  return {};
}

Status GroupMembership::leave(bool commits) {
  Status status;
  if (member_.state() == State::MEMBER && commits) status = commit();
  send_leave("the consumer is being closed");
  let_go();
  topics_.clear();  // Otherwise keep_alive() would join again.
  return status;
}

void GroupMembership::send_leave(std::string_view reason) {
  if (member_.state() != State::MEMBER) client_.disconnect_coordinator(settings_.group);  // a JoinGroup that waits there would hold this up
  member_.reset();
  if (settings_.instance_id || member_.id().empty()) return;
  const auto connection = client_.coordinating_broker(settings_.group);
  if (!connection.ok()) return;  // the session's end says it, too
  const auto version = (*connection)->version_of(ApiKey::LEAVE_GROUP, 0, LeaveGroupRequest::kVersionMax);
  if (!version.ok()) return;
  const LeaveGroupRequest request = member_.leave(*version, reason);
  (void)(*connection)->call<LeaveGroupResponse>(request, client_.settings().request_timeout, *version, *version);
}

}  // namespace quokka
