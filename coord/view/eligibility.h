// The parts of a partition's state that decide an election when the whole ISR has failed. PURE.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/log_integrity.h"

namespace quokka {

// The replicas that left the ISR after the last record was committed (KIP-966). A leader does not
// advance its high watermark while either list has a member.
struct Eligibility {
  // The eligible leader replicas (ELR). Each has every committed record if its log is intact.
  std::vector<BrokerId> eligible;
  // Former members of the ELR that may lack committed records. An election waits for their logs
  // and compares them, but does not take them as proof.
  std::vector<BrokerId> last_known;

  bool empty() const { return eligible.empty() && last_known.empty(); }
  bool operator==(const Eligibility&) const = default;
};

// The log of a live replica of an offline partition, as reported to the controller.
struct ReportedLog {
  BrokerId broker;
  LeaderEpoch last_epoch;  // -1 if the log has no records
  Offset end;              // -1 for Apache Kafka, which does not report it
  LogIntegrity integrity = LogIntegrity::unknown;

  bool operator==(const ReportedLog&) const = default;
};

// Returns one sentence for each log, for the controller's log and for `quokka explain`.
std::string describe_logs(const std::vector<ReportedLog>& logs);

}  // namespace quokka
