// Reads what the controller must know, with as many reads under way as ZooKeeper takes, and turns znodes into values. Every read of something that
// may change leaves a watch.
//
// A callback is called once, unless the session expires or a read fails otherwise: then `failed` is told, for the last time, and the rest is silence.
// Znodes that cannot be understood are logged and left out. The watch on them tells when somebody mends them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/events.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/function.h"

namespace quokka {

class ClusterReader : public std::enable_shared_from_this<ClusterReader> {
 public:
  using Failed = Function<void(ZkOutcome outcome, std::string path)>;

  static std::shared_ptr<ClusterReader> make(ZookeeperSession& session, Failed failed) {
    return std::shared_ptr<ClusterReader>(new ClusterReader(session, std::move(failed)));
  }
  // No more callbacks.
  void stop() { stopped_ = true; }

  // A child list with a watch. A parent that is missing, since somebody removed it, is created.
  void children(std::string path, Function<void(std::vector<std::string>)> done);
  struct Brokers {
    std::vector<LiveBroker> found;
    std::map<BrokerId, BrokerEpoch> unreadable;
  };
  // /brokers/ids and each broker, with watches.
  void brokers(Function<void(Brokers)> done);
  // The children of /admin/delete_topics other than the `known` ones, with a watch on the list.
  void deletion_requests(std::set<std::string> known, Function<void(DeletionRequests)> done);
  // The given topics, with watches. Missing ones, gone since they were listed, are left out.
  void topics(std::vector<std::string> names, Function<void(std::vector<TopicAssignment>)> done);
  // One topic with a watch. Neither there nor gone: it cannot be understood.
  void topic(std::string name, Function<void(std::optional<TopicAssignment>, bool is_gone)> done);
  struct States {
    std::map<TopicPartition, LeaderAndIsr> states;  // without those that have no state znode
    std::set<TopicPartition> unreadable;
    std::map<BrokerId, BrokerEpoch> in_sync_since;  // transaction of the oldest state with a leader that has the broker in sync
  };
  void states(std::vector<TopicPartition> partitions, Watch watch, Function<void(States)> done);
  // Compares the versions of state znodes with these, hundreds in one transaction. `others` are to be read: some of them have changed.
  void confirm(std::map<TopicPartition, LeaderAndIsr> told,
               Function<void(std::map<TopicPartition, LeaderAndIsr> confirmed, std::vector<TopicPartition> others)> done);
  // Topics whose own configuration, or failing that `otherwise`, allows unclean elections.
  void unclean_allowed(std::set<std::string> topics, bool otherwise, Function<void(std::set<std::string>)> done);
  // Brokers named by the given children of /log_dir_event_notification.
  void log_dir_events(std::vector<std::string> names, Function<void(std::set<BrokerId>)> done);
  // /admin/preferred_replica_election, empty when it is missing; leaves a watch for its creation.
  void preferred_election(Function<void(bool exists, std::vector<TopicPartition>)> done);
  // /admin/reassign_partitions, empty when it is missing or cannot be understood; leaves a watch for its creation and change.
  void reassignments(Function<void(std::map<TopicPartition, Replicas>)> done);
  // The data of one znode, without a watch. It is nullopt if the znode is missing.
  void data(std::string path, Function<void(ZnodeData)> done);
  // /cluster/quokka_removed_replicas, without watches (removal_records.cc).
  void removal_records(Function<void(RecordedRemovals)> done);

 private:
  static constexpr size_t kReadsInFlightMax = 1000;
  static constexpr size_t kChecksMax = 500;  // in one transaction
  using Got = Function<void(ZkOutcome, ZnodeData, const ZnodeStat&)>;

  ClusterReader(ZookeeperSession& session, Failed failed) : session_(session), failed_(std::move(failed)) {}

  // Reads every path, in windows; `each` gets index, data (nullopt also for a missing znode), outcome and stat.
  struct Batch;
  // Older ZooKeeper servers return a stat whatever the znode's ACL is. If a newer one denies it, `each` gets no_auth.
  enum class Wanted { data, stat };
  void get_all(std::vector<std::string> paths, Watch watch, Function<void(size_t, ZkOutcome, ZnodeData, const ZnodeStat&)> each, Task all,
               Wanted wanted = Wanted::data);
  void get_next(const std::shared_ptr<Batch>& batch);
  void add_removal_records(std::vector<BrokerId> brokers, const std::shared_ptr<RecordedRemovals>& found, Function<void(RecordedRemovals)> done);
  // False: the reading has ended.
  bool check(ZkOutcome outcome, const std::string& path);

  ZookeeperSession& session_;
  Failed failed_;
  bool stopped_ = false;
};

}  // namespace quokka
