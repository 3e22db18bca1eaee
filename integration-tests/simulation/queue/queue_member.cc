#include "integration-tests/simulation/queue/queue_member.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/share_group_heartbeat.h"

namespace quokka {
namespace {

constexpr Duration kConsumerTick = Duration::millis(800);
constexpr int64_t kTicksOfLife = 25;  // on average

}  // namespace

QueueMember::QueueMember(QueueClient& client, std::string name)
    : client_(client), name_(std::move(name)) {
  begin_life();
  timer_ = client_.loop.call_after(client_.up_to(kConsumerTick), [this] { tick(); });
}

QueueMember::~QueueMember() { client_.loop.cancel(timer_); }

void QueueMember::begin_life() {
  sessions_.clear();
  connections_.clear();
  assignment_.clear();
  leaders_.clear();
  next_life_.reset();
  member_ = fmt::format("{}-{}", name_, deaths_);
  member_epoch_ = 0;
  coordinator_ = -1;
  awaits_coordinator_ = false;
}

void QueueMember::tick() {
  timer_ = client_.loop.call_after(kConsumerTick, [this] { tick(); });
  if (next_life_) {
    const bool has_stopped = std::all_of(sessions_.begin(), sessions_.end(), [](const auto& each) {
      return each.second->has_stopped();
    });
    if (!has_stopped || client_.loop.now() < *next_life_) return;
    begin_life();
  }
  if (!client_.is_draining && client_.between(1, kTicksOfLife) == 1) return die();
  refresh_metadata();
  if (awaits_coordinator_) return;
  if (coordinator_ < 0) return find_coordinator();
  heartbeat();
}

void QueueMember::die() {
  enum Death { leaves, hangs, crashes };
  const int64_t death = client_.between(leaves, crashes);
  ++deaths_;
  // A crash in the middle of a fetch would use up deliveries that the checker cannot see.
  if (death == crashes && client_.are_responses_observed) return begin_life();
  const Duration lock = client_.checker.lock_duration();
  next_life_ = client_.loop.now() + (death == hangs ? client_.up_to(lock + lock) : Duration());
  for (const auto& [broker, session] : sessions_) session->stop(death == leaves);
  if (death != leaves || coordinator_ < 0) return;
  member_epoch_ = -1;
  heartbeat();
}

ClientConnection& QueueMember::connection(int broker) {
  std::unique_ptr<ClientConnection>& slot = connections_[broker];
  if (!slot) {
    slot = std::make_unique<ClientConnection>(client_.loop, client_.streams,
                                              client_.brokers.at(broker));
  }
  return *slot;
}

ClientConnection& QueueMember::any_connection() {
  const int64_t index = client_.between(0, static_cast<int64_t>(client_.brokers.size()) - 1);
  return connection(std::next(client_.brokers.begin(), index)->first);
}

void QueueMember::find_coordinator() {
  FindCoordinatorRequest request;
  request.key = client_.group;
  awaits_coordinator_ = true;
  send<FindCoordinatorResponse>(any_connection(), request, 3, [this](auto response) {
    awaits_coordinator_ = false;
    if (!response || response->message.error_code != ErrorCode::NONE || next_life_) return;
    coordinator_ = response->message.node_id.value;
    heartbeat();
  });
}

void QueueMember::heartbeat() {
  const std::vector<std::string_view> topics(client_.topics.begin(), client_.topics.end());
  ShareGroupHeartbeatRequest request;
  request.group_id = client_.group;
  request.member_id = member_;
  request.member_epoch = member_epoch_;
  if (member_epoch_ == 0) request.subscribed_topic_names = Array<std::string_view>(topics);
  awaits_coordinator_ = true;
  send<ShareGroupHeartbeatResponse>(connection(coordinator_), request, 1, [this](auto response) {
    awaits_coordinator_ = false;
    const ErrorCode error = response ? response->message.error_code : response.code();
    if (error != ErrorCode::NONE) {
      client_.last_error = fmt::format("a heartbeat of {} failed with {}", member_, name(error));
      // After a lost response the member cannot know its epoch and its assignment.
      member_epoch_ = 0;
      coordinator_ = -1;
      return;
    }
    member_epoch_ = response->message.member_epoch;
    if (!response->message.assignment) return;
    assignment_.clear();
    for (const auto& topic : response->message.assignment->topic_partitions) {
      for (const PartitionIndex index : topic.partitions)
        assignment_.emplace(topic.topic_id, index);
    }
    assign_sessions();
  });
}

void QueueMember::refresh_metadata() {
  ClientConnection& chosen = any_connection();
  if (chosen.unanswered() > 0) return;
  std::vector<MetadataRequest::MetadataRequestTopic> topics(client_.topics.size());
  for (size_t i = 0; i < topics.size(); ++i) topics[i].name = client_.topics[i];
  MetadataRequest request;
  request.topics = topics;
  request.allow_auto_topic_creation = false;
  send<MetadataResponse>(chosen, request, 12, [this](auto response) {
    if (!response) return;
    for (const auto& topic : response->message.topics) {
      for (const auto& partition : topic.partitions) {
        Leader& known = leaders_[{std::string(topic.name.value_or("")), partition.partition_index}];
        if (partition.leader_epoch < known.assigned.leader_epoch) continue;
        known = {partition.leader_id.value, {topic.topic_id, partition.leader_epoch}};
      }
    }
    assign_sessions();
  });
}

void QueueMember::assign_sessions() {
  if (next_life_) return;
  std::map<int, QueueSession::Partitions> by_broker;
  for (const auto& [name, leader] : leaders_) {
    if (leader.broker < 0 || !assignment_.contains({leader.assigned.topic_id, name.partition})) {
      continue;
    }
    by_broker[leader.broker][name] = leader.assigned;
    std::unique_ptr<QueueSession>& session = sessions_[leader.broker];
    if (!session) session = std::make_unique<QueueSession>(client_, member_, leader.broker);
  }
  for (const auto& [broker, session] : sessions_) session->assign(std::move(by_broker[broker]));
}

}  // namespace quokka
