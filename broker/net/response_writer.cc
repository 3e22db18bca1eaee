#include "broker/net/response_writer.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "protocol/base/guard.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

constexpr size_t kPiecesMax = 64;          // of one sendmsg
constexpr size_t kColdBytesMax = 1 << 20;  // read ahead at once
constexpr size_t kColdPartsMax = 64;
constexpr size_t kInlineRead = 256 << 10;  // copied from the page cache at once where sendfile cannot serve

// What sendfile answers where a file system, or a sandbox around the process, has none.
bool is_unsupported(int error) { return error == EINVAL || error == ENOSYS || error == EOPNOTSUPP || error == EOVERFLOW; }

bool is_of_socket(int error) { return error == EPIPE || error == ECONNRESET || error == ETIMEDOUT; }

// A file that cannot be asked counts as one of device 0.
dev_t file_system_of(const File& file) {
  struct stat found {};
  return ::fstat(file.borrow_fd().fd, &found) == 0 ? found.st_dev : 0;
}

}  // namespace

void ColdRead::fill() {
  for (Part& part : parts) {
    if (only_caches) {
      part.slice.file->read_ahead(part.slice.position, part.slice.length);
      continue;
    }
    auto length = static_cast<size_t>(part.slice.length);
    part.bytes.reset(new uint8_t[length]);
    Result<size_t> got = part.slice.file->read_at({part.bytes.get(), length}, part.slice.position);
    if (!got) {
      error = got.error().message;
    } else if (guard_on("H68 b") && *got < length) {
      error = "the log was truncated while it was being read";
    }
    if (!error.empty()) return;
  }
}

bool ResponseWriter::push(Bytes header, Response response, std::shared_ptr<void> held) {
  Outgoing& out = outgoing_.emplace_back();
  QUOKKA_CHECK_LE(header.size(), out.header.size());
  std::copy(header.begin(), header.end(), out.header.begin());
  out.response = std::move(response);
  out.held = std::move(held);

  size_t begin = pieces_.size();
  auto add = [this](Piece piece) { pieces_.push_back(std::move(piece)); };
  Piece first;
  first.bytes = {out.header.data(), header.size()};
  add(std::move(first));
  size_t slice_index = 0;
  bool fits = true;
  for (const Encoded::Chunk& chunk : out.response.body.chunks()) {
    Piece piece;
    if (chunk.hole_bytes == 0) {
      if (chunk.bytes.empty()) continue;
      piece.bytes = chunk.bytes;
      out.memory_bytes += chunk.bytes.size();
    } else {
      if (slice_index == out.response.slices.size() || out.response.slices[slice_index].length != static_cast<int64_t>(chunk.hole_bytes)) {
        fits = false;
        break;
      }
      piece.slice = std::move(out.response.slices[slice_index++]);
      piece.whole_hole = true;
    }
    add(std::move(piece));
  }
  if (!fits || slice_index != out.response.slices.size()) {
    pieces_.resize(begin);
    outgoing_.pop_back();
    return false;
  }
  pieces_.back().ends_response = true;
  memory_bytes_ += out.memory_bytes;
  return true;
}

bool ResponseWriter::goes_by_send_file(const Piece& piece) const {
  if (piece.slice.file->fd() < 0 || !transport_.can_send_file()) return false;
  if (!without_sendfile_.empty() && std::count(without_sendfile_.begin(), without_sendfile_.end(), file_system_of(*piece.slice.file)) > 0)
    return false;
  return !piece.whole_hole || piece.slice.length >= static_cast<int64_t>(kSendFileMin);
}

void ResponseWriter::replace_front_of(size_t index, std::unique_ptr<uint8_t[]> bytes, size_t length) {
  Piece memory;
  memory.bytes = {bytes.get(), length};
  memory.owned = std::move(bytes);
  Piece& file = pieces_[index];
  if (file.slice.length == static_cast<int64_t>(length)) {
    memory.ends_response = file.ends_response;
    file = std::move(memory);
    return;
  }
  file.slice.position += static_cast<int64_t>(length);
  file.slice.length -= static_cast<int64_t>(length);
  file.whole_hole = false;
  pieces_.insert(pieces_.begin() + static_cast<std::ptrdiff_t>(index), std::move(memory));
}

bool ResponseWriter::bring_to_memory(size_t index, size_t length) {
  const FileSlice& slice = pieces_[index].slice;
  auto bytes = std::make_unique_for_overwrite<uint8_t[]>(length);
  if (!slice.file->read_cached({bytes.get(), length}, slice.position)) return false;
  replace_front_of(index, std::move(bytes), length);
  return true;
}

ResponseWriter::Turn ResponseWriter::begin_cold_read() {
  auto cold = std::make_shared<ColdRead>();
  size_t bytes = 0;
  for (size_t i = 0; i < pieces_.size() && cold->parts.size() < kColdPartsMax && bytes < kColdBytesMax; ++i) {
    if (!pieces_[i].is_file()) continue;
    const FileSlice& slice = pieces_[i].slice;
    size_t length = std::min(pieces_[i].size(), kColdBytesMax - bytes);
    // Parts are put in place of the front pieces in order; the first warm one ends the batch.
    if (!cold->parts.empty() && slice.file->is_cached(slice.position, static_cast<int64_t>(length))) break;
    cold->parts.push_back({FileSlice{slice.file, slice.position, static_cast<int64_t>(length)}, nullptr});
    bytes += length;
    if (length < pieces_[i].size()) break;
  }
  cold_ = std::move(cold);
  return Turn::cold;
}

void ResponseWriter::on_cold_read() {
  std::shared_ptr<ColdRead> cold = std::move(cold_);
  cold_.reset();
  if (!cold->error.empty()) {
    error_ = cold->error;
    return;
  }
  has_just_cached_ = cold->only_caches;
  if (cold->only_caches) return;
  size_t index = 0;
  for (ColdRead::Part& part : cold->parts) {
    while (!pieces_[index].is_file()) ++index;
    replace_front_of(index, std::move(part.bytes), static_cast<size_t>(part.slice.length));
    ++index;
  }
}

ResponseWriter::Turn ResponseWriter::fail(std::string why) {
  error_ = std::move(why);
  return Turn::failed;
}

ResponseWriter::Turn ResponseWriter::send_turn() {
  size_t budget = kTurnBytes;
  while (true) {
    if (!error_.empty()) return Turn::failed;
    if (pieces_.empty()) return Turn::idle;
    if (cold_) return Turn::cold;
    if (budget == 0) return Turn::yield;
    bool by_file = pieces_.front().is_file() && goes_by_send_file(pieces_.front());
    Turn turn = by_file ? send_from_file(budget) : send_memory(budget);
    if (turn != Turn::idle) return turn;
  }
}

ResponseWriter::Turn ResponseWriter::send_from_file(size_t& budget) {
  const FileSlice& slice = pieces_.front().slice;
  size_t length = std::min(pieces_.front().size(), budget);
  const BorrowedFd borrowed = slice.file->borrow_fd();
  if (borrowed.fd < 0 || !slice.file->is_cached(slice.position, static_cast<int64_t>(length))) {
    const Turn turn = begin_cold_read();
    cold_->only_caches = !has_just_cached_;
    return turn;
  }
  has_just_cached_ = false;
  IoResult sent = transport_.send_file(borrowed.fd, slice.position, length);
  switch (sent.kind) {
    case IoResult::Kind::would_block: return Turn::blocked;
    case IoResult::Kind::ended:
      if (guard_on("H68 a")) return fail("the log was truncated while " + slice.file->path() + " was being sent");
      advance(length);
      return Turn::idle;
    case IoResult::Kind::failed:
      if (is_of_socket(sent.error)) return fail("cannot send " + slice.file->path() + ": " + strerror(sent.error));
      if (!is_unsupported(sent.error)) {
        // The error does not tell whether the file or the socket has failed. A read of the same range does, and reports a bad disk to the log
        // directory. The connection is closed after it in either case.
        const Turn turn = begin_cold_read();
        cold_->error = "cannot send " + slice.file->path() + ": " + strerror(sent.error);
        return turn;
      }
      log_info_every(Duration::seconds(3600),
                     "Fetch responses are copied through memory, because the file system of {} does not support sendfile ({})", slice.file->path(),
                     strerror(sent.error));
      without_sendfile_.push_back(file_system_of(*slice.file));
      return Turn::idle;
    case IoResult::Kind::moved: break;
  }
  budget -= sent.bytes;
  advance(sent.bytes);
  return Turn::idle;
}

ResponseWriter::Turn ResponseWriter::send_memory(size_t& budget) {
  std::array<iovec, kPiecesMax> parts;
  size_t count = 0, bytes = 0;
  bool more = false;
  for (size_t i = 0; i < pieces_.size() && count < kPiecesMax && bytes < budget; ++i) {
    if (pieces_[i].is_file()) {
      more = true;
      if (goes_by_send_file(pieces_[i])) break;
      if (!bring_to_memory(i, std::min(pieces_[i].size(), kInlineRead))) {
        if (i == 0) return begin_cold_read();
        break;
      }
      more = false;
    }
    size_t length = std::min(pieces_[i].size(), budget - bytes);
    parts[count++] = {const_cast<uint8_t*>(pieces_[i].bytes.data()), length};
    bytes += length;
  }
  IoResult sent = transport_.write({parts.data(), count}, more);
  if (sent.kind == IoResult::Kind::would_block) return Turn::blocked;
  if (sent.kind != IoResult::Kind::moved) return fail(strerror(sent.error));
  budget -= sent.bytes;
  advance(sent.bytes);
  return sent.bytes < bytes ? Turn::blocked : Turn::idle;
}

void ResponseWriter::advance(size_t count) {
  sent_bytes_ += count;
  while (count > 0) {
    Piece& front = pieces_.front();
    size_t part = std::min(count, front.size());
    count -= part;
    if (part < front.size()) {
      if (front.is_file()) {
        front.slice.position += static_cast<int64_t>(part);
        front.slice.length -= static_cast<int64_t>(part);
        front.whole_hole = false;
      } else {
        front.bytes = front.bytes.subspan(part);
      }
      return;
    }
    bool ends = front.ends_response;
    pieces_.pop_front();
    if (!ends) continue;
    memory_bytes_ -= outgoing_.front().memory_bytes;
    sent_.push_back(std::move(outgoing_.front().held));
    outgoing_.pop_front();
  }
}

}  // namespace quokka
