// Opens a log: makes order among the files that a crash left, reads or recovers the segments, and rebuilds what is derived from them. What batches say
// is the truth; indexes, snapshots and the epoch checkpoint are rebuilt from them where they are missing or damaged.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/epochs/batch_epochs.h"
#include "broker/log/batch_place.h"
#include "broker/log/log.h"
#include "broker/log/segment_gap.h"

namespace quokka {

class LogLoader {
 public:
  LogLoader(Disk& disk, Log::Opening opening, Log::Recovery& recovery) : disk_(disk), opening_(std::move(opening)), recovery_(recovery) {}

  Result<std::unique_ptr<Log>> open();

 private:
  struct Found {
    Offset base;
    int64_t bytes = 0;
    int64_t modified_ms = 0;
  };
  // What the recovery of one segment found.
  struct Recovered {
    enum class Outcome { whole, cut, left_damaged };
    Outcome outcome = Outcome::whole;
    SegmentIndexes indexes;
    Offset next_offset;
    int64_t largest_timestamp = -1;
  };
  struct Evidence {
    LogEvidence log;
    SegmentEvidence segment;
  };
  struct Names;

  // The files of the log: listed once, and again after the loader has changed which there are.
  Result<const std::vector<DirectoryEntry>*> entries();
  bool is_future() const;
  Status make_order();
  Status complete_swap(Names& names);
  Result<std::optional<std::string>> read_if_listed(std::string_view name);
  Status read_small_files();
  Status apply_tier_mark();
  Status find_segments();
  Status keep_useful_snapshots();
  Result<std::shared_ptr<File>> open_first_segment();
  Status load_segments();
  SegmentPtr segment_of(size_t index) const;
  Result<bool> reaches_recovery_point();
  Status open_last_as_it_is();
  Status recover_from(size_t first);
  Status remove_misleading_index(Offset end);
  // Reads a segment batch by batch and leaves only whole valid ones in it.
  Status recover_segment(size_t index, Recovered& recovered);
  Status cut(size_t index, int64_t position, const std::string& why, Recovered& recovered);
  // Reads the facts that cause_of_gap() needs about a recovered segment that another segment follows.
  Result<Evidence> gather_evidence(size_t index, const Recovered& recovered);
  // For a segment that ends before the next one begins. Removes the later segments if it has lost its tail.
  Status check_gap(size_t index, Recovered& recovered);
  Status remove_behind(size_t index);
  Status split_overflow(size_t index, int64_t position, int64_t bytes, Offset base);
  Result<std::optional<Offset>> following(size_t index, int64_t position);
  Result<BatchPlacement> place(const BatchView& batch, size_t index, int64_t end_position, Offset due);
  Status correct_offset(File& file, int64_t position, const BatchView& batch, Offset right);
  Result<bool> begins_next_segment(const BatchView& batch, size_t index);
  Status begin_epochs(size_t first);
  void note_epoch(const BatchView& batch);
  void finish_epochs();
  Status load_producers(Offset end, bool skip_without_snapshot);
  Status finish();
  Status reindex_around_gaps();

  std::string path(std::string_view name) const { return opening_.directory + "/" + std::string(name); }
  void note(std::string text) { recovery_.notes.push_back(opening_.partition.str() + ": " + std::move(text)); }

  Disk& disk_;
  const Log::Opening opening_;
  Log::Recovery& recovery_;
  std::unique_ptr<Log> log_;
  std::optional<std::vector<DirectoryEntry>> entries_;
  std::vector<Found> found_;
  std::vector<Evidence> kept_gaps_;
  bool is_being_reindexed_ = false;
  bool has_gaps_ = false;                      // between batches that recovery has read
  std::optional<LeaderEpochs> stored_epochs_;  // nullopt: the checkpoint is missing, empty or damaged
  std::optional<BatchEpochs> batch_epochs_;    // while epochs are read
};

}  // namespace quokka
