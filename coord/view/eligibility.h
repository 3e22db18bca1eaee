// The parts of a partition's state that decide an election when the whole ISR has failed. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/log_integrity.h"

namespace quokka {

// The value of Eligibility::shared_end until the leader has reported its log end offset. The
// controller also stores it when it has seen a sole Kafka leader fail.
inline constexpr Offset kSharedEndUnknown{INT64_MAX};

// The facts about a partition's past that the controller stores beside the ISR.
struct Eligibility {
  // The eligible leader replicas (ELR, KIP-966), which left the ISR after the last record was
  // committed. A leader does not advance its high watermark while there is one.
  std::vector<BrokerId> eligible;
  // Replicas that may lack committed records, but may also have some that a crash takes from a
  // small ISR: former members of the ISR or ELR, and followers that have fetched from a sole
  // leader. An election compares their logs, but does not take them as proof.
  std::vector<BrokerId> last_known;
  // The members of `last_known`, except `receivers`, have no acknowledged record from this offset
  // on. An election ignores them if a log in the ISR or ELR reaches it. -1 means that the leader
  // reports neither this offset nor `receivers`.
  Offset shared_end{};
  // The min.insync.replicas under which the ISR became too small, if that was above 2. It still
  // applies to the earlier records if the config is lowered.
  int32_t min_isr = 0;
  // The leader epoch of the latest election after the whole ISR had failed, or -1.
  LeaderEpoch outage_epoch{};
  // The state is older than the logs. There is no leader until all of them have been compared.
  bool is_restored = false;
  // The members of `last_known` to which a sole leader still sends records.
  std::vector<BrokerId> receivers{};

  bool empty() const { return eligible.empty() && last_known.empty(); }
  bool operator==(const Eligibility&) const = default;
};

// The log of a live replica of an offline partition, as reported to the controller.
struct ReportedLog {
  BrokerId broker;
  LeaderEpoch last_epoch;  // -1 if the log has no records
  Offset end;              // -1 if it is unknown
  LogIntegrity integrity = LogIntegrity::unknown;
  // After a restore, the records are not known to match those of the log that would be elected.
  bool is_mismatched = false;
  Offset differs_at{};  // -1 unless they are known to differ

  bool operator==(const ReportedLog&) const = default;
};

// Returns true if an unclean election should consider distrusted logs before it takes this one.
// `is_holder` means that the replica is in the ISR or ELR.
inline bool may_have_lost_all_records(Offset end, LogIntegrity integrity, bool is_holder) {
  if (is_holder && integrity == LogIntegrity::intact) return false;
  return end.value == 0 || integrity == LogIntegrity::recreated;
}

// Describes each log, for the controller's log and for `quokka explain`. The winner comes first.
std::string describe_logs(const std::vector<ReportedLog>& logs);

}  // namespace quokka
