// Describes an ISR change that this broker proposed as the leader, for the log.
#pragma once

#include <vector>

#include "broker/replica/leader.h"
#include "coord/view/state_change.h"

namespace quokka {

// The leader's state just before it learned that the controller has stored its proposal.
struct BeforeIsrChange {
  std::vector<BrokerId> isr;
  Offset high_watermark;
  Offset log_end;
  MonoTime now;
  WallTime wall_now;
  bool is_for_cut = false;  // of the proposal
};

// `leader` has the new ISR already. The figures have the form that Kafka logs.
StateChange describe_isr_change(const TopicPartition& partition, BrokerId self,
                                const BeforeIsrChange& before, const Leader& leader,
                                Duration replica_lag_max);

}  // namespace quokka
