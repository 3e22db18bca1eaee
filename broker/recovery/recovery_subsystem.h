// The subsystem that notices a restored ZooKeeper, and recovers from it.
#pragma once

#include <memory>

#include "broker/recovery/config_reload.h"
#include "broker/recovery/retention_pause.h"
#include "broker/recovery/stamp_guard.h"
#include "broker/subsystem/node_context.h"
#include "coord/recovery/metadata_recovery.h"

namespace quokka {

class DeletionHold;
class FetchWaiter;

// Raises the broker's MetadataStamp after each change of the metadata, and compares it with
// ZooKeeper at the start and after each reconnection. If ZooKeeper is behind, or the cluster awaits
// this broker, it runs a MetadataRecovery. It also sets the DeletionHold. The node owns it and
// calls it on the coordination loop.
class RecoverySubsystem final : public Subsystem, private ZookeeperListener {
 public:
  explicit RecoverySubsystem(NodeContext& context);
  ~RecoverySubsystem() override;

  // A step of the start. It precedes the reading of configs, because a recovery adds some.
  void check_at_start(const MetadataStamp& on_disk, StepDone done);

  void start() override;
  void tick() override;
  void on_entity_config(const znodes::ConfigEntity&, const znodes::ConfigMap&) override {
    on_change();
  }
  void find_problems(const Question& question, Function<void(Problems)> done) override;
  void stop(Task done) override;

 private:
  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;
  void watch_control_requests();
  void watch_producer_ids();
  void on_change();
  void compare_soon();

  // The steps of one round. A session event abandons the round, and begins a new one.
  void begin_round();
  void compare(const StoredZnodes& now, const TermStamp& term, bool has_recovered);
  void read(const TermStamp& term, bool has_recovered);
  bool must_hold(bool is_ahead);
  bool has_foreign_history(const StoredZnodes& now, int64_t stored_count);
  void recover(bool is_ahead, bool is_mixed, int64_t common_zxid);
  void raise_stamp();
  void end_round(const Status& status);

  Problems restore_problems() const;

  NodeContext& context_;
  DeletionHold& hold_;
  ZookeeperSession* session_ = nullptr;
  MetadataStamp stamp_;
  StampGuard guard_{context_, stamp_, [this] { compare_soon(); }};
  RetentionPause pause_{context_};
  ConfigReload reload_{context_, [this] { compare_soon(); }};
  StoredZnode stamp_znode_;
  znodes::Generation generation_;
  Status last_round_;
  bool is_round_active_ = false;  // also during the pause after it
  bool has_changes_ = false;      // since the latest round began
  bool must_compare_ = true;      // Otherwise the next round is one conditional write.
  uint64_t stamped_view_ = 0;
  StepDone started_;
  StepDone stopped_;
  std::shared_ptr<FetchWaiter> waiter_;
  std::unique_ptr<MetadataRecovery> recovery_;
  Scope scope_{context_.loop()};
  Scope round_{context_.loop()};
};

}  // namespace quokka
