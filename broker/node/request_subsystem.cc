#include "broker/node/request_subsystem.h"

#include <algorithm>

#include "broker/disk/cold_read_pool.h"
#include "broker/fetch/segment_source.h"
#include "broker/node/deleted_topics.h"
#include "coord/session/paced_session.h"

namespace quokka {
namespace {

FetchSessions::Settings fetch_session_settings(const BrokerConfig& config) {
  FetchSessions::Settings settings;
  settings.sessions_max =
      static_cast<size_t>(std::max(0, config.max_incremental_fetch_session_cache_slots));
  // A follower must not appear to lag only because its session skipped idle partitions.
  settings.quiet_max =
      std::min(settings.quiet_max, Duration::millis(config.replica_lag_time_max_ms / 3));
  settings.idle_max =
      std::min(settings.idle_max, Duration::millis(config.replica_lag_time_max_ms / 2));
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
                      context.services().get<PacedSession>(), context.configuration(),
                      context.view(), context.ports().random, context.services().get<Balancer>(),
                      context.services().get<const Kafka4Features>().offered,
                      context.services().get<const Kafka4Features>().gate}) {
  fetch_reader_.add_source(std::make_unique<SegmentSource>());
  topic_creator_.placer().set_tiering_gate(context.services().get<const TieringGate>());
  context.services().provide(traffic_, fetch_reader_, scratches_, topic_creator_);
  context.services().provide(heavy_work_, client_loads_);
  update_metrics();
}

void RequestSubsystem::update_metrics() {
  Registry& metrics = context_.metrics();
  const auto set = [&](const char* family, const char* name, size_t value) {
    metrics.gauge(family, name).set(static_cast<int64_t>(value));
  };
  const auto advance = [&](const char* family, const char* name, uint64_t total) {
    Meter& meter = metrics.meter(family, name);
    meter.mark(total - meter.count());
  };
  const char* const sessions = "kafka_server_FetchSessionCache";
  set(sessions, "NumIncrementalFetchSessions", fetch_sessions_.size());
  set(sessions, "NumIncrementalFetchPartitionsCached", fetch_sessions_.partitions());
  advance(sessions, "IncrementalFetchSessionEvictionsPerSec", fetch_sessions_.evictions());
  const char* const pool = "kafka_server_ColdReadPool";
  const ColdReadPool& cold_reads = context_.ports().cold_reads;
  set(pool, "PendingReads", cold_reads.pending());
  advance(pool, "ReadsPerSec", cold_reads.accepted());
  advance(pool, "RejectedReadsPerSec", cold_reads.rejected());
}

void RequestSubsystem::tick() {
  update_metrics();
  const MonoTime now = context_.loop().now();
  if (rate_measurement_.is_due(now)) traffic_.measure_rates(now);
  if (deleted_topics_check_.is_due(now))
    forget_meters_of_deleted_topics(*context_.view().get(), traffic_);
}

}  // namespace quokka
