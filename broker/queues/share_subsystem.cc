#include "broker/queues/share_subsystem.h"

#include "broker/queues/dead_letter_ports.h"

namespace quokka {
namespace {

std::vector<Loop*> event_loops_of(const NodeContext& context) {
  std::vector<Loop*> loops;
  for (const LoopWithStreams& each : context.ports().loops) loops.push_back(&each.loop);
  return loops;
}

SharePorts share_ports(NodeContext& context, DeadLetterWriter& dead_letters) {
  const Services& services = context.services();
  return {services.get<ReplicaTable>(),    context.view(),
          services.get<FetchReader>(),     services.get<const GroupConfigs>(),
          services.get<ShareStateStore>(), dead_letters};
}

}  // namespace

ShareSubsystem::ShareSubsystem(NodeContext& context, Insight& insight)
    : dead_letters_(dead_letter_settings(context), dead_letter_ports(context)),
      delivery_(event_loops_of(context), share_ports(context, dead_letters_),
                context.config().group_share_max_share_sessions),
      monitor_(context.self(), context.loop(), delivery_),
      inspector_(context, insight) {
  context.services().provide(delivery_, inspector_);
  context.metrics().collect([this](MetricSink& sink) { monitor_.collect(sink); });
  context.metrics().describe(
      "kafka_server_ShareGroupMetrics",
      "Records that this broker has delivered to share groups, and their outcomes");
  context.metrics().describe("kafka_server_SharePartitionMetrics",
                             "Records of one partition and share group: those in flight, and the "
                             "outcomes since the leader loaded it");
  context.metrics().describe(
      "kafka_server_ShareSessionCache",
      "The share sessions on this broker, and the partitions that they fetch");
}

}  // namespace quokka
