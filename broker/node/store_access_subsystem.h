// Reports to the controller whether this broker can use the object store.
#pragma once

#include <string>

#include "broker/node/storage_subsystem.h"
#include "coord/remote/store_access_tracker.h"

namespace quokka {

// Provides the StoreAccessTracker for the responses to LeaderAndIsr, and has the controller send
// such a request when the response would change. It also runs on a broker without tiered storage.
class StoreAccessSubsystem final : public Subsystem {
 public:
  StoreAccessSubsystem(NodeContext& context, StorageSubsystem& storage);

  void tick() override;
  void reconfigure_topic(const std::string& topic, const znodes::ConfigMap& overrides) override;

 private:
  bool has_tiered_replica() const;

  NodeContext& context_;
  StorageSubsystem& storage_;
  StoreAccessTracker tracker_;
  bool has_topic_changed_ = false;  // since the last tick
};

}  // namespace quokka
