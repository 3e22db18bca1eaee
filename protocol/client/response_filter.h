// Removes one response, chosen by its correlation id, from the bytes of a connection. PURE.
//
//   response := size:int32 correlation_id:int32 body
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"

namespace quokka {

// A SaslStream owns it and passes every read through it. It works in the reader's buffer, so the
// other responses are normally not copied.
class ResponseFilter {
 public:
  static constexpr size_t kHeaderBytes = 8;
  static constexpr size_t kExpectedBytesMax = 1 << 20;

  void expect(int32_t correlation_id) { expected_ = correlation_id; }
  bool is_expecting() const { return expected_.has_value(); }
  // Returns the body of the expected response once, after all of it has arrived.
  std::optional<std::vector<uint8_t>> take_response();

  // An incomplete header is held back until its owner is known. This copies it to the start of
  // `buffer`, and returns the remaining room for the next read.
  MutableBytes prepare(MutableBytes buffer) const;
  // `count` bytes were read into that room. Returns the number of bytes of other responses, which
  // are now at the start of `buffer`. Fails if the size of a response is invalid.
  Result<size_t> filter(MutableBytes buffer, size_t count);
  bool holds_bytes() const { return held_bytes_ > 0; }

 private:
  std::optional<int32_t> expected_;
  std::optional<std::vector<uint8_t>> body_;  // set from the header of the expected response on
  size_t bytes_left_ = 0;                     // of the current response
  std::array<uint8_t, kHeaderBytes> held_{};
  size_t held_bytes_ = 0;
};

}  // namespace quokka
