// The switch that suspends every automatic deletion after ZooKeeper was restored.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

namespace quokka {

// The message of a request that is rejected because it would delete data.
inline constexpr std::string_view kDeletionsAreHeld =
    "ZooKeeper was restored, so nothing is deleted until an operator runs `quokka "
    "confirm-restore`.";

// The configs, topics and assignments of a backup may be outdated, so they are no reason to delete
// anything. LogDirectories owns the hold, and RecoverySubsystem sets it before the logs are loaded.
// Any thread may call it. Nobody is notified of a release, so work that was skipped must be retried
// periodically.
class DeletionHold {
 public:
  // Automatic deletions check this. It is also true for a moment after each reconnection, until the
  // broker has checked that ZooKeeper's data is current.
  bool is_active() const { return state_ != State::released || has_unconfirmed_report(); }
  // Explicit requests check this, so that an ordinary reconnection does not affect them.
  bool awaits_confirmation() const { return state_ == State::unconfirmed; }

  // Retention and compaction check this instead of is_active(). See RetentionPause.
  bool holds_retention() const { return is_active() || is_retention_paused_; }
  void pause_retention(bool is_paused) { is_retention_paused_ = is_paused; }

  enum class State { released, checking, unconfirmed };
  void set(State state) {
    if (state == State::unconfirmed || state_ == State::unconfirmed) ++restore_mark_;
    state_ = state;
  }
  // Changes with every sign of a restore, before the hold is released. If the hold is not active
  // and the mark is still the same, it was active in between only for ordinary reconnections.
  int64_t restore_mark() const { return restore_mark_; }

  // The latest metadata generation that an operator has confirmed, or 0 before the first restore.
  // Set it before releasing the hold, so that no deletion judges by the previous generation.
  int32_t confirmed_generation() const { return confirmed_; }
  void set_confirmed_generation(int32_t generation) {
    if (generation != confirmed_) ++restore_mark_;
    confirmed_ = generation;
  }

  // Reports that ZooKeeper has lost metadata of `generation`. The hold is then active until a later
  // generation is confirmed, which RecoverySubsystem begins. Only the coordination loop calls it.
  void report_lost_metadata(int32_t generation) {
    if (generation <= reported_) return;
    ++restore_mark_;
    reported_ = generation;
  }
  int32_t reported_generation() const { return reported_; }
  bool has_unconfirmed_report() const { return reported_ >= confirmed_; }

 private:
  std::atomic<State> state_{State::released};
  std::atomic<int32_t> confirmed_{0}, reported_{-1};
  std::atomic<int64_t> restore_mark_{0};
  std::atomic<bool> is_retention_paused_{false};
};

// The default for a part that runs without LogDirectories, as in a test.
inline constexpr DeletionHold kNoDeletionHold;

}  // namespace quokka
