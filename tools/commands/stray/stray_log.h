// Reads the records of a -stray directory.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/records/record_batch.h"
#include "protocol/records/stray_note.h"

namespace quokka {

struct StrayDirectory {
  std::string path;  // absolute, and without symbolic links
  TopicPartition partition;
  StrayNote note;
  std::vector<std::string> segments;  // paths, in the order of their offsets
};
// Rejects every path that does not lead to a directory with the name that a broker gives it.
Result<StrayDirectory> open_stray_directory(const std::string& path);

struct StrayRecordCount {
  int64_t records = 0;
  Offset first{INT64_MAX}, last{-1};
  int64_t oldest_ms = INT64_MAX;  // of the records that have a timestamp

  void add(const StrayRecordCount& other);
};

// The records from one offset on, without control records. It reads only the segments, because the
// indexes may be missing, and keeps one batch and an entry for each aborted transaction in memory.
class StrayLog {
 public:
  struct Summary {
    // `committed` includes the records outside of transactions. A transaction is undecided if the
    // directory lacks its marker.
    StrayRecordCount committed, aborted, undecided;
    CompressionCodec codec = CompressionCodec::NONE;  // of the last compressed batch
  };

  // Checks every batch, so that damage is found before anything is copied. CORRUPT_MESSAGE names
  // the file and the position.
  static Result<StrayLog> scan(const StrayDirectory& directory, Offset from);

  const Summary& summary() const { return summary_; }
  // Counts the records that read() visits.
  StrayRecordCount selected(bool includes_undecided) const;
  // Visits the records in order, and stops at the first error of `visit`.
  Status read(bool includes_undecided, const std::function<Status(const RecordView&)>& visit) const;

 private:
  struct Transaction {
    Offset first;
    StrayRecordCount count;
  };

  StrayLog(std::vector<std::string> segments, Offset from)
      : segments_(std::move(segments)), from_(from) {}
  void end_transactions(const BatchView& control);
  bool is_selected(const BatchView& batch, bool includes_undecided) const;

  std::vector<std::string> segments_;
  Offset from_;
  Offset end_{0};
  Summary summary_;
  std::map<ProducerId, Transaction> undecided_;
  // The first offset of each aborted transaction, by its producer and the offset of its marker.
  std::map<std::pair<ProducerId, Offset>, Offset> aborted_;
};

}  // namespace quokka
