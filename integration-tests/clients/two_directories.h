// For tests that move replicas between the log directories of brokers: three brokers with two
// directories each, and records that are written meanwhile.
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
  // Of a broker; `which` is 0 or 1.
  std::string directory(int broker, int which) const {
    return cluster_->data_directories(broker).at(static_cast<size_t>(which));
  }
  // Every replica of the topic is in this directory of its broker, and no copy is on its way.
  bool all_are_in(const std::string& topic, int which) const;

 private:
  std::filesystem::path second_;
  std::unique_ptr<LocalCluster> cluster_;
};

// Writes with acks=all, as fast as it can, until it is stopped.
class SteadyProducer {
 public:
  SteadyProducer(const std::string& bootstrap, const std::string& topic);
  ~SteadyProducer();
  // Returns when all records are acknowledged: so many in each partition.
  int stop();
  int sent() const { return sent_; }
  // Whether the topic has them, each once and in order. Empty if it has, else what is wrong.
  std::string missing() const;

 private:
  const std::string bootstrap_, topic_;
  std::atomic<bool> stopping_{false};
  std::atomic<int> sent_{0};
  std::string failure_;
  std::thread thread_;
};

}  // namespace quokka
