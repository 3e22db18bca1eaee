// Turns the input of a producer, as an editor or a Windows shell saved it, into the bytes to send.
// It drops a UTF-8 byte order mark at the start, and converts UTF-16 text that has one to UTF-8.
// All other input may be binary, and stays as it is. It is used on one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"

namespace quokka {

class InputDecoder {
 public:
  // `source` names the input in messages. `warn` is called at most once.
  InputDecoder(std::string source, std::function<void(const std::string&)> warn)
      : source_(std::move(source)), warn_(std::move(warn)) {}

  // Appends the decoded bytes to `out`. Bytes that are still ambiguous wait for the next call,
  // unless `is_last`. It fails if UTF-16 text turns out to be damaged.
  Status decode(std::string_view bytes, bool is_last, std::string& out);

 private:
  enum class Encoding { undecided, unchanged, utf16_little_endian, utf16_big_endian };

  void decide(bool is_last);
  Status convert(bool is_last, std::string& out);

  const std::string source_;
  const std::function<void(const std::string&)> warn_;
  Encoding encoding_ = Encoding::undecided;
  std::string pending_;
  uint64_t converted_bytes_ = 0;
};

}  // namespace quokka
