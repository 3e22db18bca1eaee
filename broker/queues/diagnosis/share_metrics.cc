#include "broker/queues/diagnosis/share_metrics.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace quokka {
namespace share_metrics {
namespace {

constexpr std::string_view kGroups = "kafka_server_ShareGroupMetrics",
                           kPartitions = "kafka_server_SharePartitionMetrics",
                           kSessions = "kafka_server_ShareSessionCache";

void write_count(MetricSink& sink, std::string_view family, std::string_view name,
                 const Labels& labels, int64_t count) {
  sink.sample(family, "Count", label_text(name, labels), static_cast<double>(count));
}

void write_counts(MetricSink& sink, std::string_view family, const Labels& labels,
                  const DeliveryCounts& counts) {
  write_count(sink, family, "DeliveriesPerSec", labels, counts.delivered);
  write_count(sink, family, "RedeliveriesPerSec", labels, counts.redelivered);
  write_count(sink, family, "AcquisitionLockTimeoutPerSec", labels, counts.lock_timeouts);
  write_count(sink, family, "DeliveryLimitReachedPerSec", labels, counts.exhausted);
  write_count(sink, family, "DeadLettersPerSec", labels, counts.dead_letters);
  const std::pair<const char*, int64_t> acknowledgements[] = {{"Accept", counts.accepted},
                                                              {"Release", counts.released},
                                                              {"Reject", counts.rejected},
                                                              {"Renew", counts.renewed}};
  Labels with_type = labels;
  with_type.emplace_back("ackType", "");
  for (const auto& [type, count] : acknowledgements) {
    with_type.back().second = type;
    write_count(sink, family, "RecordAcknowledgementsPerSec", with_type, count);
  }
}

// The choice is stable, so that series do not come and go. Partitions that an alert needs come
// first.
std::vector<const SharePartitionStatus*> shown_partitions(const ShareStatus& status) {
  // A deleted topic and its successor of the same name must not give two equal series.
  std::map<std::tuple<std::string_view, std::string_view, PartitionIndex>,
           const SharePartitionStatus*>
      by_name;
  for (const SharePartitionStatus& each : status.partitions)
    by_name[{each.key.group, each.topic, each.key.partition}] = &each;
  std::vector<const SharePartitionStatus*> shown;
  for (const auto& each : by_name) shown.push_back(each.second);
  std::stable_partition(shown.begin(), shown.end(), [](const SharePartitionStatus* each) {
    return !each->dead_letter_error.empty();
  });
  shown.resize(std::min(shown.size(), kSharePartitionsInMetricsMax));
  return shown;
}

}  // namespace
}  // namespace share_metrics

void write_share_metrics(const ShareStatus& status, MetricSink& sink) {
  using share_metrics::kGroups;
  using share_metrics::kPartitions;
  using share_metrics::kSessions;
  int64_t fetched = 0;
  for (const SharePartitionStatus& each : status.partitions) fetched += each.sessions;
  sink.gauge(kSessions, "ShareSessionsCount", {}, static_cast<double>(status.sessions));
  sink.gauge(kSessions, "SharePartitionsCount", {}, static_cast<double>(fetched));
  share_metrics::write_counts(sink, kGroups, {}, status.counts);

  const std::vector<const SharePartitionStatus*> shown = share_metrics::shown_partitions(status);
  sink.gauge(kGroups, "OmittedSharePartitions", {},
             static_cast<double>(status.partitions.size() - shown.size()));
  std::map<std::string, int64_t> dead_letters;
  for (const SharePartitionStatus* each : shown) {
    const Labels labels{{"group", each->key.group},
                        {"topic", each->topic},
                        {"partition", std::to_string(each->key.partition.value)}};
    sink.gauge(kPartitions, "InFlightMessageCount", labels, static_cast<double>(each->in_flight));
    sink.gauge(kPartitions, "FailedDeadLetters", labels,
               each->dead_letter_error.empty() ? 0 : static_cast<double>(each->archiving));
    share_metrics::write_counts(sink, kPartitions, labels, each->counts);
    dead_letters[each->key.group] += each->counts.dead_letters;
  }
  for (const auto& [group, count] : dead_letters)
    share_metrics::write_count(sink, kGroups, "DeadLetterQueueRecordCount", {{"group", group}},
                               count);
}

}  // namespace quokka
