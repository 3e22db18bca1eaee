#include "broker/failover/disk_watch.h"

#include <algorithm>

namespace quokka {
namespace {

constexpr int64_t kSlowFrom = DiskWatch::kSamplesPerHang / 5;
constexpr int64_t kProbeFrom = DiskWatch::kSamplesPerHang / 10;
// A disk has to be clearly faster than the limit to recover, or one near the limit would flap.
constexpr int64_t kQuickBelow = DiskWatch::kSamplesPerHang * 3 / 4;
constexpr int64_t kProbesToRecoverMax = DiskWatch::kProbesToRecover * 16;
constexpr int64_t kRelapseWithin = DiskWatch::kSamplesPerHang * 120;

}  // namespace

bool DiskWatch::on_sample(Ages ages) {
  ++since_probe_;
  const int64_t blocked = std::max(ages.simple, std::min(ages.compound, ages.probe));
  const bool hangs = blocked >= kSamplesPerHang;
  if (std::max(ages.simple, ages.probe) >= kQuickBelow) {
    quick_probes_ = 0;
    is_probe_quick_ = false;
  }
  if (hangs) awaits_probe_ = has_hung_since_probe_began_ = true;
  if (awaits_probe_)
    condition_ = DiskCondition::hanging;
  else
    condition_ = blocked >= kSlowFrom ? DiskCondition::slow : DiskCondition::responsive;
  update_report(hangs);

  const bool wants_probe = !hangs && (is_reported_ || ages.compound >= kProbeFrom);
  if (!wants_probe || is_probing_ || since_probe_ < kSamplesBetweenProbes) return false;
  is_probing_ = true;
  is_probe_quick_ = true;
  has_hung_since_probe_began_ = false;
  return true;
}

void DiskWatch::update_report(bool hangs) {
  if (is_reported_) {
    is_reported_ = quick_probes_ < probes_needed_;
    return;
  }
  if (++since_report_ > kRelapseWithin) probes_needed_ = 0;
  if (!hangs) return;
  is_reported_ = true;
  since_report_ = 0;
  probes_needed_ = std::clamp(2 * probes_needed_, kProbesToRecover, kProbesToRecoverMax);
}

void DiskWatch::on_probe_ended() {
  if (is_probe_quick_) ++quick_probes_;
  if (!has_hung_since_probe_began_) awaits_probe_ = false;
  is_probing_ = false;
  since_probe_ = 0;
}

}  // namespace quokka
