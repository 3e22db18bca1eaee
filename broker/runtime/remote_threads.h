// The ports of tiered storage in a real broker.
#pragma once

#include <memory>
#include <utility>

#include "broker/config/broker_config.h"
#include "broker/net/event_loop.h"
#include "broker/runtime/low_priority_pool.h"
#include "broker/subsystem/ports.h"
#include "protocol/objects/open_store.h"

namespace quokka {

// Owns the object store and the threads that wait for it. Broker owns it, and stops it before it
// destroys the node.
class RemoteThreads {
 public:
  // Returns nullptr if tiered storage is disabled.
  static Result<std::unique_ptr<RemoteThreads>> open(const BrokerConfig& config) {
    if (!config.remote_log_storage_system_enable) return std::unique_ptr<RemoteThreads>();
    Result<std::shared_ptr<ObjectStore>> store = open_object_store(config.remote_store);
    if (!store) return store.error();
    return std::make_unique<RemoteThreads>(*std::move(store), config);
  }

  RemoteThreads(std::shared_ptr<ObjectStore> store, const BrokerConfig& config)
      : store_(std::move(store)),
        transfers_max_(threads(config.remote_log_manager_copier_thread_pool_size, config)),
        transfers_(transfers_max_, kQueueMax, "remote-copy"),
        upkeep_(threads(config.remote_log_manager_expiration_thread_pool_size, config), kQueueMax,
                "remote-upkeep"),
        reads_(config.remote_log_reader_threads, kQueueMax, "remote-read") {}

  RemotePorts ports() { return {*store_, background_transfers_, upkeep_, reads_, transfers_max_}; }
  void stop() {
    store_->close();
    for (ThreadPool* pool : {&transfers_, &upkeep_, &reads_}) pool->stop();
  }

 private:
  // The users of the pools stay below it, so that an event loop never waits for room.
  static constexpr size_t kQueueMax = 1'000'000;

  static int threads(int32_t configured, const BrokerConfig& config) {
    return configured > 0 ? configured : config.remote_log_manager_thread_pool_size;
  }

  const std::shared_ptr<ObjectStore> store_;
  const int transfers_max_;
  ThreadPool transfers_, upkeep_, reads_;
  LowPriorityPool background_transfers_{transfers_};
};

}  // namespace quokka
