// Leaves packets for other brokers in ZooKeeper.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "coord/relay/packet.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/ids.h"
#include "protocol/base/scope.h"

namespace quokka {

// Each receiver has at most one packet of this broker, in an ephemeral znode. Segments that arrive
// meanwhile share the next packet, which bounds the load on ZooKeeper. They keep their order, but
// can be lost or duplicated. ZookeeperRelay owns it and calls it on the coordination loop.
class RelayOutbox final : public ZookeeperListener {
 public:
  // `is_taken` is false if ping() has found that the receiver has not deleted its packet yet.
  using OnReceipt = Function<void(BrokerId receiver, bool is_taken)>;

  // Everything for a receiver is discarded when a packet has waited this long.
  static constexpr Duration kWaitMax = Duration::seconds(60);
  // This allows 128 MiB for each receiver, which exceeds the default socket.request.max.bytes.
  static constexpr size_t kPacketsMax = 512;
  // A broker writes at most one packet in this time, on average.
  static constexpr Duration kPacketInterval = Duration::millis(5);

  // The references must outlive this object. `on_receipt` never runs within a call.
  RelayOutbox(ZookeeperSession& session, Loop& loop, BrokerId self, OnReceipt on_receipt);
  ~RelayOutbox();
  RelayOutbox(const RelayOutbox&) = delete;
  RelayOutbox& operator=(const RelayOutbox&) = delete;

  // Returns false if too much is waiting for the receiver.
  bool send(BrokerId to, const RelaySegment& segment);
  // Sends an empty packet, or checks whether the last packet has been taken.
  void ping(BrokerId to);
  // Repeats what has failed. Call it regularly.
  void tick();

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  enum class State { ready, busy, stored };
  struct Receiver {
    BrokerId id;
    std::string path;
    MonoTime waits_since;
    std::deque<std::string> packets{};
    State state = State::ready;
    bool is_front_sealed = false;  // The first packet may be in ZooKeeper, so it must not grow.
    bool has_changed = false;      // A watch has fired during a read.
  };

  Receiver& receiver(BrokerId id);
  void advance(Receiver& to);
  void create(Receiver& to);
  void on_created(Receiver& to, ZkOutcome outcome);
  void check(Receiver& to, bool is_ping);

  ZookeeperSession& session_;
  const BrokerId self_;
  OnReceipt on_receipt_;
  std::map<std::string, Receiver> receivers_;  // by path. A busy one is never erased.
  MonoTime next_packet_at_;
  Scope scope_;  // restarts when the session expires
};

}  // namespace quokka
