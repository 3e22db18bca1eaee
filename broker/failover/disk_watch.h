// Decides when the disk of a log directory hangs, and when it works again. PURE.
#pragma once

#include <cstdint>

#include "broker/log/disk_condition.h"

namespace quokka {

// All times are numbers of samples, so a pause of the whole process counts as one interval.
//
// The disk hangs if a simple operation has been blocked for kSamplesPerHang. A compound one hangs
// only if one system call of a probe, which is a small write and its fsync, has been blocked for as
// long. A probe that waits for a thread proves nothing, because other work can fill the pool.
//
// The disk is used again when nothing is blocked and a probe has ended, however slowly, because
// min.insync.replicas may need its followers. The report stands until several probes have been
// quick, and twice as many after each relapse. Followers copy records during that time, so a disk
// that still fails real writes stays reported.
//
// HungDiskMonitor owns one for each log directory, and calls it on the coordination loop.
class DiskWatch {
 public:
  static constexpr int64_t kSamplesPerHang = 20;
  static constexpr int64_t kSamplesBetweenProbes = 4;
  static constexpr int64_t kProbesToRecover = 5;

  // The results of PendingOperations::sample for DiskActivity and for the calls of the probe.
  struct Ages {
    int64_t simple = 0;
    int64_t compound = 0;
    int64_t probe = 0;
  };

  // Returns true if the caller must start a probe, and call on_probe_ended() after it.
  [[nodiscard]] bool on_sample(Ages ages);
  void on_probe_ended();

  DiskCondition condition() const { return condition_; }
  bool is_reported() const { return is_reported_; }

 private:
  void update_report(bool hangs);

  DiskCondition condition_ = DiskCondition::responsive;
  bool is_reported_ = false;
  bool is_probing_ = false;
  bool is_probe_quick_ = false;  // no simple operation or probe call was slow during the probe
  bool has_hung_since_probe_began_ = false;
  bool awaits_probe_ = false;  // no whole probe has run since the disk last hung
  int64_t since_probe_ = kSamplesPerHang;
  int64_t quick_probes_ = 0;  // in a row
  int64_t probes_needed_ = 0;
  int64_t since_report_ = 0;
};

}  // namespace quokka
