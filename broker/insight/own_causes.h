// Finds the problems of this broker that belong to no single feature: those of its disks and
// partitions, its clients and, on the controller, pending topic deletions. Insight owns it.
//
// It is used only on the thread of its loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/peers/broker_client.h"
#include "broker/request/gathering.h"
#include "coord/causes/log_causes.h"
#include "coord/causes/problem.h"

namespace quokka {

class ClientQuotas;
class ControllerRunner;
class DiskMonitor;
class LogCleaner;
class LogDirectories;
class Partition;
class Refusals;
class ReplicaTable;
class ZookeeperSession;

class OwnCauses {
 public:
  // `loop` is the loop of the ZooKeeper session and of the controller. All ports must outlive this
  // object, and the loop must have stopped when this object is destroyed.
  struct Ports {
    Loop& loop;
    Pool& pool;
    const ViewHolder& view;
    ZookeeperSession& session;
    ReplicaTable& replicas;
    const LogDirectories& directories;
    ControllerRunner& controller;
    const LogCleaner* cleaner;  // nullptr if log.cleaner.enable is false
    ClientQuotas& quotas;
    const Refusals& refusals;
    const DiskMonitor& disks;
    Duration retention_check_interval;  // log.retention.check.interval.ms
  };
  OwnCauses(BrokerId self, const Ports& ports, BrokerClient& client)
      : self_(self), ports_(ports), client_(client) {}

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
  std::optional<Problem> missing_replicas_of(const Partition& partition) const;

  void add_transactions(std::vector<OpenTransaction> open, const Found& found,
                        Gathering& gathering);
  void add_deletion(const std::string& topic, const Found& found, Gathering& gathering);
  void add_clients(const Question& question, Problems& found) const;

  const BrokerId self_;
  const Ports ports_;
  BrokerClient& client_;
};

}  // namespace quokka
