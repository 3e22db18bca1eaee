#include "protocol/client/response_filter.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

namespace quokka {

std::optional<std::vector<uint8_t>> ResponseFilter::take_response() {
  if (expected_) return std::nullopt;
  return std::exchange(body_, std::nullopt);
}

MutableBytes ResponseFilter::prepare(MutableBytes buffer) const {
  QUOKKA_CHECK(buffer.size() > held_bytes_, "a read needs room for a response header");
  std::copy_n(held_.begin(), held_bytes_, buffer.begin());
  return buffer.subspan(held_bytes_);
}

Result<size_t> ResponseFilter::filter(MutableBytes buffer, size_t count) {
  Bytes rest = buffer.first(held_bytes_ + count);
  size_t kept = 0;
  while (rest.size() >= (bytes_left_ > 0 ? 1 : kHeaderBytes)) {
    if (bytes_left_ == 0) {
      const auto size = load_be<int32_t>(rest.data());
      const bool is_expected = load_be<int32_t>(rest.data() + 4) == expected_;
      if (size < 4 || (is_expected && static_cast<size_t>(size) > kExpectedBytesMax))
        return Error{ErrorCode::NETWORK_EXCEPTION,
                     "a response has the invalid size " + std::to_string(size)};
      bytes_left_ = 4 + static_cast<size_t>(size);
      if (is_expected) {
        body_.emplace();
        bytes_left_ -= kHeaderBytes;
        rest = rest.subspan(kHeaderBytes);
      }
    }
    const Bytes part = rest.first(std::min(bytes_left_, rest.size()));
    rest = rest.subspan(part.size());
    bytes_left_ -= part.size();
    if (expected_ && body_) {
      body_->insert(body_->end(), part.begin(), part.end());
      if (bytes_left_ == 0) expected_.reset();
    } else {
      uint8_t* const target = buffer.data() + kept;
      if (target != part.data()) std::memmove(target, part.data(), part.size());
      kept += part.size();
    }
  }
  held_bytes_ = rest.size();
  std::copy(rest.begin(), rest.end(), held_.begin());
  return kept;
}

}  // namespace quokka
