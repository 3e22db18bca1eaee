// Decides whether the log of one mirrored partition may continue with the source's records. PURE.
#pragma once

#include <optional>
#include <string>

#include "coord/link/source_batches.h"
#include "protocol/base/ids.h"

namespace quokka::links {

// A batch that both logs have proves that they agree up to its end, because each is a prefix of
// the source's committed history. The cursor asks for that proof at first, and again after every
// error or leader change in the source. It names the next step, and its owner reports the outcome.
//
// The mirror may be the only copy, so the cursor removes or skips records only while an operator's
// command allows it. The leader of the partition owns it for one leader epoch.
class MirrorCursor {
 public:
  enum class Step {
    ask_bounds,  // of the source's log, for on_bounds()
    compare,     // the batches at offset(), for on_compared()
    fill,        // Make the log end at offset(), where the source's empty log starts.
    copy,        // from offset(), for on_appended()
    truncate,    // Set the records from offset() on aside. This ends the cursor.
    detached,    // Call check_again() later: the source's response may have been stale.
    stopped,     // The logs differ, or records are missing.
  };
  struct LocalLog {
    Offset start, end;  // of the local segments
    bool is_compacted = false;
    bool has_open_transactions = false;
    // It has lagged for so long that the source may have purged tombstones that it lacks.
    bool is_outdated = false;
  };

  // `fork` is the offset from which the log of a reversed mirror may have records of its own. It is
  // -1 if the source has forgotten where it was promoted.
  explicit MirrorCursor(std::optional<Offset> fork = std::nullopt) : fork_(fork) {}

  Step step() const { return step_; }
  Offset offset() const { return offset_; }
  // The source's leader epoch of the last copied batch, for the Fetch request. It may be -1.
  LeaderEpoch source_epoch() const { return source_epoch_; }
  const std::string& reason() const { return reason_; }  // for `detached` and `stopped`

  // For `truncate`: the offset from which the source may have other records, or -1 if the log is
  // only copied again.
  Offset differs_from() const { return differs_from_; }

  void allow_differences(bool is_allowed);
  // It has no effect on a stopped cursor.
  void check_again();
  void on_bounds(const LocalLog& log, Offset source_start, Offset source_end);
  // Each argument is the first batch that ends above offset(), if its log has one.
  void on_compared(const std::optional<BatchPrint>& local, const std::optional<BatchPrint>& source);
  void on_appended(Offset end, LeaderEpoch source_epoch);
  // The source has rejected a fetch with a diverging epoch, or else with OFFSET_OUT_OF_RANGE.
  void on_rejected(bool is_diverging);
  // The next batches have gaps, and the log is outdated.
  void on_purge_suspected();

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  enum class Probe { fork, last_batch, search };
  enum class Rejection { none, out_of_range, diverging };

  void check_end();
  void begin_at_source_start();
  void on_last_batch(BatchMatch verdict, LeaderEpoch source_epoch);
  // The logs agree at most below `limit`.
  void on_difference(Offset limit, Step otherwise, std::string reason);
  void search(Offset next_probe);
  void go(Step step, Offset offset);
  void halt(Step step, std::string reason);

  std::optional<Offset> fork_;  // nullopt once the log is known to have nothing of its own
  bool allows_differences_ = false;
  Step step_ = Step::ask_bounds;
  Offset offset_;
  LeaderEpoch source_epoch_;
  Rejection rejection_ = Rejection::none;
  std::string reason_;
  Offset differs_from_;

  // These belong to the current check.
  LocalLog log_{};
  Offset source_start_, source_end_;
  Probe probe_ = Probe::last_batch;
  Offset low_, high_;  // The first difference is sought in [low_, high_].
  Offset common_;      // the end of the last batch that both logs have, or 0
};

}  // namespace quokka::links
