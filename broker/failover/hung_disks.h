// Finds the log directories of this broker whose disks hang.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/failover/disk_watch.h"
#include "broker/log/log_directories.h"
#include "coord/failover/timing.h"
#include "coord/znodes/failure_report.h"
#include "protocol/base/scope.h"

namespace quokka {

// Samples the operations in progress on each log directory, every 250 ms by default. It publishes
// the conclusion of each DiskWatch in DiskActivity::condition and in report(). It takes no lock
// that is held during disk I/O. Only probes need the pool, so a blocked append is found even if the
// pool is full.
//
// FailoverSubsystem owns it and calls it on the coordination loop.
class HungDiskMonitor {
 public:
  // They must outlive the monitor, and the disk must outlive the pool's work.
  struct Ports {
    Loop& loop;
    Pool& pool;
    Disk& disk;
    LogDirectories& directories;
  };
  struct Report {
    HungDisks disks;
    // How long the hang had lasted when `disks` last changed. It is part of the znode's name, so
    // each new list of disks gets a greater age.
    Duration age;
  };
  // `has_recovered` is true if a directory has ceased to hang with this sample.
  using OnSampled = Function<void(bool has_recovered)>;

  HungDiskMonitor(Ports ports, OnSampled on_sampled);

  // While failover is off, disks are watched with the default times, but nothing is reported.
  void set_timing(FailoverTiming timing);
  void start();
  // Afterwards no directory counts as slow, because nothing would end that condition.
  void stop();

  const std::optional<Report>& report() const { return report_; }

 private:
  struct Watched {
    DirectoryHealthPtr health;
    DiskWatch watch{};
    // The probe shares it, because it may outlive the monitor.
    std::shared_ptr<PendingOperations> probe_calls = std::make_shared<PendingOperations>();
  };

  Duration hang_time() const;
  void sample();
  // Returns true if the directory has ceased to hang.
  bool sample_directory(Watched& watched);
  void update_report();

  const Ports ports_;
  OnSampled on_sampled_;
  FailoverTiming timing_;
  std::vector<Watched> watched_;  // Its size is constant.
  std::optional<Report> report_;
  std::shared_ptr<const std::vector<PartitionLogPtr>> reported_logs_;  // all, as of report_
  MonoTime hangs_since_;
  int64_t hangs_ = 0;
  Scope scope_;
  Scope::Timer next_sample_{scope_};
};

}  // namespace quokka
