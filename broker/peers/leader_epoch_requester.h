// Asks the controller for a higher leader epoch, when a leader finds that ZooKeeper has forgotten
// some of its partition's epochs, or when a mirror is truncated or promoted.
#pragma once

#include <atomic>
#include <map>

#include "broker/peers/controller_channel.h"
#include "protocol/messages/alter_partition.h"

namespace quokka {

// Sends all pending requests in one AlterPartition, with one in flight, and logs the outcome. It
// does not retry: a leader repeats its request until LeaderAndIsr brings the new epoch.
// ReplicationSubsystem owns it.
class LeaderEpochRequester {
 public:
  // `loop` is that of the channel. The references must outlive this object.
  LeaderEpochRequester(BrokerId self, const std::atomic<int64_t>& broker_epoch, Loop& loop,
                       ControllerChannel& channel)
      : self_(self), broker_epoch_(broker_epoch), loop_(loop), channel_(channel) {}

  // Any thread may call it. The controller grants the request only while this broker leads the
  // partition in the epoch `current`.
  void request(TopicPartition partition, LeaderEpoch current, LeaderEpoch above);
  // Asks for an epoch of the next era (producer_era.h), which offline replicas do not prevent.
  void request_era(TopicPartition partition, LeaderEpoch current);

 private:
  struct Epochs {
    LeaderEpoch current, above;
  };
  using Requests = std::map<TopicPartition, Epochs>;

  void add(TopicPartition partition, Epochs epochs);
  void send_pending();
  static void log_outcomes(const Requests& sent, const AlterPartitionResponse& response);

  const BrokerId self_;
  const std::atomic<int64_t>& broker_epoch_;
  Loop& loop_;
  ControllerChannel& channel_;
  Requests pending_;  // at most one for each replica of this broker
  bool is_in_flight_ = false;
};

}  // namespace quokka
