// Finds the problems of this broker that belong to no single feature: those of its disks and
// partitions, its clients and, on the controller, pending topic deletions. Insight owns it.
//
// It is used only on the coordination loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/request/gathering.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/log_causes.h"
#include "coord/causes/problem.h"

namespace quokka {

struct AccusedBrokers;
class DiskMonitor;
class LogCleaner;
class Partition;

class OwnCauses {
 public:
  // The arguments must outlive this object. `cleaner` is nullptr if log.cleaner.enable is false.
  OwnCauses(NodeContext& context, const LogCleaner* cleaner, const DiskMonitor& disks,
            BrokerClient& client);

  void explain(const Question& question, Function<void(Problems)> done);

  using Found = std::shared_ptr<Problems>;
  // Adds the topics whose deletion is pending. Any broker can report them if the controller does
  // not.
  void add_deletions(const Question& question, const Found& found,
                     const std::shared_ptr<Gathering>& gathering);

 private:
  struct OfPartitions {
    Problems problems;
    std::vector<OpenTransaction> transactions;  // those that hold back a last stable offset
  };
  // Runs on the pool.
  OfPartitions look_at_partitions(const Question& question) const;
  void look_at_log(const Partition& partition, bool is_asked, OfPartitions& found) const;
  std::optional<Problem> missing_replicas_of(const Partition& partition,
                                             const AccusedBrokers& accused) const;

  void add_transactions(std::vector<OpenTransaction> open, const Found& found,
                        Gathering& gathering);
  void add_deletion(const std::string& topic, const Found& found, Gathering& gathering);
  void add_clients(const Question& question, Problems& found) const;

  const BrokerId self_;
  NodeContext& context_;
  ZookeeperSession& session_;
  ControllerRunner& controller_;
  const LogCleaner* const cleaner_;
  const DiskMonitor& disks_;
  BrokerClient& client_;
};

}  // namespace quokka
