#include "broker/insight/disk_monitor.h"

#include <algorithm>

#include "broker/log/log_directories.h"

namespace quokka {

void DiskMonitor::tick() {
  if (context_.is_stopping()) return;
  const MonoTime now = context_.loop().now();
  if (now < next_sample_ || !sampling_.is_due(now) || is_sampling_.exchange(true)) return;
  // A sample visits every log, so it is taken less often if there are very many.
  const auto logs = context_.services().get<LogDirectories>().logs().all();
  next_sample_ = now + Duration::micros(kPausePerLogUs * std::ssize(*logs));
  context_.pool().run([this] {
    sample();
    is_sampling_ = false;
  });
}

void DiskMonitor::sample() {
  std::map<std::string, DiskTrend::TopicBytes> sizes;
  auto& directories = context_.services().get<LogDirectories>();
  for (const DirectoryHealthPtr& each : directories.directories()) sizes[each->path()];
  const auto logs = directories.logs().all();
  for (const PartitionLogPtr& each : *logs) {
    const StateLock lock(*each->mutex);
    const Log& log = *each->log;
    sizes[log.files().health()->path()][each->partition.topic] += log.local().size_bytes();
  }
  std::map<std::string, DiskUsage> usage;
  for (auto& [path, topics] : sizes)
    usage[path] = trends_[path].on_sample(context_.loop().now(), std::move(topics));
  const MutexLock lock(mutex_);
  usage_ = std::move(usage);
}

std::vector<DiskFacts> DiskMonitor::facts() const {
  std::vector<DiskFacts> all;
  for (const DirectoryHealthPtr& each : context_.services().get<LogDirectories>().directories()) {
    if (each->offline()) continue;
    const SpaceStatus space = each->space().status();
    DiskFacts& facts = all.emplace_back(DiskFacts{context_.self(), each->path(), space.level,
                                                  space.is_nearly_full, space.disk.total_bytes,
                                                  space.disk.free_bytes, space.reserve_bytes});
    if (space.lacks_inodes) facts.free_inodes = space.disk.free_inodes;
    facts.failed_write = space.failed_write;
    const MutexLock lock(mutex_);
    if (const auto found = usage_.find(each->path()); found != usage_.end())
      facts.usage = found->second;
  }
  return all;
}

void DiskMonitor::collect(MetricSink& sink) const {
  constexpr int64_t kForecastSecondsMax = 30 * 86400;
  for (const DiskFacts& each : facts()) {
    const auto gauge = [&](std::string_view name, int64_t value, Labels labels = {}) {
      labels.insert(labels.begin(), {"logDirectory", each.path});
      sink.gauge("kafka_log_LogManager", name, labels, static_cast<double>(value));
    };
    gauge("LogDirectoryFull", each.level == SpaceLevel::ample ? 0 : 1);
    gauge("LogDirectoryNearlyFull", each.is_nearly_full ? 1 : 0);
    gauge("LogDirectoryFreeBytes", each.free_bytes);
    gauge("LogDirectoryReserveBytes", each.reserve_bytes);
    gauge("LogDirectorySecondsUntilFull",
          std::min(seconds_until_full(each).value_or(INT64_MAX), kForecastSecondsMax));
    for (const auto& [topic, rate] : each.usage.growing)
      gauge("LogDirectoryGrowthRate", rate, {{"topic", topic}});
  }
}

}  // namespace quokka
