// Topics that are being deleted, and which of their replicas are gone. Brokers are told to delete
// their replicas; those that are away are told when they are back. When every replica of a topic is
// gone, its znodes can be removed.
//
// Owned by ControllerCore, which first takes the leaders from the topic's partitions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/outbox.h"
#include "coord/controller/picture.h"

namespace quokka {

class TopicDeletions {
 public:
  // Both outlive it.
  TopicDeletions(Picture& picture, Outbox& outbox) : picture_(picture), outbox_(outbox) {}

  // The topic must be known. From now on Picture::is_deleting.
  void begin(const std::string& topic);
  // The topic's znodes are gone.
  void end(const std::string& topic) { deletions_.erase(topic); }

  // The partition has no leader any more: tells the brokers to delete their replicas, unless they
  // are offline or have been told.
  void remove_replicas(const TopicPartition& tp);
  void on_stop_replica_answered(BrokerId broker, const TopicPartition& tp, ErrorCode error);
  // The replica is on a log directory that failed.
  void on_replica_offline(BrokerId broker, const TopicPartition& tp);
  void on_brokers_failed(const std::set<BrokerId>& brokers);

  // Topics that have no replicas any more.
  std::vector<std::string> finished() const;
  // Brokers that are offline and still have replicas of the topic. Empty if the deletion goes on,
  // or if there is none.
  std::set<BrokerId> waits_for(const std::string& topic) const;

 private:
  enum class Removal { waiting, requested, done };
  using Deletion = std::map<TopicPartition, std::map<BrokerId, Removal>>;

  Picture& picture_;
  Outbox& outbox_;
  std::map<std::string, Deletion> deletions_;
};

}  // namespace quokka
