// The share coordinator's part for one partition of __share_group_state.
#pragma once

#include "broker/journal/coordinator_shards.h"
#include "broker/queues/state/share_state_core.h"

namespace quokka {

// Writes the records that its core decides on to the journal, and reports results when they are
// committed. It also writes snapshots and prunes the log. ShareCoordinator owns it and calls it on
// the journal's loop.
class ShareStateShard final : private JournalState {
 public:
  using Done = Function<void(Result<ShareState>)>;

  ShareStateShard(ShareStateCore::Settings core, const Journal::Settings& journal,
                  Journal::Ports ports)
      : partition_(journal.partition),
        loop_(ports.loop),
        core_(core),
        journal_(journal, ports, *this) {}

  Journal& journal() { return journal_; }
  ErrorCode readiness() const { return coordinator_readiness(journal_); }

  // The operation must be valid. `done` may be called before this returns.
  void run(const ShareStateOperation& operation, Done done);
  // Writes new snapshots of the keys whose old snapshots prevent pruning.
  void snapshot_idle_keys() { snapshot_idle_keys_after(std::nullopt); }
  // Deletes the records that were redundant at the previous call. The delay lets the snapshots that
  // replace them reach the disks, so that a power failure cannot take both.
  void prune();

 private:
  void apply(const JournalRecord& record) override;
  void apply_marker(ProducerId, bool) override {}
  void on_loaded() override {}
  void on_unloaded() override;

  void snapshot_idle_keys_after(const std::optional<SharePartitionKey>& after);
  void write_snapshot(const ShareStateRecord& snapshot);

  const TopicPartition partition_;
  Loop& loop_;
  ShareStateCore core_;
  Offset prunable_end_{0};  // committed snapshots replace all records below it
  Journal journal_;
};

}  // namespace quokka
