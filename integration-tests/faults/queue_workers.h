// W6: the consumers of a share group work through the topic that the first load writes.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/side_load.h"
#include "integration-tests/simulation/queue/queue_checker.h"

namespace quokka {

// Runs three QueueMembers on a thread of its own, which also has the checker until stop()
// returns. The scene owns it, and the thread of the fault calls it.
class QueueWorkers final : public SideLoad {
 public:
  inline static const std::string group = "workers";
  // Short timeouts, and a state topic with one partition.
  static BrokerKeys broker_keys();

  // Returns when the group has accepted records.
  QueueWorkers(LocalCluster& cluster, std::string topic, uint32_t seed);
  ~QueueWorkers() override;

  // Returns whether the group accepts some hundred more records in time.
  bool wait_for_progress(int timeout_ms) const;

  int64_t achieved() const override { return accepted_; }
  int64_t achieved_min() const override { return 1000; }
  std::string str() const override;
  std::vector<std::string> stop(const History& first) override;
  void read_files(int32_t, const std::string&) override {}
  Findings judge(const History& first) const override;

 private:
  enum class Phase { working, draining, abandoned };
  void run(const std::map<int, std::string>& addresses, uint32_t seed);

  const std::string topic_;
  QueueChecker checker_;
  std::vector<QueuedRecord> committed_;  // set before the phase is `draining`
  std::string last_error_;
  std::atomic<int64_t> accepted_{0};
  std::atomic<Phase> phase_{Phase::working};
  std::thread thread_;
};

}  // namespace quokka
