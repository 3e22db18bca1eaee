// Reads one partition during a benchmark.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {

// Sends one fetch after another over its own connection. It checks that the offsets are
// consecutive, and verifies the checksum of one batch in each response. The run must outlive it.
class BatchReader {
 public:
  struct Piece {
    Offset first, next;  // equal if the response has no records
    size_t bytes = 0;    // counts only complete batches
    Offset high_watermark;
    MonoTime began;
  };
  using OnRead = std::function<void(BatchReader& reader, const Piece& piece)>;

  // Fails if the connection cannot be opened.
  static Result<std::unique_ptr<BatchReader>> open(LoadRun& run, const LedPartition& partition,
                                                   OnRead on_read);

  // Sets the offset of the next fetch. The default is the log start offset.
  void seek(Offset next) { next_ = next; }
  // Queues a fetch, to which the broker responds once it has records, or after half a second.
  // Within `on_read`, the request is sent when the callback returns. Elsewhere, call flush() next.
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
  size_t offset_at_ = 0;  // the position of the fetch offset in frame_
  Offset next_ = partition_.first;
  std::unique_ptr<FrameConnection> connection_;
};

}  // namespace quokka
