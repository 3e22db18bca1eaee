// Tiered storage as a part of the node.
#pragma once

#include <memory>

#include "broker/subsystem/node_context.h"
#include "coord/remote/tiering_status.h"

namespace quokka {

// Owns the uploads, the deletions and the reads of remote storage, and provides TieringStatus. The
// start does not wait for the store. If tiered storage is disabled, the subsystem does nothing.
class TieringSubsystem final : public Subsystem {
 public:
  explicit TieringSubsystem(NodeContext& context);
  ~TieringSubsystem() override;

  void prepare(StepDone done) override;
  void start() override;
  void reconfigure(const BrokerConfig& config) override;
  void stop(Task done) override;

 private:
  struct Parts;

  void poll();

  NodeContext& context_;
  const NoTiering no_tiering_;
  std::unique_ptr<Parts> parts_;  // nullptr if tiered storage is disabled
  Loop::TimerId timer_ = 0;
};

}  // namespace quokka
