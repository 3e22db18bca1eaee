// Tiered storage as a part of the node.
#pragma once

#include <memory>

#include "broker/remote/diagnosis/tiering_monitor.h"
#include "broker/subsystem/node_context.h"
#include "coord/remote/tiering_status.h"
#include "protocol/base/scope.h"

namespace quokka {

// Owns the uploads, the deletions and the reads of remote storage, and provides TieringStatus. The
// start does not wait for the store. If tiered storage is disabled, it only reports whether other
// brokers need it.
class TieringSubsystem final : public Subsystem {
 public:
  explicit TieringSubsystem(NodeContext& context);
  ~TieringSubsystem() override;

  void prepare(StepDone done) override;
  void start() override;
  void tick() override { diagnosis_.tick(); }
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void reconfigure(const BrokerConfig& config) override;
  void stop(Task done) override;

 private:
  struct Parts;

  void poll();

  NodeContext& context_;
  const NoTiering no_tiering_;
  std::unique_ptr<Parts> parts_;  // nullptr if tiered storage is disabled
  TieringMonitor diagnosis_{context_};
  Scope polling_{context_.loop()};
};

}  // namespace quokka
