// Tracks the topics that are being deleted, and which of their replicas are gone. Brokers get a
// StopReplica request that deletes their replicas; offline brokers get it when they return. Once
// all replicas of a topic are gone, its znodes can be removed. A retired broker is not awaited:
// RemovedReplicas takes over the replicas that it cannot delete now.
//
// ControllerCore owns it, and first makes the topic's partitions leaderless.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"
#include "coord/controller/removed_replicas.h"

namespace quokka {

class TopicDeletions {
 public:
  // All arguments must outlive this object.
  TopicDeletions(Picture& picture, Outbox& outbox, RemovedReplicas& removed)
      : picture_(picture), outbox_(outbox), removed_(removed) {}

  void set_retired(std::set<BrokerId> brokers) { retired_ = std::move(brokers); }

  // The topic must be known. Picture::is_deleting returns true for it from now on.
  void begin(const std::string& topic);
  // Called when the topic's znodes are gone.
  void end(const std::string& topic);
  // Called when a znode blocks the topic's removal. finished() omits the topic until resume_all().
  void pause(const std::string& topic, const std::string& znode);
  void resume_all() { paused_.clear(); }

  // Called once the partition has no leader. Requests the deletion of each replica, unless it is
  // offline or its deletion has already been requested.
  void remove_replicas(const TopicPartition& tp);
  // Returns true if remove_replicas must be called again for the partition.
  [[nodiscard]] bool on_stop_replica_answered(BrokerId broker, const TopicPartition& tp,
                                              ErrorCode error);
  // Called when a disk of these brokers may have recovered. A StopReplica request in flight may
  // have reached its broker before the recovery, so it is repeated once if it fails.
  void on_log_dirs_changed(const std::set<BrokerId>& brokers);
  // Called when the replica's log directory has failed.
  void on_replica_offline(BrokerId broker, const TopicPartition& tp);
  void on_brokers_failed(const std::set<BrokerId>& brokers);
  // Stops waiting for retired brokers. Call it after remove_replicas for all marked partitions.
  void skip_retired();

  // Returns the topics whose replicas have all been deleted.
  std::vector<std::string> finished() const;
  // Returns the offline brokers that still host replicas of the topic. The result is empty if the
  // deletion is progressing or there is none.
  std::set<BrokerId> waits_for(const std::string& topic) const;
  // Returns the znode of the last pause() in this deletion, or an empty string.
  std::string blocking_znode(const std::string& topic) const;

 private:
  enum class Removal { waiting, requested, requested_before_change, done };
  using Deletion = std::map<TopicPartition, std::map<BrokerId, Removal>>;

  static bool is_in_flight(Removal removal) {
    return removal == Removal::requested || removal == Removal::requested_before_change;
  }

  Picture& picture_;
  Outbox& outbox_;
  RemovedReplicas& removed_;
  std::set<BrokerId> retired_;
  std::map<std::string, Deletion> deletions_;
  std::set<std::string> paused_;
  std::map<std::string, std::string> blocking_znodes_;  // Entries stay during a retry.
};

}  // namespace quokka
