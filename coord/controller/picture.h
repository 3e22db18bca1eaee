// The controller's view of the cluster: the live brokers, the topics with their assignments, and
// the state of every partition as stored in ZooKeeper. It serves lookups and makes no decisions.
// ControllerCore owns it and shares it with its parts.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/election.h"
#include "coord/controller/events.h"
#include "coord/controller/removed_logs.h"
#include "protocol/base/result.h"

namespace quokka {

struct PartitionPicture {
  Assignment assignment;
  std::optional<LeaderAndIsr> state;  // nullopt if it never had a leader and has no state znode
};

struct TopicPicture {
  TopicId id;
  int64_t created = -1;  // the zxid that created its znode
  std::map<PartitionIndex, PartitionPicture> partitions;
  LeaderEpoch first_leader_epoch{0};
};

class Picture {
 public:
  // The registered brokers, including those that are shutting down.
  const std::map<BrokerId, LiveBroker>& brokers() const { return brokers_; }
  const LiveBroker* broker(BrokerId id) const;
  bool is_shutting_down(BrokerId id) const { return shutting_down_.contains(id); }
  // Returns true if the broker had requested a controlled shutdown when it was last removed.
  bool has_shut_down(BrokerId id) const { return shut_down_.contains(id); }
  // Returns true if the broker is registered and not shutting down.
  bool is_eligible(BrokerId id) const {
    return brokers_.contains(id) && !shutting_down_.contains(id);
  }

  // Returns nullptr unless the current registration of the broker is suspected to have failed. A
  // suspect still counts as present and online, because the suspicion may be wrong.
  const Suspect* suspect(BrokerId id) const;
  bool is_suspected(BrokerId id, const TopicPartition& tp) const {
    const Suspect* found = suspect(id);
    return found != nullptr && found->covers(tp);
  }

  const std::map<std::string, TopicPicture>& topics() const { return topics_; }
  const TopicPicture* topic(const std::string& name) const;
  // nullptr when no topic has the id.
  const std::string* topic_name(const TopicId& id) const;
  // nullptr when it does not exist.
  const PartitionPicture* partition(const TopicPartition& tp) const;
  std::vector<TopicPartition> partitions_on(const std::set<BrokerId>& brokers) const;

  // Topics whose deletion was requested and is not finished.
  const std::set<std::string>& deleting() const { return deleting_; }
  bool is_deleting(const std::string& topic) const { return deleting_.contains(topic); }
  // The partitions whose state znode exists but cannot be parsed, each with the brokers that have
  // failed since. Their state is unknown, so it must be neither treated as missing nor overwritten
  // (A20).
  const std::map<TopicPartition, Replicas>& unreadable() const { return unreadable_; }
  bool is_unreadable(const TopicPartition& tp) const { return unreadable_.contains(tp); }

  // Returns the replicas (assigned, in the ISR or leader) whose broker is registered, whose log
  // directory is online, and that do not wait for the deletion of an older log.
  Replicas present(const TopicPartition& tp, const PartitionPicture& partition) const {
    return filtered(tp, partition, false);
  }
  // Like present(), but without brokers that are shutting down. These replicas may become leader.
  Replicas online(const TopicPartition& tp, const PartitionPicture& partition) const {
    return filtered(tp, partition, true);
  }
  bool is_present(BrokerId id, const TopicPartition& tp) const;
  bool is_online(BrokerId id, const TopicPartition& tp) const {
    return is_present(id, tp) && !is_shutting_down(id);
  }
  const std::set<TopicPartition>* offline_dirs(BrokerId id) const;

  void put_broker(LiveBroker broker) {
    brokers_.insert_or_assign(broker.view.id, std::move(broker));
  }
  // Forgets a broker that has failed or stopped, including its shutting-down mark.
  void remove_broker(BrokerId id);
  void mark_shutting_down(BrokerId id) { shutting_down_.insert(id); }
  void mark_dir_offline(BrokerId id, const TopicPartition& tp, bool offline);

  void put_topic(const TopicAssignment& topic);
  void remove_topic(const std::string& name);
  // The partition must be known.
  void put_state(const TopicPartition& tp, std::optional<LeaderAndIsr> state);
  void put_assignment(const TopicPartition& tp, Assignment assignment);
  // The topic must be known.
  void mark_deleting(const std::string& topic) { deleting_.insert(topic); }
  void put_unreadable(const TopicPartition& tp, Replicas failed) {
    unreadable_.insert_or_assign(tp, std::move(failed));
  }
  // Called when the znode can be parsed again or is gone. Returns the brokers that failed in the
  // meantime, or nullopt if the partition was not unreadable.
  std::optional<Replicas> take_unreadable(const TopicPartition& tp);

  RemovedLogs removed_logs;
  // See znodes::Generation::is_mixed. It also holds if no stamp has ever revealed a restore.
  bool has_mixed_history = false;
  Suspicions suspicions;

 private:
  Replicas filtered(const TopicPartition& tp, const PartitionPicture& partition,
                    bool eligible_only) const;
  bool is_dir_offline(BrokerId id, const TopicPartition& tp) const;

  std::map<BrokerId, LiveBroker> brokers_;
  std::set<BrokerId> shutting_down_, shut_down_;
  std::map<BrokerId, std::set<TopicPartition>>
      offline_dirs_;  // replicas whose broker is live but whose log directory failed
  std::map<std::string, TopicPicture> topics_;
  std::map<TopicId, std::string> names_;
  std::set<std::string> deleting_;
  std::map<TopicPartition, Replicas> unreadable_;
};

// Returns true if the broker has yet to delete the log of an earlier topic of the same name.
bool has_older_log(const Picture& picture, BrokerId id, const TopicPartition& tp);
// Returns true if the replica must not be used until the broker has removed such an older log, or a
// log with znodes::Distrust.
bool has_unusable_log(const Picture& picture, BrokerId id, const TopicPartition& tp);
// Returns true if the replica is offline only because its log is distrusted.
bool awaits_replacement(const Picture& picture, BrokerId id, const TopicPartition& tp);
// Returns true if Kafka or an earlier release runs, or may have run since ZooKeeper's backup.
bool may_have_reused_epochs(const Picture& picture);

// Returns true if the replica is suspected, and not merely because others cannot connect to it.
inline bool seems_dead(const Picture& picture, BrokerId id, const TopicPartition& tp) {
  return picture.is_suspected(id, tp) && !picture.suspect(id)->is_alive;
}
inline bool is_cut(const Picture& picture, BrokerId from, BrokerId to) {
  return picture.suspicions.cuts.contains({from, to});
}
inline bool can_fetch(const Picture& picture, BrokerId id, const TopicPartition& tp,
                      BrokerId leader) {
  return !seems_dead(picture, id, tp) && !is_cut(picture, id, leader);
}
// Returns true if the replica should be in the ISR of `leader` only where it is needed.
inline bool is_impaired(const Picture& picture, BrokerId id, const TopicPartition& tp,
                        BrokerId leader) {
  return picture.is_suspected(id, tp) || is_cut(picture, id, leader);
}

// UNKNOWN_SERVER_ERROR, for requests about a partition that is_unreadable.
Error unreadable_state(const TopicPartition& tp);

}  // namespace quokka
