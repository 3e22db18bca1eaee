// One partition of a load that is read.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {

// Fetches one piece after another over a connection of its own, and checks that offsets follow one
// another and the checksum of one batch in each piece. The run outlives it.
class BatchReader {
 public:
  struct Piece {
    Offset first, next;  // equal if nothing came
    size_t bytes = 0;    // of whole batches
    Offset high_watermark;
    MonoTime began;
  };
  using OnRead = std::function<void(BatchReader& reader, const Piece& piece)>;

  // Errors: those of the connection.
  static Result<std::unique_ptr<BatchReader>> open(LoadRun& run, const LedPartition& partition,
                                                   OnRead on_read);

  // Where the next piece begins. Without this it is the beginning of the partition.
  void seek(Offset next) { next_ = next; }
  // Answered when there is something to read, or after half a second. From within `on_read` it goes
  // out when that returns; elsewhere flush() comes next.
  void ask(MonoTime began);
  void flush() { connection_->flush(); }
  size_t unanswered() const { return connection_->unanswered(); }

  const LedPartition& partition() const { return partition_; }
  Offset next() const { return next_; }

 private:
  BatchReader(LoadRun& run, const LedPartition& partition, OnRead on_read)
      : run_(run), partition_(partition), on_read_(std::move(on_read)) {}

  Status encode_frame();
  void on_answer(Bytes answer, MonoTime began);
  Result<Piece> piece_in(Bytes answer);

  LoadRun& run_;
  const LedPartition partition_;
  const OnRead on_read_;
  std::vector<uint8_t> frame_;
  size_t offset_at_ = 0;  // in the frame
  Offset next_ = partition_.first;
  std::unique_ptr<FrameConnection> connection_;
};

}  // namespace quokka
