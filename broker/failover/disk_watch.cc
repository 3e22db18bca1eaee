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
  const int64_t probe = probe_age_ ? ++*probe_age_ : 0;
  const bool was_hanging = condition_ == DiskCondition::hanging;
  const bool hangs = ages.simple >= kSamplesPerHang || (ages.compound >= kSamplesPerHang &&
                                                        (probe >= kSamplesPerHang || was_hanging));
  const int64_t longest_call = std::max(ages.simple, probe);
  if (hangs || longest_call >= kQuickBelow) {
    quick_probes_ = 0;
    is_probe_quick_ = false;
  }
  // A probe that has ended shows that a long background flush merely has much to write.
  const bool is_slow =
      longest_call >= kSlowFrom || std::min(ages.background, since_probe_) >= kSamplesPerHang;
  if (hangs || (was_hanging && quick_probes_ == 0))
    condition_ = DiskCondition::hanging;
  else
    condition_ = is_slow ? DiskCondition::slow : DiskCondition::responsive;
  update_report(hangs);

  const bool wants_probe = !hangs && (is_reported_ || ages.compound >= kProbeFrom);
  if (!wants_probe || probe_age_ || since_probe_ < kSamplesBetweenProbes) return false;
  probe_age_ = 0;
  is_probe_quick_ = true;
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
  probe_age_.reset();
  since_probe_ = 0;
}

}  // namespace quokka
