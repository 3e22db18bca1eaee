#include "tools/client/consumer_output.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstring>
#include <utility>

#include "tools/cli/interruption.h"

namespace quokka {
namespace {

constexpr size_t kOutputBufferMax = 1 << 16;  // In bytes, and in records.
// How long a blocked reader may delay the exit after a signal.
constexpr Duration kReaderGrace = Duration::millis(500);

}  // namespace

ConsumerOutput::ConsumerOutput(int fd, WhileWriting while_writing)
    : fd_(fd), while_writing_(std::move(while_writing)) {
  struct stat file{};
  can_block_ = ::fstat(fd, &file) != 0 || !S_ISREG(file.st_mode);
  // A terminal that polls as writable may still block a write, so it is opened again as
  // non-blocking. For a pipe or a socket, a write of PIPE_BUF bytes after poll() does not block.
  std::array<char, PATH_MAX> terminal{};
  if (::ttyname_r(fd, terminal.data(), terminal.size()) != 0) return;
  const int own = ::open(terminal.data(), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  owns_fd_ = own >= 0;
  if (owns_fd_) fd_ = own;
}

ConsumerOutput::~ConsumerOutput() {
  if (owns_fd_) ::close(fd_);
}

void ConsumerOutput::end_record(const TopicPartition& partition, Offset offset) {
  if (partitions_.empty() || partitions_.back() != partition) partitions_.push_back(partition);
  records_.push_back({partitions_.size() - 1, offset, text_.size()});
}

bool ConsumerOutput::is_full() const {
  return std::max(text_.size(), records_.size()) >= kOutputBufferMax;
}

Status ConsumerOutput::flush() {
  using Clock = std::chrono::steady_clock;
  Clock::time_point progressed = Clock::now();
  Duration blocked_for;
  while (bytes_written_ < text_.size()) {
    if (has_given_up_) return {};
    while_writing_(blocked_for);
    pollfd polled{fd_, POLLOUT, 0};
    const size_t before = bytes_written_;
    if (!can_block_ || ::poll(&polled, 1, static_cast<int>(kInterruptDelay.to_millis())) > 0)
      if (Status status = write_some(); !status) return status;
    const Clock::time_point now = Clock::now();
    if (bytes_written_ != before) progressed = now;
    blocked_for = Duration::micros(
        std::chrono::duration_cast<std::chrono::microseconds>(now - progressed).count());
    has_given_up_ = interrupted != 0 && blocked_for >= kReaderGrace;
  }
  text_.clear();
  partitions_.clear();
  records_.clear();
  bytes_written_ = records_written_ = 0;
  return {};
}

// A write ends with a record if it can, so that giving up leaves no partial record in a pipe.
size_t ConsumerOutput::next_write_bytes() const {
  const size_t left = text_.size() - bytes_written_;
  if (!can_block_ || left <= PIPE_BUF) return left;
  const auto beyond =
      std::ranges::upper_bound(records_, bytes_written_ + PIPE_BUF, {}, &BufferedRecord::text_end);
  const size_t end = beyond == records_.begin() ? 0 : std::prev(beyond)->text_end;
  return end > bytes_written_ ? end - bytes_written_ : PIPE_BUF;
}

Status ConsumerOutput::write_some() {
  const ssize_t count = ::write(fd_, text_.data() + bytes_written_, next_write_bytes());
  if (count < 0 && (errno == EINTR || errno == EAGAIN)) return {};
  if (count < 0)
    return invalid_config(std::string("Unable to write to standard out, closing consumer: ") +
                          std::strerror(errno));
  bytes_written_ += static_cast<size_t>(count);
  while (unwritten_records() > 0 && records_[records_written_].text_end <= bytes_written_)
    ++records_written_;
  return {};
}

OffsetsByPartition ConsumerOutput::written(OffsetsByPartition positions) const {
  for (size_t i = records_.size(); i > records_written_; --i) {
    const BufferedRecord& record = records_[i - 1];
    const auto position = positions.find(partitions_[record.partition]);
    if (position != positions.end()) position->second = record.offset;
  }
  return positions;
}

}  // namespace quokka
