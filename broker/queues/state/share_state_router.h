// The ShareStateStore of a broker.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "broker/config/kafka4_features.h"
#include "broker/peers/broker_client.h"
#include "broker/queues/state/share_coordinator.h"
#include "broker/queues/state/share_state_store.h"
#include "protocol/base/backoff.h"

namespace quokka {

class PeerRouter;

// Passes each operation at once to its coordinator, by a call if that is on this broker and by a
// request otherwise, and retries it. A broker responds in the order of a connection's requests, so
// each partition of __share_group_state has its own connection, and a slow one delays no other.
// ShareStateSubsystem owns it. Any thread may call it.
class ShareStateRouter final : public ShareStateStore {
 public:
  struct Settings {
    BrokerId self;
    LinkSettings link;
    Duration retry_time_max = Duration::seconds(10);  // no attempt begins later
    size_t pending_max = 100'000;
  };
  struct Network {
    Loop& loop;
    Streams& streams;
  };
  // They must outlive the router, and the loops must run nothing when it is destroyed.
  struct Ports {
    std::vector<Network> networks;
    const ViewHolder& view;
    ShareCoordinator& coordinator;
    const std::atomic<bool>& is_offered;  // Kafka4Features
    const Kafka4Gate* gate;               // may be null
    std::function<void()> create_topic;   // called on any thread
    PeerRouter* peers = nullptr;          // Without it, no request crosses a network cut.
  };

  ShareStateRouter(Settings settings, Ports ports);

  void initialize(SharePartitionKey key, int32_t state_epoch, Offset start, Done done) override;
  void read(SharePartitionKey key, LeaderEpoch leader_epoch, Read done) override;
  void summarize(SharePartitionKey key, Read done) override;
  void write(SharePartitionKey key, ShareState change, Done done) override;
  void erase(SharePartitionKey key, Done done) override;

  // Operations fail from now on instead of being retried.
  void stop() { is_stopped_ = true; }

 private:
  struct Pending {
    ShareCoordinator::Operation operation;
    Read done;
    Backoff backoff;
  };

  void begin(ShareStateOperation operation, Read done);
  void attempt(Pending pending);
  void send_to(BrokerId coordinator, PartitionIndex partition, Pending pending);
  void on_result(Pending pending, Result<ShareState> result);
  void retry(Pending pending, Error cause);
  void finish(Pending pending, Result<ShareState> result);
  Loop& timer_loop() { return lanes_.front().loop(); }

  const Settings settings_;
  const Ports ports_;
  std::deque<BrokerClient> lanes_;        // each is used only on its loop
  std::deque<BrokerClient> relay_lanes_;  // for coordinators behind a network cut
  std::atomic<size_t> pending_{0};
  std::atomic<bool> is_stopped_{false};
};

}  // namespace quokka
