// Finds the problems that this broker can see by itself: those of the partitions that it leads, the
// groups that it coordinates, its clients and, on the controller, pending topic deletions. Insight
// owns it, and requests the same from the other brokers.
//
// It is used only on the thread of its loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/group/group_values.h"
#include "broker/insight/share_monitor.h"
#include "broker/insight/unread_records.h"
#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "coord/causes/lag_causes.h"
#include "coord/causes/log_causes.h"
#include "coord/causes/problem.h"

namespace quokka {

class ClientQuotas;
class ControllerRunner;
class DiskMonitor;
class GroupCoordinator;
class LogCleaner;
class LogDirectories;
class Partition;
class Refusals;
class ReplicaTable;
class TieringMonitor;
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
    GroupCoordinator& groups;
    ShareStatusSource& shares;
    ControllerRunner& controller;
    const LogCleaner* cleaner;  // nullptr if log.cleaner.enable is false
    ClientQuotas& quotas;
    const Refusals& refusals;
    const TieringMonitor& tiering;
    const DiskMonitor& disks;
    Duration retention_check_interval;  // log.retention.check.interval.ms
  };
  OwnCauses(BrokerId self, const Ports& ports, const UnreadRecords::Ports& lookups,
            ShareMonitor& shares)
      : self_(self), ports_(ports), lookups_(lookups), shares_(shares) {}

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
  void add_groups(const Question& question, const Found& found,
                  const std::shared_ptr<Gathering>& gathering);
  void add_loading_group(const std::string& group, const Found& found, Gathering& gathering);
  void add_group(const GroupOverview& group, bool is_asked, const Found& found,
                 const std::shared_ptr<Gathering>& gathering);
  void add_readers(const GroupDescription& description, GroupReading& reading) const;
  void add_readers(const ConsumerGroupDescription& description, GroupReading& reading) const;
  void add_reader(const std::string& member, const AssignedPartitions& assigned,
                  GroupReading& reading) const;
  // `reading` has the partitions that are assigned to members.
  void add_lag(GroupReading reading, const Found& found,
               const std::shared_ptr<Gathering>& gathering);
  void add_deletion(const std::string& topic, const Found& found, Gathering& gathering);
  void add_clients(const Question& question, Problems& found) const;

  const BrokerId self_;
  const Ports ports_;
  const UnreadRecords::Ports lookups_;
  ShareMonitor& shares_;
};

}  // namespace quokka
