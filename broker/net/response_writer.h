// Sends the responses of a connection one after the other: from memory with sendmsg, and from files with sendfile. It never waits for the socket or a
// disk. Connection owns it, waits where send_turn() says so, and has parts of files read on the pool that are not in the page cache.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "broker/net/transport.h"
#include "broker/request/call.h"

namespace quokka {

// Parts of files that are not in the page cache. Call fill() on the pool, and then ResponseWriter::on_cold_read on the loop.
struct ColdRead {
  struct Part {
    FileSlice slice;
    std::unique_ptr<uint8_t[]> bytes;
  };
  std::vector<Part> parts;
  std::string error;  // set by fill()
  bool only_caches = false;  // fill() brings the parts into the page cache for sendfile, and copies nothing.

  void fill();
};

class ResponseWriter {
 public:
  // Fewer bytes of a file are read into memory and sent with the rest, since a sendfile for them would cost more.
  static constexpr size_t kSendFileMin = 16 << 10;
  static constexpr size_t kTurnBytes = 1 << 20;

  explicit ResponseWriter(Transport& transport) : transport_(transport) {}

  // `held` is kept until the last byte is sent, because the body refers to memory in it. False if the body and the file slices do not fit together.
  bool push(Bytes header, Response response, std::shared_ptr<void> held);

  enum class Turn {
    idle,     // everything is sent
    blocked,  // the socket is full: wait until it is writable
    yield,    // kTurnBytes are sent: let other connections have their turn
    cold,     // cold_read() has to be read first
    failed,   // close the connection; error() says why
  };
  Turn send_turn();

  std::shared_ptr<ColdRead> cold_read() const { return cold_; }
  void on_cold_read();

  bool empty() const { return pieces_.empty(); }
  size_t responses() const { return outgoing_.size(); }
  // Memory that responses take which are not sent completely, without bytes in files.
  size_t memory_bytes() const { return memory_bytes_; }
  // Calls `forget` with what was held for each response that was completed since the last call, oldest first.
  template <class F>
  void forget_sent(F forget) {
    for (const std::shared_ptr<void>& held : sent_) forget(held);
    sent_.clear();
  }
  // Bytes sent so far.
  uint64_t sent_bytes() const { return sent_bytes_; }
  const std::string& error() const { return error_; }

 private:
  // A run of bytes in memory or in a file; the last of a response carries what is held for it.
  struct Piece {
    Bytes bytes;      // memory
    FileSlice slice;  // file, if slice.file is set
    bool whole_hole = false;  // slice is a hole of which nothing has been sent
    std::unique_ptr<uint8_t[]> owned;
    bool ends_response = false;
    bool is_file() const { return slice.file != nullptr; }
    size_t size() const { return is_file() ? static_cast<size_t>(slice.length) : bytes.size(); }
  };
  struct Outgoing {
    std::array<uint8_t, 16> header{};
    Response response;
    std::shared_ptr<void> held;
    size_t memory_bytes = 0;
  };

  bool goes_by_send_file(const Piece& piece) const;
  // Makes a file piece's first bytes a memory piece. False: a cold read has to get them, or find the error.
  bool bring_to_memory(size_t index, size_t length);
  void replace_front_of(size_t index, std::unique_ptr<uint8_t[]> bytes, size_t length);
  Turn begin_cold_read();
  Turn send_memory(size_t& budget);
  Turn send_from_file(size_t& budget);
  void advance(size_t count);
  Turn fail(std::string why);

  Transport& transport_;
  std::deque<Piece> pieces_;
  std::deque<Outgoing> outgoing_;  // pieces refer to their headers, which stay where they are
  std::shared_ptr<ColdRead> cold_;
  // The last cold read only filled the page cache, and nothing was sent since. If the range still misses, because the read failed or the pages were
  // evicted at once, the next cold read copies it.
  bool has_just_cached_ = false;
  std::vector<std::shared_ptr<void>> sent_;
  size_t memory_bytes_ = 0;
  uint64_t sent_bytes_ = 0;
  std::string error_;
  std::vector<dev_t> without_sendfile_;  // file systems on which it has failed: they are read instead
};

}  // namespace quokka
