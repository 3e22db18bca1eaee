#include "protocol/base/re2_pattern.h"

#include <re2/re2.h>

#include <string>

#include "protocol/base/untrusted_text.h"

namespace quokka {

Result<Re2Pattern> Re2Pattern::compile(std::string_view expression) {
  const auto rejected = [&](const std::string& reason) {
    constexpr size_t kQuotedBytesMax = 200;
    const std::string quoted = escape_controls(expression.substr(0, kQuotedBytesMax)) +
                               (expression.size() > kQuotedBytesMax ? "..." : "");
    return Error{ErrorCode::INVALID_REGULAR_EXPRESSION,
                 "The regular expression '" + quoted + "' " + reason};
  };
  if (expression.size() > kExpressionBytesMax)
    return rejected("is longer than " + std::to_string(kExpressionBytesMax) +
                    " bytes. Use a shorter one.");

  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(static_cast<int64_t>(kMemoryBytesMax));
  auto program = std::make_shared<const re2::RE2>(std::string(expression), options);
  if (program->ok()) return Re2Pattern(std::move(program));
  if (program->error_code() == re2::RE2::ErrorPatternTooLarge)
    return rejected("needs too much memory. Use smaller repetition counts.");
  // RE2 appends the offending part, which can be as long as the expression.
  constexpr size_t kReasonBytesMax = 100;
  return rejected("is not valid RE2 syntax: " +
                  escape_controls(program->error().substr(0, kReasonBytesMax)));
}

bool Re2Pattern::matches(std::string_view text) const {
  return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), *program_);
}

}  // namespace quokka
