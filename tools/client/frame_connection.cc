#include "tools/client/frame_connection.h"

#include <cstring>
#include <utility>

namespace quokka {
namespace {

constexpr size_t kInboxBytes = 4096;  // the minimum; an inbox grows to fit the largest response
constexpr int32_t kAnswerBytesMax = 1 << 30;

}  // namespace

FrameConnection::FrameConnection(std::unique_ptr<Stream> stream, OnAnswer on_answer, OnLost on_lost,
                                 size_t inbox_bytes)
    : stream_(std::move(stream)),
      on_answer_(std::move(on_answer)),
      on_lost_(std::move(on_lost)),
      inbox_(inbox_bytes) {
  read_more();
}

void FrameConnection::send(std::vector<uint8_t> frame, MonoTime began, Bytes tail) {
  send_borrowed(frame, began);
  unsent_.back().tail = tail;
  unsent_.back().owned = std::move(frame);
}

void FrameConnection::send_borrowed(Bytes frame, MonoTime began) {
  Frame& queued = unsent_.emplace_back();
  std::memcpy(queued.head.data(), frame.data(), kHeadBytes);
  store_be(queued.head.data() + kCorrelationAt, next_correlation_);
  queued.rest = frame.subspan(kHeadBytes);
  unanswered_.push_back({began, next_correlation_});
  next_correlation_ = next_correlation_ == INT32_MAX ? 0 : next_correlation_ + 1;
}

void FrameConnection::flush() {
  if (!writing_.empty() || unsent_.empty()) return;
  writing_.swap(unsent_);
  pieces_.clear();
  for (const Frame& frame : writing_) {
    pieces_.emplace_back(frame.head);
    pieces_.push_back(frame.rest);
    if (!frame.tail.empty()) pieces_.push_back(frame.tail);
  }
  stream_->write(pieces_, [this](const Status& written) {
    writing_.clear();
    // A failed write needs no handling, because the read detects and reports the lost connection.
    if (written) flush();
  });
}

void FrameConnection::read_more() {
  if (begin_ == end_) begin_ = end_ = 0;
  const size_t whole =
      end_ - begin_ < 4 ? 0 : 4 + static_cast<size_t>(load_be<int32_t>(inbox_.data() + begin_));
  // A frame must be contiguous in the inbox.
  if (begin_ > 0 && begin_ + std::max(whole, kInboxBytes / 2) > inbox_.size()) {
    std::memmove(inbox_.data(), inbox_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  if (inbox_.size() < std::max(whole, kInboxBytes)) inbox_.resize(std::max(whole, kInboxBytes));
  stream_->read_some(MutableBytes(inbox_).subspan(end_), [this](const Result<size_t>& count) {
    if (!count) return on_lost_(count.error());
    if (*count == 0)
      return on_lost_({ErrorCode::NETWORK_EXCEPTION, "the broker closed a connection"});
    on_read(*count);
  });
}

void FrameConnection::on_read(size_t count) {
  end_ += count;
  while (end_ - begin_ >= 4) {
    const auto length = load_be<int32_t>(inbox_.data() + begin_);
    if (length < 4 || length > kAnswerBytesMax)
      return on_lost_({ErrorCode::NETWORK_EXCEPTION,
                       "an answer of " + std::to_string(length) + " bytes was announced"});
    const size_t whole = 4 + static_cast<size_t>(length);
    if (end_ - begin_ < whole) break;
    const Bytes answer = Bytes(inbox_).subspan(begin_ + 4, whole - 4);
    if (unanswered_.size() == unsent_.size() ||
        unanswered_.front().correlation != load_be<int32_t>(answer.data()))
      return on_lost_({ErrorCode::NETWORK_EXCEPTION,
                       "an answer came that does not belong to the oldest request"});
    const MonoTime began = unanswered_.front().began;
    unanswered_.pop_front();
    begin_ += whole;
    on_answer_(answer, began);
  }
  flush();
  read_more();
}

}  // namespace quokka
