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

ShareSubsystem::ShareSubsystem(NodeContext& context)
    : dead_letters_(dead_letter_settings(context), dead_letter_ports(context)),
      delivery_(event_loops_of(context), share_ports(context, dead_letters_),
                context.config().group_share_max_share_sessions) {
  context.services().provide(delivery_, static_cast<ShareStatusSource&>(delivery_));
}

}  // namespace quokka
