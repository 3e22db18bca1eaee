// Gathers what brokers must be told while the controller decides, and makes the requests of it in
// the order they must arrive: who is live, before anybody is made leader of something (else a
// follower cannot find its leader: H37); then LeaderAndIsr; then what clients may know, once the
// leaders know it; last StopReplica. Owned by ControllerCore, whose parts share it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/picture.h"

namespace quokka {

class Outbox {
 public:
  // `picture` outlives it. Requests carry the state that the picture has when they are made.
  Outbox(const Picture& picture, BrokerId controller)
      : picture_(picture), controller_(controller) {}

  // The set of live brokers, to one broker.
  void live_brokers_to(BrokerId to) { live_brokers_to_.insert(to); }
  // Live brokers and every partition, to one broker that knows nothing yet.
  void everything_to(BrokerId to) { everything_to_.insert(to); }
  // The partition's state to its live replicas, unless its topic is being deleted. Those of `fresh`
  // start as new replicas. A follower whose broker is shutting down is told to stop fetching
  // instead; if it is `leader_before`, it must become a follower first.
  void tell_replicas(const TopicPartition& tp, const Replicas& fresh = {},
                     BrokerId leader_before = kNoLeader);
  // The state of one partition to one of its replicas.
  void leader_and_isr(BrokerId to, const TopicPartition& tp, bool is_new);
  // The partition's state to all brokers, for their clients.
  void metadata(const TopicPartition& tp) { metadata_.insert(tp); }
  // The live brokers to all of them, with the partitions if there are any.
  void live_brokers_changed() { live_brokers_changed_ = true; }
  // A topic whose znode is gone: clients hear that it is, and its replicas are stopped. Their logs
  // stay.
  void forgotten(const std::string& topic, const TopicPicture& picture);
  // A replica that is removed is not told anything else.
  void stop_replica(BrokerId to, const TopicPartition& tp, LeaderEpoch leader_epoch, bool remove);

  // What need not wait for the end of the event: who is live, and all that is known to those who
  // know nothing.
  std::vector<Send> take_first(ControllerEpoch epoch);
  // The rest, when every partition is decided. Nothing goes to a broker that is not live. Clients
  // are told that topics which are being deleted are gone.
  std::vector<Send> take_last(ControllerEpoch epoch);

 private:
  const Picture& picture_;
  const BrokerId controller_;
  std::set<BrokerId> live_brokers_to_;
  std::set<BrokerId> everything_to_;
  std::map<BrokerId, std::map<TopicPartition, bool>> leader_and_isr_;  // is_new
  std::set<TopicPartition> metadata_;
  bool live_brokers_changed_ = false;
  std::vector<TopicView> forgotten_;
  std::map<BrokerId, std::vector<StopReplicaSend::Partition>> forgotten_replicas_;
  std::map<BrokerId, std::map<TopicPartition, StopReplicaSend::Partition>> stop_replica_;
};

}  // namespace quokka
