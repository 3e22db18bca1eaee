#include "broker/peers/isr_proposer.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "broker/peers/state_rewrite.h"
#include "broker/replica/replica_control.h"
#include "coord/znodes/paths.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/messages/alter_partition.h"

namespace quokka {

namespace {

// Of AlterPartition: topics without an id need a version that names them.
constexpr int16_t kLastOfNames = 1, kFirstOfEpochs = 3;

ProposalOutcome outcome_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::NONE: return ProposalOutcome::done;
    case ErrorCode::INELIGIBLE_REPLICA:
    case ErrorCode::OPERATION_NOT_ATTEMPTED: return ProposalOutcome::not_applied;
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::FENCED_LEADER_EPOCH:
    case ErrorCode::INVALID_UPDATE_VERSION:
    case ErrorCode::INVALID_REQUEST:
    case ErrorCode::NEW_LEADER_ELECTED: return ProposalOutcome::superseded;
    default: return ProposalOutcome::failed;
  }
}

// Returns the ISR without the joining replica, in reverse order. Kafka and earlier releases ignore the withdrawal tag, but they treat a
// reordered ISR as a change and increment the partition epoch. An ISR of one member cannot be reordered, so it needs rewrite_state().
std::vector<BrokerId> isr_of_withdrawal(const IsrProposal& proposal) {
  std::vector<BrokerId> isr = proposal.isr;
  if (proposal.joining) std::erase(isr, proposal.isr[*proposal.joining]);
  std::ranges::reverse(isr);
  return isr;
}

// Returns -1 if the broker's fetches had no epoch, and its registration has not been read yet.
BrokerEpoch epoch_of_joining(const IsrProposal& proposal) {
  const BrokerEpoch fetched_as = proposal.broker_epochs[*proposal.joining];
  return fetched_as.value >= 0 ? fetched_as : proposal.registration;
}

}  // namespace

IsrProposer::IsrProposer(BrokerId self, std::atomic<int64_t>& broker_epoch, Loop& loop, ControllerChannel& channel, ZookeeperSession& session,
                         RestoreGuard& guard, int16_t version)
    : self_(self), version_(version), broker_epoch_(broker_epoch), loop_(loop), scope_(loop), channel_(channel), session_(session), guard_(guard) {}

void IsrProposer::propose(PartitionPtr partition, IsrProposal proposal) {
  scope_.post([this, partition = std::move(partition), proposal = std::move(proposal)]() mutable {
    enqueue({std::move(partition), std::move(proposal)});
    identify_joining();
    flush();
  });
}

void IsrProposer::add(Items& items, Item item) {
  const auto epochs = [](const IsrProposal& proposal) { return std::pair(proposal.leader_epoch, proposal.partition_epoch); };
  const auto [at, added] = items.try_emplace(item.partition->name(), item);
  if (!added && (!guard_on("H14 d") || epochs(item.proposal) >= epochs(at->second.proposal))) at->second = std::move(item);
}

void IsrProposer::enqueue(Item item) {
  if (!item.adds_broker()) return add(ready_, std::move(item));
  Items& queue = epoch_of_joining(item.proposal).value < 0 ? unidentified_ : unchecked_;
  add(queue, std::move(item));
}

void IsrProposer::read_registrations_of(Items items, Function<void(Items, const RegisteredEpochs&)> done) {
  std::set<BrokerId> brokers;
  for (const auto& [name, item] : items) brokers.insert(item.joining());
  read_registrations(session_, brokers, [items = std::move(items), done = std::move(done)](const RegisteredEpochs& read) mutable { done(std::move(items), read); });
}

// Reads the epochs that neither the fetch nor the metadata had. It does not wait for the request in flight, because a later read could find
// the registration of a restart.
void IsrProposer::identify_joining() {
  if (is_identifying_ || unidentified_.empty()) return;
  is_identifying_ = true;
  read_registrations_of(std::exchange(unidentified_, {}), [this](Items items, const RegisteredEpochs& registrations) {
    is_identifying_ = false;
    for (auto& [name, item] : items) {
      const std::optional<BrokerEpoch> registered = registrations.at(item.joining());
      if (!registered || loop_.now() - item.proposal.fetched_at > kIdentifyTimeMax) {
        log_warn_every(Duration::seconds(10), "Failed to add broker {} to the ISR of {}: ZooKeeper did not report its registration in time. Retrying",
                       item.joining(), name);
        item.partition->control().on_isr_written(item.proposal, ProposalOutcome::not_applied, std::nullopt);
      } else if (registered->value < 0) {
        reject_restarted(item);
      } else {
        item.proposal.registration = *registered;
        enqueue(std::move(item));
      }
    }
    identify_joining();
    flush();
  });
}

void IsrProposer::flush() {
  if (in_flight_ || pause_.is_pending() || check_wait_.is_pending() || (unchecked_.empty() && ready_.empty())) return;
  if (broker_epoch_.load() < 0) return flush_later();
  if (!unchecked_.empty() && !is_checking_) return check_joining();
  if (!ready_.empty()) send_with({});
}

void IsrProposer::flush_later() {
  if (!pause_.is_pending()) pause_.call_after(kPause, [this] { flush(); });
}

// A check is valid only for a request that goes to the channel at once. Proposals that have to wait after it are checked again.
void IsrProposer::check_joining() {
  is_checking_ = true;
  check_wait_.call_after(has_check_missed_ ? kCheckWaitAfterMiss : kCheckWait, [this] { flush(); });
  read_registrations_of(std::exchange(unchecked_, {}), [this](Items checked, const RegisteredEpochs& registrations) {
    is_checking_ = false;
    check_wait_.cancel();
    const ClusterViewPtr view = channel_.view();
    std::erase_if(checked, [&](const auto& each) { return !passes_check(each.second, registrations, *view); });
    has_check_missed_ = in_flight_;
    if (!in_flight_ && broker_epoch_.load() >= 0 && !(checked.empty() && ready_.empty())) return send_with(std::move(checked));
    for (auto& [name, item] : checked) enqueue(std::move(item));
    flush();
  });
}

// Returns true if the joining broker has not restarted since it caught up. Otherwise this function finishes the proposal itself: it has the
// leader retry after a failed read, and rejects the proposal after a restart, unless an earlier attempt has already been written.
bool IsrProposer::passes_check(const Item& item, const RegisteredEpochs& registrations, const ClusterView& view) {
  const IsrProposal& proposal = item.proposal;
  const std::optional<BrokerEpoch> registered = registrations.at(item.joining());
  if (!registered) {
    flush_later();
    item.partition->control().on_isr_written(proposal, ProposalOutcome::not_sent, std::nullopt);
    return false;
  }
  // The metadata can reveal that a fetch without an epoch was sent before the registration that identify_joining() has found.
  const bool is_same = *registered == epoch_of_joining(proposal) && (proposal.may_be_written || view.is_live_since(item.joining(), proposal.fetched_at));
  if (guard_on("H17 c") ? is_same : registered->value >= 0) return true;
  proposal.may_be_written ? look_whether_written(item) : reject_restarted(item);
  return false;
}

void IsrProposer::reject_restarted(const Item& item) {
  log_info("Not adding broker {} to the ISR of {}: it may have stopped or restarted since it caught up", item.joining(), item.partition->name());
  item.partition->control().on_isr_written(item.proposal, ProposalOutcome::not_applied, std::nullopt);
}

// The broker that was to join is gone or another by now, but the set may hold it: then the high watermark has to count it (H11), until the controller says.
void IsrProposer::look_whether_written(Item item) {
  const TopicPartition& name = item.partition->name();
  session_.get(znodes::partition_state_path(name.topic, name.partition), Watch::no, [this, item = std::move(item)](ZkOutcome outcome, ZnodeData, const ZnodeStat& stat) mutable {
    if (outcome == ZkOutcome::ok && stat.version == item.proposal.partition_epoch.value) {
      reject_restarted(item);  // The leader then withdraws the earlier copy.
    } else if (outcome == ZkOutcome::ok && stat.version > item.proposal.partition_epoch.value) {
      item.is_outdated = true;
      enqueue(std::move(item));
      flush();
    } else {
      flush_later();
      item.partition->control().on_isr_written(item.proposal, ProposalOutcome::unknown, std::nullopt);
    }
  });
}

// The controller has accepted a withdrawal without a new partition epoch, so a late copy of the proposal would still succeed.
void IsrProposer::rewrite_state(Item item, CommittedPartitionState state) {
  state.is_rewritten = true;
  const TopicPartition name = item.partition->name();
  rewrite_partition_state(session_, name, self_, state, [this, item = std::move(item), state](const Status& status) {
    if (status.ok()) return item.partition->control().on_isr_written(item.proposal, ProposalOutcome::done, state);
    log_warn_every(Duration::seconds(10), "Failed to withdraw an ISR expansion of {}: {}. Retrying", item.partition->name(), status.error().message);
    flush_later();
    item.partition->control().on_isr_written(item.proposal, ProposalOutcome::unknown, std::nullopt);
  });
}

// Sends the checked proposals together with those that need no check. There must be at least one.
void IsrProposer::send_with(Items checked) {
  for (auto& [name, item] : std::exchange(ready_, {})) add(checked, std::move(item));
  // A request names all its topics by id or all by name. The others wait for the next request.
  const bool by_name = checked.begin()->second.partition->topic_id().is_zero();
  Items batch;
  for (auto& [name, item] : checked) item.partition->topic_id().is_zero() == by_name ? add(batch, std::move(item)) : enqueue(std::move(item));
  send(std::move(batch));
}

void IsrProposer::send(Items items) {
  using Topic = AlterPartitionRequest::TopicData;
  const bool has_ids = !items.begin()->second.partition->topic_id().is_zero();
  const int16_t version = has_ids ? version_ : std::min(version_, kLastOfNames);
  std::map<std::string, std::vector<Topic::PartitionData>> by_topic;
  std::vector<Topic> topics;
  std::vector<std::vector<Topic::PartitionData::BrokerState>> members;
  members.reserve(items.size());
  std::vector<std::vector<BrokerId>> isrs;
  isrs.reserve(items.size());
  std::vector<std::vector<BrokerEpoch>> isr_epochs;
  isr_epochs.reserve(items.size());
  for (auto& [name, item] : items) {
    Topic::PartitionData data;
    data.partition_index = name.partition;
    data.leader_epoch = item.proposal.leader_epoch;
    data.partition_epoch = item.proposal.partition_epoch;
    data.min_insync_replicas = item.proposal.min_insync_replicas;
    data.shared_end = item.proposal.shared_end;
    data.receivers = item.proposal.receivers;
    data.is_withdrawal = item.proposal.is_withdrawn;
    const std::vector<BrokerId>& isr = isrs.emplace_back(data.is_withdrawal ? isr_of_withdrawal(item.proposal) : item.proposal.isr);
    // Version 3 has the epochs of all members. Earlier versions have only that of the joining broker, in a tag.
    std::vector<BrokerEpoch>& epochs = isr_epochs.emplace_back(isr.size());
    if (!data.is_withdrawal && version >= kFirstOfEpochs) epochs = item.proposal.broker_epochs;
    const bool adds = !data.is_withdrawal && item.proposal.joining;
    if (adds) epochs[*item.proposal.joining] = epoch_of_joining(item.proposal);
    if (version >= kFirstOfEpochs) {
      auto& states = members.emplace_back();
      for (size_t i = 0; i < isr.size(); ++i) states.push_back({isr[i], isr[i] == self_ ? BrokerEpoch(broker_epoch_.load()) : epochs[i]});
      data.new_isr_with_epochs = states;
    } else {
      data.new_isr = isr;
      if (adds) data.isr_epochs = epochs;
    }
    by_topic[name.topic].push_back(data);
  }
  for (auto& [topic_name, partitions] : by_topic) {
    Topic topic;
    topic.topic_name = topic_name;
    topic.topic_id = items.lower_bound(TopicPartition{topic_name, PartitionIndex(INT32_MIN)})->second.partition->topic_id();
    topic.partitions = partitions;
    topics.push_back(topic);
  }
  AlterPartitionRequest request;
  request.broker_id = self_;
  request.broker_epoch = BrokerEpoch(broker_epoch_.load());
  request.topics = topics;
  in_flight_ = true;
  channel_.ask<AlterPartitionResponse>(request, version,
                                       [this, items = std::move(items)](Result<Answer<AlterPartitionResponse>> answer) mutable {
                                         in_flight_ = false;
                                         const ErrorCode error = answer ? answer->message.error_code : answer.code();
                                         if (error != ErrorCode::NONE)
                                           log_warn_every(Duration::seconds(10), "Failed to update the ISR of {} partitions: AlterPartition to the controller failed ({}{}). Retrying",
                                                          items.size(), name(error), answer ? "" : ": " + answer.error().message);
                                         store_stamp(std::move(items), std::move(answer));
                                       });
}

// The proposals stay pending meanwhile, so their partitions commit nothing with the new ISR.
void IsrProposer::store_stamp(Items items, Result<Answer<AlterPartitionResponse>> answer) {
  if (!answer && answer.code() == ErrorCode::NOT_CONTROLLER) {
    // The channel itself returns NOT_CONTROLLER only if it knows no controller, so the request has not left this broker.
    flush_later();
    for (auto& [name, item] : items) item.partition->control().on_isr_written(item.proposal, ProposalOutcome::not_sent, std::nullopt);
    return;
  }
  if (!answer) return on_answer(std::move(items), answer.code(), nullptr);
  const TermStamp stamp{answer->message.term, answer->message.term_count};
  if (stamp.term != 0 && stamp.term != guard_.term() && !guard_.may_obey(stamp.epoch())) return on_answer(std::move(items), ErrorCode::NOT_CONTROLLER, nullptr);
  guard_.store(stamp, scope_.bind([this, items = std::move(items), answer = std::move(answer)]() mutable {
    on_answer(std::move(items), answer->message.error_code, &answer->message);
  }));
}

void IsrProposer::on_answer(Items items, ErrorCode error, const AlterPartitionResponse* response) {
  if (error != ErrorCode::NONE || response == nullptr) {
    flush_later();
    for (auto& [name, item] : items)
      item.partition->control().on_isr_written(item.proposal, guard_on("H12 b") ? ProposalOutcome::unknown : ProposalOutcome::superseded, std::nullopt);
    return;
  }
  // A Kafka controller responds in any order, and a request may have all partitions of this broker.
  std::map<TopicId, std::string> topic_names;
  for (const auto& [name, item] : items) topic_names.try_emplace(item.partition->topic_id(), name.topic);
  for (const auto& topic : response->topics) {
    const bool has_id = !topic.topic_id.is_zero();
    TopicPartition answered{has_id ? topic_names[topic.topic_id] : std::string(topic.topic_name), {}};
    for (const auto& data : topic.partitions) {
      answered.partition = data.partition_index;
      const auto at = items.find(answered);
      if (at == items.end() || (has_id && at->second.partition->topic_id() != topic.topic_id)) continue;
      std::optional<CommittedPartitionState> state;
      const ProposalOutcome outcome = outcome_of(data.error_code);
      if (outcome == ProposalOutcome::done)
        state = CommittedPartitionState{data.leader_epoch, data.partition_epoch, {data.isr.begin(), data.isr.end()}, data.leader_recovery_state == 1,
                                        data.has_eligible, data.shared_end};
      if (outcome == ProposalOutcome::failed || (outcome != ProposalOutcome::done && at->second.proposal.is_withdrawn)) flush_later();
      if (outcome != ProposalOutcome::done && outcome != ProposalOutcome::superseded && at->second.proposal.is_withdrawn)
        log_warn_every(Duration::seconds(10), "Failed to withdraw an ISR expansion of {}: the controller rejected the request with {}", at->first, name(data.error_code));
      else if (outcome != ProposalOutcome::done)
        log_info("Failed to update the ISR of {}: the controller rejected the request with {}", at->first, name(data.error_code));
      if (state && at->second.proposal.is_withdrawn && state->partition_epoch == at->second.proposal.partition_epoch && guard_on("H11 e"))
        rewrite_state(std::move(at->second), *std::move(state));
      else
        at->second.partition->control().on_isr_written(at->second.proposal, outcome, std::move(state));
      items.erase(at);
    }
  }
  // What the answer left out is asked again.
  if (!items.empty()) flush_later();
  for (auto& [name, item] : items) item.partition->control().on_isr_written(item.proposal, ProposalOutcome::unknown, std::nullopt);
  flush();
}

}  // namespace quokka
