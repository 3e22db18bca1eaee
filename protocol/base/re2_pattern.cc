#include "protocol/base/re2_pattern.h"

#include <re2/re2.h>

#include <algorithm>
#include <string>

#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace re2_pattern {
namespace {

Error invalid_expression(std::string_view expression, const std::string& reason) {
  constexpr size_t kQuotedBytesMax = 200;
  const std::string quoted = escape_controls(expression.substr(0, kQuotedBytesMax)) +
                             (expression.size() > kQuotedBytesMax ? "..." : "");
  return {ErrorCode::INVALID_REGULAR_EXPRESSION,
          "The regular expression '" + quoted + "' " + reason};
}

// Both counts ignore quoting and character classes, so they are never too low.
size_t count_unicode_classes(std::string_view rest) {
  size_t count = 0;
  for (; !rest.empty(); rest.remove_prefix(1))
    if (rest.starts_with("\\p") || rest.starts_with("\\P")) ++count;
  return count;
}

size_t count_repetitions(std::string_view expression) {
  static const re2::RE2 kUpperBound(R"(\{(?:\d+,)?(\d{1,4}),?\})");
  re2::StringPiece rest(expression.data(), expression.size());
  size_t sum = 0;
  for (size_t count = 0; re2::RE2::FindAndConsume(&rest, kUpperBound, &count);) sum += count;
  return sum;
}

// Kafka also accepts (?<name>...), which the RE2 of Debian 12 knows only as (?P<name>...).
std::string with_re2_group_names(std::string_view rest) {
  const auto length_through = [&](std::string_view end) {
    const size_t at = rest.find(end, 2);
    return at == std::string_view::npos ? rest.size() : at + end.size();
  };
  std::string text;
  for (bool is_in_class = false; !rest.empty();) {
    size_t length = 1;
    bool begins_name = false;
    if (rest[0] == '\\') {
      length = rest.starts_with("\\Q") ? length_through("\\E") : std::min<size_t>(2, rest.size());
    } else if (is_in_class) {
      if (rest.starts_with("[:")) length = length_through(":]");
      is_in_class = rest[0] != ']';
    } else if (rest[0] == '[') {
      is_in_class = true;
      if (rest.starts_with("[^")) ++length;
      if (rest.substr(length).starts_with(']')) ++length;  // It is a literal in this place.
    } else if (rest.starts_with("(?<")) {
      length = 2;
      begins_name = !rest.starts_with("(?<=") && !rest.starts_with("(?<!");
    }
    text += rest.substr(0, length);
    if (begins_name) text += 'P';
    rest.remove_prefix(length);
  }
  return text;
}

}  // namespace
}  // namespace re2_pattern

Status Re2Pattern::check_length(std::string_view expression) {
  if (expression.size() <= kExpressionBytesMax) return {};
  return re2_pattern::invalid_expression(
      expression,
      "is longer than " + std::to_string(kExpressionBytesMax) + " bytes. Use a shorter one.");
}

Result<Re2Pattern> Re2Pattern::compile(std::string_view expression) {
  if (const Status fits = check_length(expression); !fits) return fits.error();
  const auto rejected = [&](const std::string& reason) {
    return re2_pattern::invalid_expression(expression, reason);
  };
  if (re2_pattern::count_unicode_classes(expression) > kUnicodeClassesMax)
    return rejected("has more than " + std::to_string(kUnicodeClassesMax) +
                    " Unicode classes. Use ranges such as [a-z] instead.");
  if (re2_pattern::count_repetitions(expression) > kRepetitionsMax)
    return rejected("has repetition counts that add up to more than " +
                    std::to_string(kRepetitionsMax) + ". Use * or + instead.");

  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(static_cast<int64_t>(kMemoryBytesMax));
  auto program =
      std::make_shared<const re2::RE2>(re2_pattern::with_re2_group_names(expression), options);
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
