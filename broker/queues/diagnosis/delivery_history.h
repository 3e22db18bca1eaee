// Derives recent counts and the start of failures from successive reports of a partition leader.
#pragma once

#include <map>
#include <optional>

#include "broker/queues/delivery/share_status.h"
#include "broker/queues/diagnosis/delivery_causes.h"

namespace quokka {

// Remembers a little about each share partition of the latest status. ShareMonitor owns it and
// uses it on its loop. It performs no I/O.
class DeliveryHistory {
 public:
  // Recent counts cover between one and two such windows.
  static constexpr Duration kWindow = Duration::seconds(60);

  void update(const ShareStatus& status, MonoTime now, WallTime wall_now);
  // `status` must be part of the latest update.
  DeliveryFacts facts_of(const SharePartitionStatus& status) const;

 private:
  struct Known {
    DeliveryCounts before_last_window, before_this_window, latest;
    std::optional<WallTime> state_fails_since, dead_letters_fail_since;
  };

  std::map<SharePartitionKey, Known> partitions_;
  std::optional<MonoTime> window_began_;
};

}  // namespace quokka
