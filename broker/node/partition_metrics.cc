#include "broker/node/partition_metrics.h"

#include <array>
#include <string>

#include "broker/log/log_metrics.h"
#include "broker/replica/under_replication.h"

namespace quokka {
namespace {

constexpr std::array<std::string_view, 6> kPartitionGauges{
    "ReplicasCount", "InSyncReplicasCount", "UnderReplicated", "UnderMinIsr",
    "AtMinIsr",      "LastStableOffsetLag"};
using PartitionGaugeValues = std::array<int64_t, kPartitionGauges.size()>;

struct PartitionGauges {
  std::string labels;
  PartitionGaugeValues values{};
};

Labels partition_labels(const TopicPartition& name) {
  return {{"topic", name.topic}, {"partition", std::to_string(name.partition.value)}};
}

// As in Kafka, only the leader reports the ISR, so that a sum counts each partition once.
PartitionGaugeValues partition_gauge_values(const Partition& partition) {
  const Partition::State state = partition.state();
  const Result<Partition::OffsetView> offsets = partition.offsets(LeaderEpoch(), false);
  return {static_cast<int64_t>(state.replicas),
          static_cast<int64_t>(state.in_sync),
          is_under_replicated(partition, state) ? 1 : 0,
          state.under_min_isr ? 1 : 0,
          state.at_min_isr ? 1 : 0,
          offsets ? offsets->high_watermark - offsets->last_stable_offset : 0};
}

// Samples of the same metric follow one another, because in_jmx_names() then looks up the new name
// once for all of them.
void write_partition_gauges(const std::vector<PartitionGauges>& partitions, MetricSink& sink) {
  std::string labels;
  for (size_t i = 0; i < kPartitionGauges.size(); ++i) {
    const std::string name = label_text(kPartitionGauges[i], {}) + ",";
    for (const PartitionGauges& each : partitions) {
      labels.assign(name).append(each.labels);
      sink.gauge_of_text("kafka_cluster_Partition", labels, static_cast<double>(each.values[i]));
    }
  }
}

}  // namespace

std::vector<PartitionMetrics::FailedReplica> PartitionMetrics::last_values(
    const std::vector<TopicPartition>& partitions) const {
  std::vector<FailedReplica> failed;
  for (const TopicPartition& name : partitions) {
    const PartitionPtr partition = replicas_.find(name.topic, name.partition);
    if (!partition) continue;
    const Partition::State state = partition->state();
    failed.push_back({name, state.bytes, state.log_start, state.log_end});
  }
  return failed;
}

void PartitionMetrics::keep(const std::vector<FailedReplica>& failed) {
  MutexLock lock(mutex_);
  failed_.insert(failed_.end(), failed.begin(), failed.end());
}

void PartitionMetrics::collect(MetricSink& sink) const {
  std::vector<FailedReplica> failed;
  {
    MutexLock lock(mutex_);
    failed = failed_;
  }
  // The replica may have been deleted or reassigned since its directory failed.
  std::erase_if(failed,
                [this](const FailedReplica& each) { return !replicas_.is_offline(each.name); });

  collect_log_metrics(logs_, sink);
  std::vector<PartitionGauges> partitions;
  for (const PartitionPtr& each : replicas_.all())
    partitions.push_back(
        {label_text("", partition_labels(each->name())), partition_gauge_values(*each)});
  for (const FailedReplica& each : failed) {
    const Labels labels = partition_labels(each.name);
    partitions.push_back({label_text("", labels), {}});
    if (logs_.find(each.name)) continue;  // a copy in another directory has replaced the log
    sink.gauge("kafka_log_Log", "Size", labels, static_cast<double>(each.bytes));
    sink.gauge("kafka_log_Log", "LogStartOffset", labels,
               static_cast<double>(each.log_start.value));
    sink.gauge("kafka_log_Log", "LogEndOffset", labels, static_cast<double>(each.log_end.value));
  }
  write_partition_gauges(partitions, sink);
}

}  // namespace quokka
