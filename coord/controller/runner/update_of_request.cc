#include "coord/controller/runner/update_of_request.h"

#include <iterator>
#include <string>
#include <utility>

namespace quokka {
namespace {

using State = UpdateMetadataRequest::UpdateMetadataPartitionState;
using Broker = UpdateMetadataRequest::UpdateMetadataBroker;

PartitionView partition_of(const State& state) {
  PartitionView view;
  view.index = state.partition_index;
  view.leader = state.leader;
  view.leader_epoch = state.leader_epoch;
  view.controller_epoch = state.controller_epoch;
  view.partition_epoch = PartitionEpoch(state.zk_version);
  view.isr.assign(state.isr.begin(), state.isr.end());
  view.replicas.assign(state.replicas.begin(), state.replicas.end());
  view.offline_replicas.assign(state.offline_replicas.begin(), state.offline_replicas.end());
  view.distrusted.assign(state.distrusted.begin(), state.distrusted.end());
  view.recovering = state.is_recovering;
  view.eligibility = {{state.elr.begin(), state.elr.end()},
                      {state.last_known_elr.begin(), state.last_known_elr.end()},
                      state.shared_end,
                      state.min_isr,
                      state.outage_epoch,
                      state.is_restored,
                      {state.receivers.begin(), state.receivers.end()}};
  for (const auto& log : state.logs)
    view.logs.push_back({log.broker, log.last_epoch, log.end,
                         static_cast<LogIntegrity>(log.integrity), log.is_mismatched,
                         log.differs_at});
  for (const auto& full : state.full_replicas)
    view.full_replicas.push_back({full.broker, static_cast<SpaceLevel>(full.space_level)});
  return view;
}

BrokerView broker_of(const Broker& broker, int16_t version) {
  static constexpr std::string_view kProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT",
                                                    "SASL_SSL"};
  BrokerView view;
  view.id = broker.id;
  view.registration = broker.registration;
  view.has_heartbeats = broker.has_heartbeats;
  view.is_suspected = broker.is_suspected;
  if (broker.rack && version >= 2) view.rack = std::string(*broker.rack);
  if (version == 0)
    view.endpoints.push_back({"PLAINTEXT", std::string(broker.v0_host), broker.v0_port, 0});
  for (const auto& endpoint : broker.endpoints) {
    const auto protocol = static_cast<size_t>(endpoint.security_protocol);
    std::string listener(endpoint.listener);
    if (version < 3 && protocol < std::size(kProtocols)) listener = kProtocols[protocol];
    view.endpoints.push_back({std::move(listener), std::string(endpoint.host), endpoint.port,
                              endpoint.security_protocol});
  }
  return view;
}

}  // namespace

ClusterUpdate update_of(const UpdateMetadataRequest& request, int16_t version) {
  ClusterUpdate update;
  update.controller = request.controller_id;
  update.controller_epoch = request.controller_epoch;
  update.keeps_brokers = request.keeps_brokers;
  for (const Broker& broker : request.live_brokers)
    update.brokers.push_back(broker_of(broker, version));
  for (const auto& topic : request.topic_states) {
    TopicView view;
    view.name = topic.topic_name;
    view.id = topic.topic_id;
    for (const State& state : topic.partition_states)
      view.partitions.push_back(partition_of(state));
    update.topics.push_back(std::move(view));
  }
  for (const State& state : request.ungrouped_partition_states) {
    if (update.topics.empty() || update.topics.back().name != state.topic_name)
      update.topics.push_back({std::string(state.topic_name), {}, {}});
    update.topics.back().partitions.push_back(partition_of(state));
  }
  return update;
}

}  // namespace quokka
