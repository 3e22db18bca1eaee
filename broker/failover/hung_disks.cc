#include "broker/failover/hung_disks.h"

#include <algorithm>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/base/timer_grid.h"

namespace quokka {
namespace {

constexpr Duration kHangTimeWithoutFailover = Duration::seconds(5);

// Errors do not matter here, because a call that fails does not hang.
void write_probe(Disk& disk, const std::string& directory, PendingOperations& calls) {
  const std::string path = directory + "/" + std::string(DirectorySpace::kProbeFile);
  PendingOperations::Operation call = calls.begin();
  const auto file = disk.open(path, Disk::Open::create_empty);
  if (!file) return;
  call = calls.begin();
  const Status written = (*file)->write_at(bytes_of(path), 0);
  call = calls.begin();
  if (written) (void)(*file)->sync();
  call = calls.begin();
  (void)disk.remove(path);
}

}  // namespace

HungDiskMonitor::HungDiskMonitor(Ports ports, OnSampled on_sampled)
    : ports_(ports), on_sampled_(std::move(on_sampled)), scope_(ports.loop) {
  for (const DirectoryHealthPtr& health : ports.directories.directories())
    watched_.push_back({health});
}

Duration HungDiskMonitor::hang_time() const {
  return timing_.is_on() ? timing_.hung_disk() : kHangTimeWithoutFailover;
}

void HungDiskMonitor::set_timing(FailoverTiming timing) {
  if (timing != std::exchange(timing_, timing) && next_sample_.is_pending()) start();
}

void HungDiskMonitor::start() {
  const Duration interval{hang_time().us / DiskWatch::kSamplesPerHang};
  next_sample_.call_at(next_multiple(ports_.loop.now(), interval), [this] { sample(); });
}

void HungDiskMonitor::stop() {
  scope_.close();
  for (const Watched& each : watched_)
    if (!each.health->hangs()) each.health->activity().condition = DiskCondition::responsive;
}

void HungDiskMonitor::sample() {
  bool has_recovered = false;
  for (Watched& each : watched_) has_recovered = sample_directory(each) || has_recovered;
  update_report();
  start();
  on_sampled_(has_recovered);
}

bool HungDiskMonitor::sample_directory(Watched& watched) {
  DiskActivity& activity = watched.health->activity();
  const std::string& path = watched.health->path();
  if (watched.health->offline()) {
    // The controller has moved its work already, and it is never used again.
    watched.watch = {};
    activity.condition = DiskCondition::responsive;
    activity.is_reported = false;
    return false;
  }
  if (watched.watch.on_sample(
          {activity.simple.sample(), activity.compound.sample(), watched.probe_calls->sample()})) {
    scope_.on_pool(
        ports_.pool,
        [&disk = ports_.disk, path, calls = watched.probe_calls] {
          write_probe(disk, path, *calls);
          return true;
        },
        [&watched](bool) { watched.watch.on_probe_ended(); });
  }
  const bool hangs = watched.watch.condition() == DiskCondition::hanging;
  const bool hung = watched.health->hangs();
  activity.is_reported = watched.watch.is_reported() && timing_.is_on();
  activity.condition = watched.watch.condition();
  if (hangs && !hung)
    log_error(
        "Log directory {} hangs: a write or fsync has been blocked for {} ms. Its followers pause, "
        "and it gets no new logs until it responds. Check that disk with dmesg and iostat",
        path, hang_time().to_millis());
  if (hangs || !hung) return false;
  log_info("Log directory {} responds again, and its followers resume", path);
  ++activity.recoveries;
  return true;
}

void HungDiskMonitor::update_report() {
  HungDisks disks;
  bool is_partial = false;
  for (const Watched& each : watched_) {
    if (each.watch.is_reported())
      disks.directories.push_back(each.health->path());
    else if (!each.health->offline())
      is_partial = true;
  }
  if (disks.directories.empty() || !timing_.is_on()) {
    report_.reset();
    reported_logs_.reset();
    return;
  }
  const auto logs = is_partial ? ports_.directories.logs().all() : nullptr;
  if (report_ && report_->disks.directories == disks.directories && logs == reported_logs_) return;
  reported_logs_ = logs;
  if (logs) {
    disks.partitions.emplace();
    for (const PartitionLogPtr& log : *logs)
      if (std::ranges::contains(disks.directories, log->health()->path()))
        disks.partitions->insert(disks.partitions->end(), log->partition);
  }
  if (report_ && report_->disks == disks) return;
  // The age is part of the znode's name. The offset keeps a new report from getting the name of an
  // earlier one, whose znode may not have been deleted yet.
  const MonoTime now = ports_.loop.now();
  if (!report_) hangs_since_ = now - hang_time() - Duration::millis(hangs_++ % 100);
  const int64_t age_ms_min = report_ ? report_->age.to_millis() + 1 : 0;
  report_ = Report{std::move(disks),
                   Duration::millis(std::max(age_ms_min, (now - hangs_since_).to_millis()))};
}

}  // namespace quokka
