// The subsystem for state that request handlers share.
#pragma once

#include "broker/fetch/fetch_reader.h"
#include "broker/metrics/traffic.h"
#include "broker/request/client_loads.h"
#include "broker/request/heavy_work.h"
#include "broker/request/scratch_pool.h"
#include "broker/subsystem/node_context.h"
#include "broker/topics/topic_creation.h"

namespace quokka {

// Owns the parts that exist only to serve clients' requests: the fetch reader with its sessions
// and sources, traffic meters, scratch buffers and topic creation. The node owns it and calls it on
// the coordination loop.
class RequestSubsystem final : public Subsystem {
 public:
  explicit RequestSubsystem(NodeContext& context);

  void tick() override;

 private:
  void update_metrics();

  NodeContext& context_;
  Traffic traffic_;
  FetchSessions fetch_sessions_;
  FetchReader fetch_reader_;
  ScratchPool scratches_;
  const HeavyWork heavy_work_ = context_.ports().heavy_work;
  ClientLoads client_loads_;
  TopicCreator topic_creator_;
  TickInterval rate_measurement_{MetricHistory::kInterval};
  TickInterval deleted_topics_check_{Duration::seconds(30)};
};

}  // namespace quokka
