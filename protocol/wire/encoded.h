// An encoded message as a list of chunks in wire order: bytes of its own, borrowed bytes, or a hole of known length that the
// connection fills from a file, so that protocol knows no files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/wire/error_counts.h"

namespace quokka {

// Move-only. Borrowed bytes (records of a request or of memory) must outlive it; own bytes live as long as it does.
class Encoded {
 public:
  struct Chunk {
    Bytes bytes;           // empty for a hole
    size_t hole_bytes = 0;  // > 0: so many bytes follow from the next file slice of the response, in order
  };

  Encoded() = default;
  Encoded(Encoded&&) = default;
  Encoded& operator=(Encoded&&) = default;

  std::span<const Chunk> chunks() const { return chunks_.empty() ? std::span<const Chunk>(&only_, has_only_ ? 1 : 0) : chunks_; }
  size_t size() const { return size_; }  // in bytes, holes included
  const ErrorCounts& error_counts() const { return error_counts_; }
  void count_error_code(ErrorCode code) { error_counts_.add(code); }

  // `block` becomes a chunk of `length` bytes owned by this.
  void append_owned(std::unique_ptr<uint8_t[]> block, size_t length) {
    append({Bytes(block.get(), length), 0});
    keep(std::move(block));
  }
  // Memory that chunks appended as borrowed lie in.
  void keep(std::unique_ptr<uint8_t[]> block) {
    if (!first_owned_)
      first_owned_ = std::move(block);
    else
      owned_.push_back(std::move(block));
  }
  void share(std::shared_ptr<const uint8_t[]> block) { shared_.push_back(std::move(block)); }
  void reserve(size_t chunks) {
    if (chunks > 1) chunks_.reserve(chunks);
  }
  void append_borrowed(Bytes bytes) { append({bytes, 0}); }
  void append_hole(size_t length) { append({{}, length}); }

 private:
  void append(Chunk chunk) {
    size_ += chunk.bytes.size() + chunk.hole_bytes;
    if (chunks_.empty() && !has_only_) {
      only_ = chunk;
      has_only_ = true;
      return;
    }
    if (chunks_.empty()) chunks_.push_back(only_);
    chunks_.push_back(chunk);
  }

  // Most answers have one block of memory and one chunk. Those lie here and not in a vector, which would take an allocation.
  std::unique_ptr<uint8_t[]> first_owned_;
  std::vector<std::unique_ptr<uint8_t[]>> owned_;  // the blocks after the first
  std::vector<std::shared_ptr<const uint8_t[]>> shared_;
  Chunk only_;
  bool has_only_ = false;
  std::vector<Chunk> chunks_;  // all chunks, when there are several
  size_t size_ = 0;
  ErrorCounts error_counts_;
};

}  // namespace quokka
