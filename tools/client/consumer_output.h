// The output of a consumer tool. It buffers text, and knows which records it has not written yet,
// so that their offsets are not committed. It waits for a slow reader in short steps, between
// which the tool sends heartbeats and notices Ctrl-C. It is used on one thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "tools/client/group_offsets.h"

namespace quokka {

class ConsumerOutput {
 public:
  // Called repeatedly during flush(), with the time since the reader last accepted anything.
  using WhileWriting = std::function<void(Duration blocked_for)>;

  // `fd` stays the caller's, and its mode is not changed, because other processes share it.
  ConsumerOutput(int fd, WhileWriting while_writing);
  ~ConsumerOutput();
  ConsumerOutput(const ConsumerOutput&) = delete;
  ConsumerOutput& operator=(const ConsumerOutput&) = delete;

  // The buffer, to which the caller appends.
  std::string& text() { return text_; }
  // This record counts as written once all that is in the buffer now has been written.
  void end_record(const TopicPartition& partition, Offset offset);
  bool is_full() const;
  // Waits until the buffer is written, and fails if the reader has gone. After SIGINT or SIGTERM it
  // gives up on a reader that is blocked, and the rest of the buffer stays unwritten.
  Status flush();

  // Moves the consumer's positions back to the first unwritten record of each partition.
  OffsetsByPartition written(OffsetsByPartition positions) const;
  size_t unwritten_records() const { return records_.size() - records_written_; }

 private:
  struct BufferedRecord {
    size_t partition;  // An index into partitions_.
    Offset offset;
    size_t text_end;
  };

  size_t next_write_bytes() const;
  Status write_some();

  int fd_;
  bool owns_fd_ = false;
  bool can_block_ = true;
  bool has_given_up_ = false;
  const WhileWriting while_writing_;
  std::string text_;
  std::vector<TopicPartition> partitions_;
  std::vector<BufferedRecord> records_;
  size_t bytes_written_ = 0, records_written_ = 0;
};

}  // namespace quokka
