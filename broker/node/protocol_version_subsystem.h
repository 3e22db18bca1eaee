// The subsystem that settles inter.broker.protocol.version with the cluster.
#pragma once

#include <memory>
#include <vector>

#include "broker/peers/version_probe.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

class ConfigSubsystem;

// Finds out the cluster's protocol version at the start, stores it, and refuses a cluster whose
// Kafka brokers are too old. It later logs an error for each such broker that joins. The node owns
// it and calls it on the coordination loop.
class ProtocolVersionSubsystem final : public Subsystem {
 public:
  ProtocolVersionSubsystem(NodeContext& context, ConfigSubsystem& configs)
      : context_(context), configs_(configs) {}

  // A step of the start. It needs the dynamic configs, which may hold the credentials for other
  // brokers, and precedes everything that writes records or znodes in a versioned format.
  Async<Status> settle();
  void tick() override;

 private:
  Async<Status> adopt(const VersionChoice& choice, bool is_stored);
  Async<NoResult> check_newcomers(std::vector<BrokerId> ids);

  NodeContext& context_;
  ConfigSubsystem& configs_;
  std::unique_ptr<VersionProbe> probe_;
  std::vector<BrokerId> checked_brokers_;  // ascending
  int64_t checked_digest_ = 0;
  bool is_checking_ = false;
};

}  // namespace quokka
