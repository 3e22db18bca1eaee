// Collects the updates for brokers while the controller decides, and turns them into requests in
// the order in which they must arrive:
//   1. UpdateMetadata with the live brokers, so that a follower can find its new leader (H37).
//   2. LeaderAndIsr.
//   3. UpdateMetadata with the partition states, so that clients learn them after the leaders.
//   4. StopReplica.
// ControllerCore owns it and shares it with its parts.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/controller/effects.h"
#include "coord/controller/full_disks.h"
#include "coord/controller/picture.h"

namespace quokka {

class Outbox {
 public:
  // The references must outlive this object. Requests carry the picture's state at the time at
  // which they are built.
  Outbox(const Picture& picture, const FullDisks& full_disks, BrokerId controller)
      : picture_(picture), full_disks_(full_disks), controller_(controller) {}

  // Queues the list of live brokers for one broker.
  void live_brokers_to(BrokerId to) { live_brokers_to_.insert(to); }
  // Queues the live brokers and all partitions for a broker that has no metadata yet.
  void everything_to(BrokerId to) { everything_to_.insert(to); }
  // Queues the states of all partitions for all brokers, as a new controller must.
  void begin_term() { begins_term_ = true; }
  // Queues the same for some brokers. Unlike after everything_to(), they keep unlisted topics.
  void repeat_metadata_to(const std::set<BrokerId>& to) { repeat_to_.insert(to.begin(), to.end()); }
  // Queues the state of the partition for its live replicas, unless its topic is being deleted. The
  // replicas in `fresh` are flagged as new. A follower whose broker is shutting down gets
  // StopReplica instead, or nothing if it is new. `leader_before` is exempt, because it must become
  // a follower first.
  void tell_replicas(const TopicPartition& tp, const Replicas& fresh = {},
                     BrokerId leader_before = kNoLeader);
  // Queues the state of one partition for one of its replicas, unless has_unusable_log() is true.
  void leader_and_isr(BrokerId to, const TopicPartition& tp, bool is_new);
  // Queues the partition's state for the metadata caches of all brokers.
  void metadata(const TopicPartition& tp) { metadata_.insert(tp); }
  // Like metadata(), but the state is sent only together with other metadata for all brokers, or
  // after release_postponed(). That applies only while allow_postponing() has allowed it.
  void postpone_metadata(const TopicPartition& tp) {
    (may_postpone_ ? postponed_ : metadata_).insert(tp);
  }
  void allow_postponing(bool is_allowed) { may_postpone_ = is_allowed; }
  bool has_postponed() const { return !postponed_.empty(); }
  void release_postponed() {
    metadata_.merge(postponed_);
    postponed_.clear();
  }
  // Keeps the partition leaderless in the metadata until its new leader has responded to
  // LeaderAndIsr, or its state changes again. `before` is the leaderless state. That leader has
  // usually just started, and needs a while for its first request. If it rejects an idempotent
  // producer's first batch and accepts the second, librdkafka reports a fatal sequence error.
  void await_leader(const TopicPartition& tp, LeaderAndIsr before);
  // Sets PartitionView::logs, and queues the partition's metadata if that is a change.
  void publish_logs(const TopicPartition& tp, std::vector<ReportedLog> logs);
  // Queues the metadata of the partitions that wait for this broker.
  void on_leader_responded(BrokerId leader);
  // Queues the list of live brokers for all of them, together with any queued partitions.
  void live_brokers_changed() { live_brokers_changed_ = true; }
  // Handles a topic whose znode is gone: removes it from the brokers' metadata and stops its
  // replicas. Their logs are not deleted.
  void forgotten(const std::string& topic, const TopicPicture& picture);
  // Queues StopReplica. A replica that is being removed gets no other request.
  void stop_replica(BrokerId to, const TopicPartition& tp, LeaderEpoch leader_epoch, bool remove,
                    const TopicId& topic_id = {});

  // Returns the requests that need not wait for the end of the event: the live brokers, and the
  // full metadata for brokers that have none.
  std::vector<Send> take_first(ControllerEpoch epoch);
  // Returns the remaining requests, once every partition is decided. Only live brokers get
  // requests. The metadata reports topics that are being deleted as gone.
  std::vector<Send> take_last(ControllerEpoch epoch);

 private:
  struct AwaitedLeader {
    LeaderAndIsr before;
    PartitionEpoch elected;  // of the state that has the leader
  };

  PartitionView partition_view(const TopicPartition& tp, const PartitionPicture& partition) const;
  std::vector<TopicView> all_topics(bool with_deleting) const;
  std::vector<TopicView> changed_topics() const;
  void add_partition_states(std::vector<Send>& sends, ControllerEpoch epoch);

  const Picture& picture_;
  const FullDisks& full_disks_;
  const BrokerId controller_;
  std::set<BrokerId> live_brokers_to_;
  std::set<BrokerId> everything_to_;
  std::set<BrokerId> repeat_to_;
  bool begins_term_ = false;
  bool may_postpone_ = false;
  std::map<BrokerId, std::map<TopicPartition, bool>> leader_and_isr_;  // the value is is_new
  std::set<TopicPartition> metadata_, postponed_;
  std::map<BrokerId, std::map<TopicPartition, AwaitedLeader>> awaited_leaders_;
  std::map<TopicPartition, std::vector<ReportedLog>> published_logs_;
  bool live_brokers_changed_ = false;
  std::vector<TopicView> forgotten_;
  std::map<BrokerId, std::vector<StopReplicaSend::Partition>> forgotten_replicas_;
  std::map<BrokerId, std::map<TopicPartition, StopReplicaSend::Partition>> stop_replica_;
};

}  // namespace quokka
