#include "broker/insight/lag_metrics.h"

#include <string>
#include <string_view>

namespace quokka {
namespace {

// The label `group` is that of the leaders' metrics, so that queries can join them.
void write_backlog_metrics(const GroupLag& group, bool is_outdated, size_t& series,
                           MetricSink& sink) {
  constexpr std::string_view kFamily = "kafka_sharegroup";
  if (group.state != kUnknownGroupState)
    sink.sample(kFamily, "members", label_text("", {{"group", group.group}}),
                static_cast<double>(group.members));
  for (const TopicLag& topic : group.topics) {
    const bool has_not_started = !topic.records && topic.unknown_partitions == 0;
    if (has_not_started || ++series > kLagSeriesMax) continue;
    const std::string labels = label_text("", {{"group", group.group}, {"topic", topic.topic}});
    if (topic.records) sink.sample(kFamily, "backlog", labels, static_cast<double>(*topic.records));
    if (topic.seconds) sink.sample(kFamily, "backlog_seconds", labels, *topic.seconds);
    sink.sample(kFamily, "backlog_incomplete", labels, is_outdated || topic.is_incomplete ? 1 : 0);
    sink.sample(kFamily, "start_offsets", labels, static_cast<double>(topic.committed_sum));
  }
}

}  // namespace

void write_lag_metrics(const LagReport& report, bool is_outdated,
                       const std::function<bool(const GroupLag&)>& is_reported, MetricSink& sink) {
  constexpr std::string_view kFamily = "kafka_consumergroup";
  size_t series = 0;
  for (const GroupLag& group : report.groups) {
    if (!is_reported(group)) continue;
    if (group.is_share) {
      write_backlog_metrics(group, is_outdated, series, sink);
      continue;
    }
    if (group.state != kUnknownGroupState)
      sink.sample(kFamily, "members", label_text("", {{"consumergroup", group.group}}),
                  static_cast<double>(group.members));
    for (const TopicLag& topic : group.topics) {
      const bool has_no_commit = !topic.records && topic.unknown_partitions == 0;
      if (has_no_commit || ++series > kLagSeriesMax) continue;
      const std::string labels =
          label_text("", {{"consumergroup", group.group}, {"topic", topic.topic}});
      if (topic.records) sink.sample(kFamily, "lag", labels, static_cast<double>(*topic.records));
      if (topic.seconds) sink.sample(kFamily, "lag_seconds", labels, *topic.seconds);
      sink.sample(kFamily, "lag_incomplete", labels, is_outdated || topic.is_incomplete ? 1 : 0);
    }
  }
  const bool omits_groups =
      is_outdated || series > kLagSeriesMax || !report.incomplete_reason.empty();
  sink.sample(kFamily, "list_incomplete", "", omits_groups ? 1 : 0);
}

}  // namespace quokka
