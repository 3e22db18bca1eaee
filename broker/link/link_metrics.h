// The metrics of links: the lag of the partitions that this broker leads, and on the controller the
// protection and the age of each sync.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/metrics/history.h"
#include "broker/metrics/registry.h"
#include "coord/link/command.h"
#include "protocol/base/mutex.h"

namespace quokka::links {

inline constexpr char kLinkFamily[] = "kafka_server_Link", kBytesInMetric[] = "BytesInPerSec";

// LinkSubsystem owns it and updates it on the coordination loop. Scrapes read it on another thread.
class LinkMetrics {
 public:
  explicit LinkMetrics(Registry& registry);
  ~LinkMetrics() { registry_.remove_collector(collector_); }
  LinkMetrics(const LinkMetrics&) = delete;
  LinkMetrics& operator=(const LinkMetrics&) = delete;

  void set_progress(const Link& link, const std::vector<MirrorProgress>& mirrors);
  // Only the controller has a report.
  void set_report(const std::string& link, std::optional<LinkReport> report);
  // Removes the series of all other links.
  void keep_only(const LinkTable& links);
  MetricHistory::Mirroring totals(MonoTime now) const;

 private:
  struct TopicFigures {
    int64_t lag_records = 0, lag_ms = 0, stopped = 0, stalled = 0;
    bool is_paused = false, is_known = true;
  };
  struct LinkFigures {
    std::map<std::string, TopicFigures> topics;
    std::optional<LinkReport> report;
    std::shared_ptr<Meter> bytes_in;
  };

  void collect(MetricSink& sink) const EXCLUDES(mutex_);

  Registry& registry_;
  mutable Mutex mutex_;
  std::map<std::string, LinkFigures> links_ GUARDED_BY(mutex_);
  const uint64_t collector_;
};

}  // namespace quokka::links
