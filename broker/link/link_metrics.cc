#include "broker/link/link_metrics.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace quokka::links {

LinkMetrics::LinkMetrics(Registry& registry)
    : registry_(registry),
      collector_(registry.collect([this](MetricSink& sink) { collect(sink); })) {
  registry.describe(kLinkFamily,
                    "The lag, state and traffic of the mirrored partitions that this broker leads, "
                    "and on the controller the protection of each link and the age of its syncs");
}

void LinkMetrics::set_progress(const Link& link, const std::vector<MirrorProgress>& mirrors) {
  std::map<Uuid, const MirrorProgress*> by_id;
  for (const MirrorProgress& each : mirrors) by_id[each.mirror] = &each;
  std::map<std::string, TopicFigures> topics;
  for (const auto& [topic, mirror] : link.mirrors) {
    const auto found = by_id.find(mirror.id);
    if (found == by_id.end() || !mirror.is_fetched()) continue;
    TopicFigures& figures = topics[topic];
    figures.is_paused = mirror.is_paused || link.state == LinkState::paused;
    for (PartitionProgress each : found->second->partitions) {
      each.hide_unproven_lag();
      figures.is_known = figures.is_known && each.lag_records >= 0;
      figures.lag_records += std::max<int64_t>(0, each.lag_records);
      figures.lag_ms = std::max(figures.lag_ms, each.lag_ms);
      if (each.phase == PartitionPhase::stalled) ++figures.stalled;
      if (each.phase == PartitionPhase::stopped || each.phase == PartitionPhase::detached)
        ++figures.stopped;
    }
  }
  const auto bytes_in = registry_.shared_meter(kLinkFamily, kBytesInMetric, {{"link", link.name}});
  const MutexLock lock(mutex_);
  links_[link.name].bytes_in = bytes_in;
  links_[link.name].topics = std::move(topics);
}

void LinkMetrics::set_report(const std::string& link, std::optional<LinkReport> report) {
  const MutexLock lock(mutex_);
  links_[link].report = std::move(report);
}

void LinkMetrics::keep_only(const LinkTable& links) {
  std::vector<std::string> removed;
  {
    const MutexLock lock(mutex_);
    for (const auto& [link, figures] : links_)
      if (!links.contains(link)) removed.push_back(link);
    for (const std::string& link : removed) links_.erase(link);
  }
  for (const std::string& link : removed)
    registry_.remove_series(kLinkFamily, kBytesInMetric, {{"link", link}});
}

MetricHistory::Mirroring LinkMetrics::totals(MonoTime now) const {
  MetricHistory::Mirroring all{now};
  std::vector<int64_t> lags, ages;
  const MutexLock lock(mutex_);
  for (const auto& [link, figures] : links_) {
    if (figures.bytes_in) all.bytes += figures.bytes_in->count();
    if (!figures.report) continue;
    const size_t earlier = ages.size();
    for (const MirrorReport& mirror : figures.report->mirrors)
      if (mirror.protection.risk != Risk::promoted) ages.push_back(mirror.protection.age_ms);
    if (ages.size() > earlier) lags.push_back(figures.report->lag_records);
  }
  if (ages.empty()) return all;
  if (std::ranges::min(lags) >= 0) all.lag_records = std::reduce(lags.begin(), lags.end());
  if (std::ranges::min(ages) >= 0) all.recovery_point_ms = std::ranges::max(ages);
  return all;
}

void LinkMetrics::collect(MetricSink& sink) const {
  const MutexLock lock(mutex_);
  for (const auto& [link, figures] : links_) {
    for (const auto& [topic, each] : figures.topics) {
      const Labels labels{{"link", link}, {"topic", topic}};
      if (each.is_known || each.lag_records > 0)
        sink.gauge(kLinkFamily, "LagRecords", labels, static_cast<double>(each.lag_records));
      if (each.is_known || each.lag_ms > 0)
        sink.gauge(kLinkFamily, "LagSeconds", labels, static_cast<double>(each.lag_ms) / 1000);
      sink.gauge(kLinkFamily, "StoppedPartitions", labels, static_cast<double>(each.stopped));
      sink.gauge(kLinkFamily, "StalledPartitions", labels, static_cast<double>(each.stalled));
      sink.gauge(kLinkFamily, "Paused", labels, each.is_paused ? 1 : 0);
    }
    if (!figures.report) continue;
    const LinkReport& report = *figures.report;
    if (report.state <= LinkState::paused)
      sink.gauge(kLinkFamily, "Protected", {{"link", link}}, report.is_protected ? 1 : 0);
    sink.gauge(kLinkFamily, "SplitTopics", {{"link", link}},
               static_cast<double>(std::ranges::count(report.gaps, "link-split", &LinkGap::kind)));
    for (const MirrorReport& mirror : report.mirrors)
      if (mirror.protection.age_ms >= 0)
        sink.gauge(kLinkFamily, "RecoveryPointSeconds", {{"link", link}, {"topic", mirror.topic}},
                   static_cast<double>(mirror.protection.age_ms) / 1000);
    for (const SyncReport& sync : report.syncs)
      sink.gauge(kLinkFamily, "SyncAgeSeconds", {{"link", link}, {"sync", sync.name}},
                 static_cast<double>(sync.age_ms) / 1000);
  }
}

}  // namespace quokka::links
