// A machine with one broker: the real Node on simulated ports, its disk, and what can happen to it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/disk/testing/memory_disk.h"
#include "broker/node/node.h"
#include "coord/session/testing/fake_zookeeper.h"
#include "integration-tests/simulation/broker_server.h"
#include "integration-tests/simulation/network.h"

namespace quokka::simulation {

class BrokerMachine {
 public:
  enum class State { down, starting, up, stopping };

  struct Surroundings {
    Agenda& agenda;
    Network& network;
    FakeZookeeper& zookeeper;
    std::function<void(const std::string&)> trace;
    // Asked when a prepared disk error is due; false puts it off. `drops`: what was not synced will be gone.
    std::function<bool(int broker, bool drops)> may_fail_disk;
    // After a life that left less on its disk than it had written.
    std::function<void(int broker)> on_data_lost;
    BrokerServer::OnResponse on_response;
    ObjectStore* store = nullptr;  // set if tiered storage is enabled
  };

  BrokerMachine(Surroundings surroundings, int id, Properties properties);
  ~BrokerMachine();

  // From down. A start that is refused, or a broker that gives up, ends in down.
  void start();
  // kill -9: what was written stays, connections end, the session lasts.
  void kill();
  // The disk keeps any subset of the unsynced writes and names; connections are not even closed.
  void lose_power();
  // The same, and the disks come back with nothing but meta.properties, as after an operator has replaced them.
  void lose_disks(const std::vector<std::string>& directories);
  // SIGTERM; ends in down.
  void stop();
  // Stands still, with all its threads; its session expires if that takes longer than the time-out.
  void pause(Duration span);
  // See BrokerServer::hold_heartbeats. No effect while down.
  void hold_heartbeats(bool are_held);
  // See BrokerServer::throttle_links_until. No effect while down.
  void throttle_links(Duration span);
  void step_clock(int64_t by_ms) { machine_.clock_offset_ms += by_ms; }

  // ZooKeeper. No effect while down.
  void expire_session();
  void disconnect_session(FakeSession::UnderWay under_way);
  void reconnect_session();
  // While it is held, operations get no response although the session seems connected.
  void hold_session(bool is_held);
  void lose_zookeeper_writes(size_t count, bool performed);

  // The operation that comes after `operations` more of that name fails, once. Whoever looks on is not counted. With `drops` a sync that fails takes along
  // what it should have written.
  void fail_disk(const std::string& operation, int64_t operations, bool drops);
  // See MemoryDisk::set_room. It lasts through restarts.
  void set_room(const std::string& directory, int64_t bytes, int64_t files) {
    has_had_full_disk_ = has_had_full_disk_ || bytes >= 0;
    disk_.set_room(directory, bytes, files);
  }
  void heal_disk() { disk_fault_.clear(); }
  void set_out_of_descriptors(bool out) { disk_.set_out_of_descriptors(out); }
  // For so long the page cache is empty and cold reads hang. The first few time out, and the pool
  // rejects the others. No effect while down.
  void hang_reads(Duration span);
  // For so long, one of the pools of tiered storage waits for the store. No effect while down.
  void delay_store_requests(Duration span);
  // The number of cold reads that have hung since the last start.
  uint64_t hung_reads() const;

  int id() const { return machine_.id; }
  const std::string& host() const { return machine_.host; }
  State state() const { return state_; }
  bool is_paused() const { return machine_.is_paused(); }
  // Counts the starts; what is known of a replica belongs to one of them.
  uint64_t life() const { return life_; }
  // nullptr while down.
  const Node* node() const;
  bool is_registered() const;
  bool has_zookeeper() const;
  // True if a stop or its disk may have made the controller take its replicas for offline while it is registered.
  bool may_have_offline_replicas() const { return is_leaving_ || has_had_full_disk_; }
  // For reading files past the faults.
  void set_observed(bool observed) { observed_ = observed; }
  Disk& disk() { return disk_; }
  void forget_operations() { disk_.forget_operations(); }

 private:
  struct Life;
  void end_life();

  Surroundings around_;
  Machine machine_;
  MemoryDisk disk_;
  LoadedConfig config_;
  State state_ = State::down;
  uint64_t life_ = 0;
  int64_t last_session_ = 0;  // of the life before
  bool observed_ = false;
  MonoTime cold_until_{};
  std::string disk_fault_;
  int64_t disk_fault_after_ = 0;
  bool disk_fault_drops_ = false;
  bool has_dropped_data_ = false;
  bool is_leaving_ = false;  // from a stop or a disk error until a later start has succeeded
  bool has_had_full_disk_ = false;
  std::unique_ptr<Life> alive_;
};

}  // namespace quokka::simulation
