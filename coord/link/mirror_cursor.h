// Decides whether the log of one mirrored partition may continue with the source's records. PURE.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "coord/link/log_comparison.h"
#include "coord/link/successor_search.h"
#include "protocol/base/ids.h"

namespace quokka::links {

// A record that both logs have proves that they agree up to it, because each is a prefix of
// the source's committed history. The cursor asks for that proof at first, and again after every
// error or leader change in the source. It names the next step, and its owner reports the outcome.
//
// The mirror may be the only copy, so the cursor removes or skips records only while an operator's
// command allows it. The leader of the partition owns it for one leader epoch.
class MirrorCursor {
 public:
  enum class Step {
    ask_bounds,  // of the source's log, for on_bounds()
    ask_expiry,  // Find the source's first record that this log would keep, for on_expiry().
    compare,     // the records of range(), for on_compared()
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
    Offset compacted_end{0};
    // Only DeleteRecords removes the source's records, and the mirror would follow it.
    bool is_purged = false;
    Offset first{0};  // the log start offset, which may be in remote storage
    // The source has older records that have not expired, and an adoption or an operator's command
    // requires the mirror to have them.
    bool lacks_start = false;
  };
  struct SourceLog {
    Offset start, end;
    LeaderEpoch leader_epoch{};  // the current one, or -1 if the source reports none
    bool checks_epochs = true;   // It has Fetch 12.
  };
  struct History {
    // From this offset on, a log that was writable may have records of its own. It is -1 if the
    // place of the promotion is forgotten.
    std::optional<Offset> fork{};
    bool is_adopted = false;
    // An earlier leader has reported these, maybe before its last appends.
    LeaderEpoch source_epoch{};
    Offset source_epoch_end{};
  };

  explicit MirrorCursor(const History& history)
      : fork_(history.fork),
        is_reversing_(history.fork && !history.is_adopted),
        is_adopted_(history.is_adopted),
        source_epoch_(history.source_epoch),
        source_epoch_end_(history.source_epoch_end) {}

  // It may begin in remote storage, if the local segments have no record that the source has too.
  ComparedRange range() const;
  // For `compare`: only the source's timestamps matter, and the log may lack range().
  bool reads_only_source() const { return probe_ == Probe::empty_log || probe_ == Probe::cut; }
  // For `compare`: unless it is null, it reads the records instead of compare_records(), and
  // on_compared() gets the offset that it returns as `next`.
  std::shared_ptr<SuccessorSearch> successor_search() const { return successors_; }
  bool may_append() const { return step_ == Step::copy || step_ == Step::fill; }
  // False while only the source's response to source_epoch() can show that the logs agree.
  bool is_proven() const { return step_ == Step::copy && !awaits_acceptance_; }
  Step step() const { return step_; }
  Offset offset() const { return offset_; }
  // The source's leader epoch of the last copied batch, for the Fetch request. It may be -1.
  LeaderEpoch source_epoch() const { return source_epoch_; }
  // The log end offset to which source_epoch() is known to apply, or -1.
  Offset source_epoch_end() const { return source_epoch_end_; }
  const std::string& reason() const { return reason_; }  // for `detached` and `stopped`

  // For `truncate`: the offset from which the source may have other records, or -1 if the log is
  // only copied again.
  Offset differs_from() const { return differs_from_; }

  void allow_differences(bool is_allowed);
  // It has no effect on a stopped cursor.
  void check_again();
  void on_bounds(const LocalLog& log, const SourceLog& source);
  // The source's records below `unexpired` have no timestamp that this log's retention would keep.
  void on_expiry(Offset unexpired);
  // The lookup has failed. Returns false if the owner must check again.
  bool on_unknown_expiry();
  void on_compared(const Comparison& comparison);
  // The source has responded to a fetch without an error.
  void on_accepted();
  void on_appended(Offset end, LeaderEpoch source_epoch);
  // The source has rejected a fetch with a diverging epoch that ends at `epoch_end`, or with
  // OFFSET_OUT_OF_RANGE if that is -1.
  void on_rejected(Offset epoch_end);
  // The next batches have gaps, and the log is outdated.
  void on_purge_suspected();

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  // What the current lookups and comparisons are for.
  enum class Probe {
    fork,         // Does a log that was writable have records of its own?
    last_record,  // Is the last record of this log in the source too?
    successors,   // Does compaction explain the records that only one log has?
    empty_log,    // Have all of the source's records before this log's end expired?
    search,       // Which is the last record that both logs have?
    cut,          // There is none. Which is the source's first record that has not expired?
  };
  enum class Rejection { none, out_of_range, unknown_epoch, diverging };

  void check_end();
  void begin_at_source_start();
  void check_fork(Offset fork);
  void on_own_records(Offset from);
  void on_other_records(Offset from);
  void on_unexpired_records(Offset from, std::string_view finding);
  void ask_expiry(Probe probe, Offset limit);
  void on_missing_timestamp();
  void on_end_checked();
  bool is_epoch_refuted() const;
  bool is_epoch_in_doubt() const;
  void search_successors();
  void on_successors_read(Offset next);
  void end_successor_search(SuccessorSearch::Verdict verdict);
  void continue_at_end();
  void stop_for_purge();
  // The logs agree at most below `limit`.
  void on_difference(Offset limit, Step otherwise, std::string reason);
  void find_difference(Offset limit);
  // Compares the records before `limit`, in growing windows until it finds a common one.
  void look_back(Probe probe, Offset limit, int64_t width);
  void end_probe();
  void end_search();
  void truncate(Offset common);
  void go(Step step, Offset offset);
  void halt(Step step, std::string reason);

  std::optional<Offset> fork_;  // nullopt once the log is known to have nothing of its own
  bool is_reversing_ = false;   // The log was writable, and has not passed a check since.
  bool is_adopted_ = false, allows_differences_ = false, awaits_acceptance_ = false;
  Step step_ = Step::ask_bounds;
  Offset offset_;
  LeaderEpoch source_epoch_;
  Offset source_epoch_end_;
  Rejection rejection_ = Rejection::none;
  Offset rejected_epoch_end_;
  int32_t failed_lookups_ = 0;   // in a row
  int32_t successor_reads_ = 0;  // They count across the restarts of a search.
  // The log end offset and the source's leader epoch with which the last check has passed.
  std::pair<Offset, LeaderEpoch> checked_;
  std::string reason_;
  Offset differs_from_;

  // These belong to the current check.
  LocalLog log_{};
  SourceLog source_{};
  Probe probe_ = Probe::last_record;
  struct Window {
    Offset from, limit;
    Offset common_end{};  // after the last record that both logs have, or -1
    LeaderEpoch common_epoch{};
    std::optional<int64_t> source_timestamp_ms{};  // of the source's last record
  };
  Offset low_;  // Both logs have the offsets from here on.
  Window window_;
  std::shared_ptr<SuccessorSearch> successors_;
};

}  // namespace quokka::links
