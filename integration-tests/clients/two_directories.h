// A fixture for tests that move replicas between log directories: three brokers with two
// directories each, and a producer that writes during the move.
#pragma once

#include <atomic>
#include <filesystem>
#include <string>
#include <thread>

#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

class TwoDirectories {
 public:
  static constexpr int brokers = 3;
  static constexpr int32_t partitions = 4;

  TwoDirectories();
  ~TwoDirectories();
  TwoDirectories(const TwoDirectories&) = delete;
  TwoDirectories& operator=(const TwoDirectories&) = delete;

  LocalCluster& cluster() { return *cluster_; }
  // Returns the path of one of a broker's log directories. `which` is 0 or 1.
  std::string directory(int broker, int which) const {
    return cluster_->data_directories(broker).at(static_cast<size_t>(which));
  }
  // Returns true if every replica of the topic is in this directory of its broker, and no move is
  // in progress.
  bool all_are_in(const std::string& topic, int which) const;

 private:
  std::filesystem::path second_;
  std::unique_ptr<LocalCluster> cluster_;
};

// Produces with acks=all as fast as it can until it is stopped.
class SteadyProducer {
 public:
  SteadyProducer(const std::string& bootstrap, const std::string& topic);
  ~SteadyProducer();
  // Waits until all records are acknowledged, and returns the number of records per partition.
  int stop();
  int sent() const { return sent_; }
  // Checks that the topic has every record exactly once and in order. Returns a description of the
  // mismatch, or an empty string.
  std::string missing() const;

 private:
  const std::string bootstrap_, topic_;
  std::atomic<bool> stopping_{false};
  std::atomic<int> sent_{0};
  std::string failure_;
  std::thread thread_;
};

}  // namespace quokka
