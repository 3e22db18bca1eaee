#include "coord/controller/runner/control_requests.h"

#include "protocol/messages/leader_and_isr.h"
#include "protocol/messages/stop_replica.h"
#include "protocol/messages/update_metadata.h"
#include "protocol/wire/reader.h"

namespace quokka {
namespace {

constexpr int16_t kFirstOfRecoveryState = 6;  // LeaderAndIsr

// update_metadata := controller_id:int32 [is_kraft:int8] controller_epoch:int32 broker_epoch:int64 ...: only the broker epoch is the receiver's own. Version 8
// brought is_kraft.
size_t broker_epoch_at(int16_t version) { return version >= 8 ? 9 : 8; }

std::string update_metadata(const MetadataSend& send, int16_t version) {
  const ClusterUpdate& update = *send.update;
  using Message = UpdateMetadataRequest;
  Message message;
  message.controller_id = update.controller;
  message.controller_epoch = update.controller_epoch;
  message.has_all_topics = send.has_all_topics;
  message.keeps_brokers = send.omits_brokers;
  message.asks_for_partitions_digest = send.omits_partitions;

  std::vector<std::vector<Message::UpdateMetadataPartitionState>> partitions(update.topics.size());
  std::vector<std::vector<Message::UpdateMetadataReplicaLog>> logs;
  std::vector<std::vector<Message::UpdateMetadataFullReplica>> full_replicas;
  std::vector<Message::UpdateMetadataTopicState> topics(update.topics.size());
  for (size_t i = 0; i < update.topics.size(); ++i) {
    const TopicView& topic = update.topics[i];
    for (const PartitionView& view : topic.partitions) {
      Message::UpdateMetadataPartitionState state;
      state.partition_index = view.index;
      state.controller_epoch = view.controller_epoch;
      state.leader = view.leader;
      state.leader_epoch = view.leader_epoch;
      state.isr = view.isr;
      state.zk_version = view.partition_epoch.value;
      state.replicas = view.replicas;
      state.offline_replicas = view.offline_replicas;
      state.distrusted = view.distrusted;
      state.is_recovering = view.recovering;
      state.elr = view.eligibility.eligible;
      state.last_known_elr = view.eligibility.last_known;
      state.shared_end = view.eligibility.shared_end;
      state.receivers = view.eligibility.receivers;
      state.min_isr = view.eligibility.min_isr;
      state.outage_epoch = view.eligibility.outage_epoch;
      state.is_restored = view.eligibility.is_restored;
      if (!view.logs.empty()) {
        auto& reported = logs.emplace_back();
        for (const ReportedLog& log : view.logs)
          reported.push_back({log.broker, log.last_epoch, log.end, static_cast<int8_t>(log.integrity), log.is_mismatched, log.differs_at});
        state.logs = reported;
      }
      if (!view.full_replicas.empty()) {
        auto& full = full_replicas.emplace_back();
        for (const FullReplica& each : view.full_replicas) full.push_back({each.broker, static_cast<int8_t>(each.level)});
        state.full_replicas = full;
      }
      partitions[i].push_back(state);
    }
    topics[i].topic_name = topic.name;
    topics[i].topic_id = topic.id;
    topics[i].partition_states = partitions[i];
  }
  message.topic_states = topics;
  if (send.omits_brokers) return control_request(message, version).head;

  std::vector<std::vector<Message::UpdateMetadataBroker::UpdateMetadataEndpoint>> endpoints(update.brokers.size());
  std::vector<Message::UpdateMetadataBroker> brokers(update.brokers.size());
  for (size_t i = 0; i < update.brokers.size(); ++i) {
    const BrokerView& broker = update.brokers[i];
    for (const Endpoint& endpoint : broker.endpoints) endpoints[i].push_back({endpoint.port, endpoint.host, endpoint.listener, endpoint.security_protocol});
    brokers[i].id = broker.id;
    brokers[i].registration = broker.registration;
    brokers[i].has_heartbeats = broker.has_heartbeats;
    brokers[i].is_suspected = broker.is_suspected;
    brokers[i].endpoints = endpoints[i];
    brokers[i].rack = broker.rack ? std::optional<std::string_view>(*broker.rack) : std::nullopt;
  }
  message.live_brokers = brokers;
  return control_request(message, version).head;
}

std::vector<AddressedRequest> requests(const MetadataSend& send, int16_t version) {
  const std::string whole = update_metadata(send, version);
  const size_t own_at = broker_epoch_at(version), shared_from = own_at + 8;
  const auto shared = std::make_shared<const std::string>(whole.substr(shared_from));
  std::vector<AddressedRequest> made;
  for (const auto& [to, epoch] : send.to) {
    std::string head = whole.substr(0, shared_from);
    store_be(reinterpret_cast<uint8_t*>(head.data()) + own_at, epoch.value);
    made.push_back({to, epoch, ControlRequest{kUpdateMetadataKey, version, std::move(head), shared}});
  }
  return made;
}

AddressedRequest request(const LeaderAndIsrSend& send, BrokerId controller, const TermStamp& term, const Picture& picture, const std::string& listener,
                         int16_t version) {
  using Message = LeaderAndIsrRequest;
  Message message;
  message.controller_id = controller;
  message.controller_epoch = term.epoch();
  message.broker_epoch = send.to_epoch;

  std::vector<std::vector<Message::LeaderAndIsrPartitionState>> partitions(send.topics.size());
  std::vector<Message::LeaderAndIsrTopicState> topics(send.topics.size());
  for (size_t i = 0; i < send.topics.size(); ++i) {
    const LeaderAndIsrSend::Topic& topic = send.topics[i];
    for (const LeaderAndIsrSend::Partition& partition : topic.partitions) {
      Message::LeaderAndIsrPartitionState state;
      state.partition_index = partition.index;
      state.controller_epoch = partition.state.controller_epoch;
      state.leader = partition.state.leader;
      state.leader_epoch = partition.state.leader_epoch;
      state.isr = partition.state.isr;
      state.partition_epoch = partition.state.partition_epoch;
      state.replicas = partition.assignment.replicas;
      state.adding_replicas = partition.assignment.adding;
      state.removing_replicas = partition.assignment.removing;
      state.is_new = partition.is_new;
      const Eligibility& facts = partition.state.eligibility;
      state.has_eligible = !facts.eligible.empty();
      state.shared_end = facts.shared_end;
      state.outage_epoch = facts.outage_epoch;
      state.is_restored = facts.is_restored;
      if (version >= kFirstOfRecoveryState) state.leader_recovery_state = partition.state.recovering ? 1 : 0;
      partitions[i].push_back(state);
    }
    topics[i].topic_name = topic.name;
    topics[i].topic_id = topic.id;
    topics[i].partition_states = partitions[i];
    topics[i].topic_created = topic.created;
  }
  message.topic_states = topics;

  std::vector<Message::LeaderAndIsrLiveLeader> leaders;
  for (BrokerId id : send.live_leaders)
    if (const LiveBroker* broker = picture.broker(id))
      if (const Endpoint* endpoint = broker->view.endpoint(listener)) leaders.push_back({id, endpoint->host, endpoint->port});
  message.live_leaders = leaders;
  message.term = term.term;
  message.term_count = term.count;
  return {send.to, send.to_epoch, control_request(message, version)};
}

AddressedRequest request(const StopReplicaSend& send, BrokerId controller, ControllerEpoch epoch, const Picture& picture, const InterBrokerVersions& versions) {
  const LiveBroker* receiver = picture.broker(send.to);
  const bool stops_at_same_epoch = versions.stops_replica_at_same_epoch || (receiver != nullptr && receiver->has_eligibility);
  const int16_t version = versions.stop_replica;
  using Message = StopReplicaRequest;
  Message message;
  message.controller_id = controller;
  message.controller_epoch = epoch;
  message.broker_epoch = send.to_epoch;

  std::vector<std::string_view> names;
  std::vector<std::vector<Message::StopReplicaTopicState::StopReplicaPartitionState>> partitions;
  for (const StopReplicaSend::Partition& partition : send.partitions) {
    if (names.empty() || names.back() != partition.tp.topic) {
      names.push_back(partition.tp.topic);
      partitions.emplace_back();
    }
    // A replica may be removed without a new leader epoch. Older brokers obey that only if the request has no epoch.
    const bool omits_epoch = partition.remove && partition.leader_epoch.value >= 0 && !stops_at_same_epoch;
    partitions.back().push_back({partition.tp.partition, omits_epoch ? LeaderEpoch(-1) : partition.leader_epoch, partition.remove, partition.topic_id});
    if (const PartitionPicture* known = picture.partition(partition.tp); !partition.topic_id.is_zero())
      partitions.back().back().outage_epoch = std::max(LeaderEpoch(0), known && known->state ? known->state->eligibility.outage_epoch : LeaderEpoch());
  }
  std::vector<Message::StopReplicaTopicState> topics(names.size());
  for (size_t i = 0; i < names.size(); ++i) {
    topics[i].topic_name = names[i];
    topics[i].partition_states = partitions[i];
  }
  message.topic_states = topics;
  return {send.to, send.to_epoch, control_request(message, version)};
}

ReplicaLog reported_log(const LeaderAndIsrResponse::LeaderAndIsrPartitionError& partition) {
  ReplicaLog log{partition.newest_epoch, partition.last_epoch, partition.log_end, partition.high_watermark,
                 static_cast<LogIntegrity>(partition.integrity), partition.min_insync_replicas, partition.log_start};
  log.was_closed_by_kafka = partition.was_closed_by_kafka;
  for (const auto& each : partition.epochs) log.epochs[each.start_offset] = each.epoch;
  return log;
}

}  // namespace

std::vector<AddressedRequest> control_requests(const Send& send, BrokerId controller, const TermStamp& term, const Picture& picture,
                                               const std::string& inter_broker_listener, const InterBrokerVersions& versions) {
  if (const auto* metadata = std::get_if<MetadataSend>(&send)) return requests(*metadata, versions.update_metadata);
  std::vector<AddressedRequest> made;
  if (const auto* leader_and_isr = std::get_if<LeaderAndIsrSend>(&send))
    made.push_back(request(*leader_and_isr, controller, term, picture, inter_broker_listener, versions.leader_and_isr));
  else
    made.push_back(request(std::get<StopReplicaSend>(send), controller, term.epoch(), picture, versions));
  return made;
}

ControlAnswer parse_control_answer(int16_t api_key, const InterBrokerVersions& versions, Bytes body, const Picture& picture) {
  ControlAnswer answer{ErrorCode::UNKNOWN_SERVER_ERROR, {}, {}};
  Arena arena = Arena::for_frame(body.size());
  if (api_key == kLeaderAndIsrKey) {
    auto message = decode<LeaderAndIsrResponse>(body, versions.leader_and_isr, arena);
    if (!message) return answer;
    answer.error = message->error_code;
    for (const auto& topic : message->topics)
      if (const std::string* name = picture.topic_name(topic.topic_id))
        for (const auto& partition : topic.partition_errors)
          answer.partitions[{*name, partition.partition_index}] = {partition.error_code, reported_log(partition),
                                                                   static_cast<SpaceLevel>(partition.space_level), static_cast<StoreAccess>(partition.store_access)};
  } else if (api_key == kStopReplicaKey) {
    auto message = decode<StopReplicaResponse>(body, versions.stop_replica, arena);
    if (!message) return answer;
    answer.error = message->error_code;
    // A broker that returns also deletes logs of topics that no longer exist.
    for (const auto& partition : message->partition_errors)
      answer.partitions[{std::string(partition.topic_name), partition.partition_index}] = partition.error_code;
  } else if (api_key == kUpdateMetadataKey) {
    auto message = decode<UpdateMetadataResponse>(body, versions.update_metadata, arena);
    if (!message) return answer;
    answer.error = message->error_code;
    answer.newest_controller_epoch = message->newest_controller_epoch;
    answer.brokers_digest = message->brokers_digest;
    answer.partitions_digest = message->partitions_digest;
  }
  return answer;
}

}  // namespace quokka
