#include "broker/remote/diagnosis/tiering_metrics.h"

#include <algorithm>

#include "protocol/objects/object_store.h"

namespace quokka {
namespace {

static_assert(kFullStoreCode == kStoreFull);

struct TierTotals {
  void add(const PartitionTiering& partition) {
    lag_bytes += partition.lag_bytes;
    lag_segments += partition.lag_segments;
    bytes += std::max<int64_t>(partition.remote_bytes, 0);
    segments += std::max<int64_t>(partition.remote_segments, 0);
    if (!partition.is_paused) lag_time = std::max(lag_time, partition.lag_time);
  }

  void write(const Labels& labels, MetricSink& sink) const {
    const auto gauge = [&](std::string_view name, int64_t value) {
      sink.gauge("kafka_server_BrokerTopicMetrics", name, labels, static_cast<double>(value));
    };
    gauge("RemoteCopyLagBytes", lag_bytes);
    gauge("RemoteCopyLagSegments", lag_segments);
    gauge("RemoteCopyLagSeconds", lag_time.to_millis() / 1000);
    gauge("RemoteLogSizeBytes", bytes);
    gauge("RemoteLogMetadataCount", segments);
  }

  int64_t lag_bytes = 0, lag_segments = 0, bytes = 0, segments = 0;
  Duration lag_time;
};

}  // namespace

void write_tiering_metrics(const TieringFacts& facts, MetricSink& sink) {
  if (facts.store.url.empty()) return;
  TierTotals all;
  std::map<std::string, TierTotals> topics;
  int failing = 0, conflicting = 0, with_set_aside = 0;
  for (const PartitionTiering& each : facts.disabled)
    if (each.error) ++failing;
  for (const PartitionTiering& each : facts.partitions) {
    if (each.error || each.read_error || each.awaits_manifest) ++failing;
    if (each.conflict) ++conflicting;
    if (each.set_aside) ++with_set_aside;
    if (!each.is_leader) continue;
    all.add(each);
    topics[each.partition.topic].add(each);
  }
  all.write({}, sink);
  for (const auto& [topic, totals] : topics) totals.write({{"topic", topic}}, sink);

  constexpr std::string_view kManager = "kafka_log_remote_RemoteLogManager";
  sink.gauge(kManager, "StoreAvailable", {}, facts.store.error ? 0 : 1);
  sink.gauge(kManager, "StoreFull", {}, full_store_error(facts) ? 1 : 0);
  sink.gauge(kManager, "FailingPartitions", {}, failing);
  sink.gauge(kManager, "ConflictingPartitions", {}, conflicting);
  sink.gauge(kManager, "PartitionsWithSetAsideRecords", {}, with_set_aside);
  sink.gauge(kManager, "TopicDeletionFails", {}, facts.topic_deletion_error ? 1 : 0);
  for (const auto& [path, forecast] : facts.forecasts)
    sink.gauge(kManager, "SecondsUntilDiskFull", {{"logDirectory", path}},
               forecast.seconds_until_full());
}

}  // namespace quokka
