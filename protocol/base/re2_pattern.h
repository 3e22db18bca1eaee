// Regular expressions that clients send: subscription patterns (KIP-848) and the filter of
// ListTransactions (KIP-1152). Kafka specifies the syntax of RE2 for them. RE2 does not backtrack,
// so the time of a match is at most proportional to the lengths of the pattern and the text.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"

namespace re2 {
class RE2;
}

namespace quokka {

// A compiled pattern. Copies share it, and any thread may use it.
class Re2Pattern {
 public:
  static constexpr size_t kExpressionBytesMax = 16 << 10;
  // Limits the compiled program together with the cache that matching fills.
  static constexpr size_t kMemoryBytesMax = 1 << 20;
  // RE2 expands \p classes and counted repetitions before it applies the memory limit.
  static constexpr size_t kUnicodeClassesMax = 64, kRepetitionsMax = 5'000;

  // Fails with INVALID_REGULAR_EXPRESSION if the expression is malformed or exceeds a limit. The
  // message is meant for the client. A large expression takes too long for an event loop.
  static Result<Re2Pattern> compile(std::string_view expression);
  // The part of compile() that a caller needs before it stores the expression.
  static Status check_length(std::string_view expression);

  // Returns whether the whole text matches.
  bool matches(std::string_view text) const;

 private:
  explicit Re2Pattern(std::shared_ptr<const re2::RE2> program) : program_(std::move(program)) {}

  std::shared_ptr<const re2::RE2> program_;
};

}  // namespace quokka
