#include "broker/node/request_subsystem.h"

#include <algorithm>

#include "broker/fetch/segment_source.h"
#include "broker/node/deleted_topics.h"

namespace quokka {
namespace {

FetchSessions::Settings fetch_session_settings(const BrokerConfig& config) {
  FetchSessions::Settings settings;
  settings.sessions_max =
      static_cast<size_t>(std::max(0, config.max_incremental_fetch_session_cache_slots));
  // A follower must not appear to lag only because its session skipped idle partitions.
  settings.quiet_max =
      std::min(settings.quiet_max, Duration::millis(config.replica_lag_time_max_ms / 3));
  return settings;
}

}  // namespace

RequestSubsystem::RequestSubsystem(NodeContext& context)
    : context_(context),
      traffic_(context.metrics()),
      fetch_sessions_(fetch_session_settings(context.config()), context.ports().random),
      fetch_reader_(context.self(), context.services().get<ReplicaTable>(), context.view(),
                    context.services().get<ReplicationThrottle>(), fetch_sessions_,
                    context.ports().cold_reads),
      topic_creator_({context.loop(), context.services().get<ZookeeperSession>(),
                      context.configuration(), context.view(), context.ports().random}) {
  fetch_reader_.add_source(std::make_unique<SegmentSource>());
  context.services().provide(traffic_, fetch_reader_, scratches_, topic_creator_);
}

void RequestSubsystem::tick() {
  if (deleted_topics_check_.is_due(context_.loop().now()))
    forget_meters_of_deleted_topics(*context_.view().get(), traffic_);
}

}  // namespace quokka
