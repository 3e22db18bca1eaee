// The broker's RestoreGuard.
#pragma once

#include <atomic>
#include <utility>

#include "broker/replica/restore_guard.h"
#include "broker/subsystem/node_context.h"

namespace quokka {

// Stores the controllers' stamps, and knows which controllers this broker may obey.
// RecoverySubsystem owns it, and reports its comparisons to it on the coordination loop.
class StampGuard final : public RestoreGuard {
 public:
  // `stamp` is the owner's, and only `term` and `foreign_count` are changed here. `compare` starts
  // a comparison.
  StampGuard(NodeContext& context, MetadataStamp& stamp, Task compare)
      : context_(context), stamp_(stamp), compare_(std::move(compare)) {}

  bool may_obey(ControllerEpoch controller) const override {
    return controller > untrusted_until_.load();
  }
  int64_t term() const override { return durable_term_.term; }
  void store(const TermStamp& stamp, Task done) override;
  void store_foreign_roles(Task done) override;
  void prepare_producer_ids(Function<void(Status)> done) override;
  uint64_t reconnections() const override { return reconnections_; }

  void on_disconnected();
  void on_reconnected(Duration session_timeout);
  // ZooKeeper has this broker's stamps, or has been repaired.
  void on_compared() { untrusted_until_ = ended_term_; }
  void on_recovered(ControllerEpoch ended_term);
  // Drops the pending callbacks. Later calls write nothing.
  void stop();

 private:
  static constexpr ControllerEpoch kAllControllers{INT32_MAX};

  void write(Task done);

  NodeContext& context_;
  MetadataStamp& stamp_;
  Task compare_;
  TermStamp durable_term_;
  ControllerEpoch ended_term_;  // by a recovery on the current connection
  std::atomic<ControllerEpoch> untrusted_until_{kAllControllers};
  // A controller of a lost history can go on sending its requests until its session has expired.
  MonoTime doubts_terms_until_;
  uint64_t reconnections_ = 0;
  bool must_skip_producer_ids_ = true;
  bool is_stopped_ = false;
  Scope scope_{context_.loop()};
};

}  // namespace quokka
