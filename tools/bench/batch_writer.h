// One partition of a load that is written to.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"

namespace quokka {

// The batch of one request, as the load's settings want it.
struct PreparedBatch {
  PreparedBatch(const LoadSettings& settings, WallTime now);

  int32_t records = 0;
  std::vector<uint8_t> bytes;
};

// Sends the same batch again and again over a connection of its own. The run outlives it.
class BatchWriter {
 public:
  using OnWritten = std::function<void(BatchWriter& writer, MonoTime began)>;

  // Errors: those of the connection.
  static Result<std::unique_ptr<BatchWriter>> open(LoadRun& run, const LedPartition& partition,
                                                   const PreparedBatch& batch,
                                                   OnWritten on_written);

  // From within `on_written` it goes out with others; elsewhere flush() comes next.
  void send(MonoTime began) { connection_->send(frame_, began); }
  void flush() { connection_->flush(); }
  size_t unanswered() const { return connection_->unanswered(); }

  const LedPartition& partition() const { return partition_; }
  Offset next() const { return next_; }  // of the first record that was not written yet
  int32_t batch_records() const { return records_; }
  size_t batch_bytes() const { return batch_bytes_; }

 private:
  // Answers to equal requests are as long as each other unless something went wrong, so two of
  // their fields are enough to look at.
  struct AnswerLayout {
    size_t bytes, error_at, offset_at;
  };

  BatchWriter(LoadRun& run, const LedPartition& partition, const PreparedBatch& batch,
              OnWritten on_written)
      : run_(run),
        partition_(partition),
        records_(batch.records),
        batch_bytes_(batch.bytes.size()),
        on_written_(std::move(on_written)) {}

  Status encode_frame(const PreparedBatch& batch);
  Status find_layout();
  void on_answer(Bytes answer, MonoTime began);
  Result<Offset> offset_in(Bytes answer) const;

  LoadRun& run_;
  const LedPartition partition_;
  const int32_t records_;
  const size_t batch_bytes_;
  const OnWritten on_written_;
  std::vector<uint8_t> frame_;
  AnswerLayout layout_{};
  Offset next_ = partition_.end;
  std::unique_ptr<FrameConnection> connection_;
};

}  // namespace quokka
