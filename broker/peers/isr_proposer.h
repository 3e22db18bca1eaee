// Carries proposed in-sync sets to the controller: AlterPartition (KIP-497), all that is pending in one request, one request in flight.
//
// Directly before each request that adds a replica, the epoch of its broker is read from ZooKeeper and compared with the one its fetches came with: a broker that
// began another life since may have lost the end of its log (KIP-903). Our controllers compare again; Kafka's with ZooKeeper do not.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "broker/peers/controller_channel.h"
#include "broker/peers/registration_reads.h"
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
    bool is_outdated = false;  // ZooKeeper has a later partition epoch, so the request can only reveal the current state.

    // True if the request would add a broker, whose registration must therefore be checked first.
    bool adds_broker() const { return proposal.joining && !proposal.is_withdrawn && !is_outdated; }
    BrokerId joining() const { return proposal.isr[*proposal.joining]; }
  };
  using Items = std::map<TopicPartition, Item>;

  // On the loop.
  static void add(Items& items, Item item);
  void enqueue(Item item);
  void read_registrations_of(Items items, Function<void(Items, const RegisteredEpochs&)> done);
  void identify_joining();
  void flush();
  void flush_later();
  void check_joining();
  bool passes_check(const Item& item, const RegisteredEpochs& registrations, const ClusterView& view);
  void look_whether_written(Item item);
  static void reject_restarted(const Item& item);
  void rewrite_state(Item item, CommittedPartitionState state);
  void send_with(Items checked);
  void send(Items items);
  void store_stamp(Items items, Result<Answer<AlterPartitionResponse>> answer);
  void on_answer(Items items, ErrorCode error, const AlterPartitionResponse* response);

  static constexpr Duration kPause = Duration::millis(50);
  // A registration that is read this soon after a fetch is that of the fetch's sender, because no machine reboots so quickly.
  static constexpr Duration kIdentifyTimeMax = Duration::seconds(2);
  // The other proposals wait this long for a check, so that an ISR can shrink while ZooKeeper does not respond. They wait longer if the
  // previous check ended during their request, because a slow ZooKeeper would otherwise keep every replica from joining.
  static constexpr Duration kCheckWait = Duration::millis(100), kCheckWaitAfterMiss = Duration::seconds(2);

  const BrokerId self_;
  const int16_t version_;
  std::atomic<int64_t>& broker_epoch_;
  Loop& loop_;
  Scope scope_;
  ControllerChannel& channel_;
  ZookeeperSession& session_;
  RestoreGuard& guard_;
  // A proposal that adds a broker waits in `unidentified_` until it has that broker's epoch, and then in `unchecked_`.
  Items unidentified_, unchecked_, ready_;
  bool in_flight_ = false, is_identifying_ = false, is_checking_ = false, has_check_missed_ = false;
  Scope::Timer check_wait_{scope_};
  Scope::Timer pause_{scope_};
};

}  // namespace quokka
