// Carries proposed in-sync sets to the controller: AlterPartition (KIP-497), all that is pending in one request, one request in flight.
//
// Before a replica is proposed to join, the epoch of its broker is read from ZooKeeper and compared with the one its fetches came with: a broker that
// began another life since may have lost the end of its log (KIP-903). Our controllers compare again; Kafka's with ZooKeeper do not.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "broker/peers/controller_channel.h"
#include "broker/replica/partition.h"
#include "broker/replica/replica_control.h"
#include "broker/replica/restore_guard.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/inter_broker_versions.h"

namespace quokka {

class IsrProposer final : public IsrProposals {
 public:
  // `broker_epoch`: of this broker's registration; -1 while it has none, then nothing is sent. `version`: of AlterPartition. All outlive this.
  IsrProposer(BrokerId self, std::atomic<int64_t>& broker_epoch, Loop& loop, ControllerChannel& channel, ZookeeperSession& session,
              RestoreGuard& guard, int16_t version = InterBrokerVersions().alter_partition);

  // Any thread. A proposal for a partition replaces the one that still waits, unless it was made under older epochs: threads may overtake each other.
  void propose(PartitionPtr partition, IsrProposal proposal) override;

 private:
  struct Item {
    PartitionPtr partition;
    IsrProposal proposal;
    bool verified = false;  // the joining broker's epoch was read
  };
  using Items = std::map<TopicPartition, Item>;

  // On the loop.
  void add(Item item);
  void verify_waiting();
  void verify(BrokerId joining, Items items);
  void reject_departed();
  void expire_checks();
  void look_whether_written(Item item);
  static void reject_restarted(const Item& item);
  void rewrite_state(Item item, CommittedPartitionState state);
  void flush();
  void flush_later();
  void send(Items items);
  void store_stamp(Items items, Result<Answer<AlterPartitionResponse>> answer);
  void on_answer(Items items, ErrorCode error, const AlterPartitionResponse* response);

  static constexpr Duration kPause = Duration::millis(50);
  static constexpr Duration kSlowRequest = Duration::millis(100);
  // The next request waits this long for repeated checks. The limit lets an ISR shrink while ZooKeeper does not respond.
  static constexpr Duration kRecheckWaitMax = Duration::seconds(1);

  const BrokerId self_;
  const int16_t version_;
  std::atomic<int64_t>& broker_epoch_;
  Loop& loop_;
  Scope scope_;
  ControllerChannel& channel_;
  ZookeeperSession& session_;
  RestoreGuard& guard_;
  Items waiting_;
  bool in_flight_ = false;
  size_t reads_in_flight_ = 0;  // of verify()
  MonoTime awaits_reads_until_{};
  Scope::Timer pause_{scope_};
};

}  // namespace quokka
