// Places new partitions on the live brokers that are not decommissioned.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "coord/registration/tiering_gate.h"
#include "coord/view/cluster_view.h"
#include "coord/znodes/topic.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// Supplies place_evenly() with each broker's load. The load includes the partitions that this
// broker has just created and the metadata does not show yet, so that a burst of small topics is
// spread too. TopicCreator owns it, and it is used only on the coordination loop.
class ReplicaPlacer {
 public:
  // A partition that is still not in the metadata after this time no longer counts. Its creation
  // has failed, or it has been deleted.
  static constexpr Duration kPendingTime = Duration::seconds(30);
  // The counts are kept for this time per counted partition. Counting therefore takes the same
  // small share of the loop's time in a cluster of any size.
  static constexpr int64_t kKeptMicrosPerPartition = 200;

  using Brokers = std::function<std::set<BrokerId>()>;

  ReplicaPlacer(Brokers decommissioned, Brokers in_maintenance, std::function<MonoTime()> now,
                Random& random)
      : decommissioned_(std::move(decommissioned)),
        in_maintenance_(std::move(in_maintenance)),
        now_(std::move(now)),
        random_(random) {}

  size_t available_brokers(const ClusterView& view) const;
  // Returns the new partitions of a topic that has the `existing` ones, or an error of
  // place_evenly().
  Result<znodes::ReplicaLists> place(const ClusterView& view, const znodes::ReplicaLists& existing,
                                     int32_t partitions, int32_t replication_factor);
  // Counts partitions that are about to be created, also those with an explicit assignment.
  void expect(const std::string& topic, const znodes::ReplicaLists& partitions);

  // The gate must outlive the placer.
  void set_tiering_gate(const TieringGate& gate) { tiering_gate_ = &gate; }
  // Fails unless every broker can hold the replicas of a tiered topic.
  Status check_tiering() const {
    return tiering_gate_ != nullptr ? tiering_gate_->check() : Status();
  }

 private:
  struct Load {
    int64_t replicas = 0, leaders = 0;
  };
  using Loads = std::map<BrokerId, Load>;
  struct Pending {
    MonoTime since;
    Loads loads;
  };

  static void add_partition(const std::vector<BrokerId>& replicas, Loads& loads);
  void add_loads(const Loads& loads, int64_t sign);
  void recount_if_old(const ClusterView& view);

  const Brokers decommissioned_, in_maintenance_;
  const std::function<MonoTime()> now_;
  Random& random_;
  Loads loads_;
  std::map<TopicPartition, Pending> pending_;  // by the first new partition
  std::optional<MonoTime> counted_at_;
  MonoTime pruned_at_;
  const TieringGate* tiering_gate_ = nullptr;
};

}  // namespace quokka
