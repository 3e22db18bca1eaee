// Measures when partitions take writes, independently of the timeouts of a client library.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// Writes to every partition of a topic with acks=all, ten times a second, on a thread of its own.
// It does the best that a client could do: it polls the metadata of all brokers, and abandons a
// request as soon as any of them names a newer leader. Any thread may call it.
class WriteProbe {
 public:
  WriteProbe(const LocalCluster& cluster, std::string topic, size_t partitions);
  ~WriteProbe();

  // The number of acknowledged writes, by partition.
  std::vector<int64_t> acknowledged() const { return {acknowledged_.begin(), acknowledged_.end()}; }
  // The longest time for which a broker named itself as a leader after another broker had named
  // its successor.
  int64_t stale_leader_ms() const { return stale_leader_ms_; }
  // The highest number of leader changes of one partition.
  int leader_changes() const { return leader_changes_; }

 private:
  class Client;

  const std::string topic_;
  std::vector<std::atomic<int64_t>> acknowledged_;
  std::atomic<int64_t> stale_leader_ms_{0};
  std::atomic<int> leader_changes_{0};
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

}  // namespace quokka
