// The state of one partition, as a LeaderAndIsr request gives it to a replica.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "protocol/base/ids.h"

namespace quokka {

struct PartitionRole {
  ControllerEpoch controller_epoch;
  BrokerId leader;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  std::vector<BrokerId> isr;
  std::vector<BrokerId> replicas;
  bool recovering = false;
  bool is_new = false;
  bool reassigning = false;  // replicas are being added or removed
  std::vector<BrokerId> adding{};
  bool has_eligible = false;   // see CommittedPartitionState
  LeaderEpoch outage_epoch{};  // of the latest election after an outage of the whole ISR; -1 if
                               // there was none
  Offset shared_end{};         // see Eligibility
  bool is_restored = false;    // see Eligibility
  // Points to true while the TermStamp of the controller's request is not on disk yet. A leader
  // does not advance its high watermark until then, and checks the flag in on_tick(). It is null if
  // the request has no stamp.
  std::shared_ptr<const std::atomic<bool>> is_stamp_pending{};
};

}  // namespace quokka
