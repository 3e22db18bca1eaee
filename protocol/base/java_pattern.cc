#include "protocol/base/java_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <cctype>
#include <utility>

#include "protocol/base/bytes.h"
#include "protocol/base/owned.h"

namespace quokka {
namespace {

constexpr uint32_t kStepsMax = 1'000'000;
constexpr uint32_t kHeapKiBMax = 16 * 1024;

std::string message_of(int code) {
  PCRE2_UCHAR8 text[256];
  return pcre2_get_error_message_8(code, text, sizeof text) < 0
             ? "error " + std::to_string(code)
             : reinterpret_cast<const char*>(text);
}

Error unanswered(std::string_view text, int code) {
  return invalid_request("whether a regular expression fits '" + std::string(text) +
                         "' cannot be told: " + message_of(code));
}

// Shared by all threads, which only read it.
pcre2_match_context_8* limits() {
  static const Owned<pcre2_match_context_8, pcre2_match_context_free_8> context = [] {
    Owned<pcre2_match_context_8, pcre2_match_context_free_8> made(
        pcre2_match_context_create_8(nullptr));
    pcre2_set_match_limit_8(made.get(), kStepsMax);
    pcre2_set_heap_limit_8(made.get(), kHeapKiBMax);
    return made;
  }();
  return context.get();
}

}  // namespace

Result<JavaPattern> JavaPattern::compile(const std::string& expression) {
  const Owned<pcre2_compile_context_8, pcre2_compile_context_free_8> context(
      pcre2_compile_context_create_8(nullptr));
  pcre2_set_newline_8(context.get(), PCRE2_NEWLINE_ANY);
  int error = 0;
  size_t place = 0;
  pcre2_code_8* code = pcre2_compile_8(bytes_of(expression).data(), expression.size(), PCRE2_UTF,
                                       &error, &place, context.get());
  if (code == nullptr)
    return invalid_request(message_of(error) + " at character " + std::to_string(place));
  return JavaPattern(std::shared_ptr<const pcre2_code_8>(
      code, [](pcre2_code_8* unused) { pcre2_code_free_8(unused); }));
}

Result<bool> JavaPattern::fits(std::string_view text) const {
  const Owned<pcre2_match_data_8, pcre2_match_data_free_8> match(
      pcre2_match_data_create_8(1, nullptr));
  const int found = pcre2_match_8(code_.get(), bytes_of(text).data(), text.size(), 0,
                                  PCRE2_ANCHORED | PCRE2_ENDANCHORED, match.get(), limits());
  if (found < 0 && found != PCRE2_ERROR_NOMATCH) return unanswered(text, found);
  return found >= 0;
}

std::optional<JavaPattern::Replacement> JavaPattern::replacement(std::string_view java,
                                                                 MissingGroup missing) const {
  uint32_t groups = 0;
  pcre2_pattern_info_8(code_.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
  const auto digit_at = [java](size_t i) {
    return i < java.size() && java[i] >= '0' && java[i] <= '9' ? std::optional(java[i] - '0')
                                                               : std::nullopt;
  };
  Replacement replacement;
  std::string& text = replacement.text_;
  const auto add_plain = [&text](char c) { text.append(c == '$' ? 2 : 1, c); };
  for (size_t i = 0; i < java.size(); ++i) {
    if (java[i] == '\\') {
      if (++i == java.size()) return std::nullopt;
      add_plain(java[i]);
    } else if (java[i] != '$') {
      add_plain(java[i]);
    } else if (java.substr(i).starts_with("${")) {
      const size_t end = java.find('}', i);
      if (end == std::string_view::npos) return std::nullopt;
      const std::string name(java.substr(i + 2, end - i - 2));
      if (pcre2_substring_number_from_name_8(code_.get(), bytes_of(name).data()) < 0)
        return std::nullopt;
      text += "${" + name + "}";
      i = end;
    } else if (std::optional<int> digit = digit_at(i + 1); !digit) {
      return std::nullopt;
    } else if (auto group = static_cast<uint32_t>(*digit); group > groups) {
      if (missing == MissingGroup::is_an_error) return std::nullopt;
      add_plain('$');
    } else {
      // $12 is group 12 if that exists, and otherwise group 1 followed by a 2.
      for (++i; (digit = digit_at(i + 1)) && group * 10 + static_cast<uint32_t>(*digit) <= groups;
           ++i)
        group = group * 10 + static_cast<uint32_t>(*digit);
      text += "${" + std::to_string(group) + "}";
    }
  }
  return replacement;
}

Result<std::string> JavaPattern::replace(std::string_view text, const Replacement& replacement,
                                         bool all) const {
  const uint32_t options = PCRE2_SUBSTITUTE_OVERFLOW_LENGTH | PCRE2_SUBSTITUTE_UNSET_EMPTY |
                           (all ? PCRE2_SUBSTITUTE_GLOBAL : 0);
  std::string replaced(text.size() + replacement.text_.size() + 1, '\0');
  for (;;) {
    size_t size = replaced.size();
    const int count =
        pcre2_substitute_8(code_.get(), bytes_of(text).data(), text.size(), 0, options, nullptr,
                           limits(), bytes_of(replacement.text_).data(), replacement.text_.size(),
                           reinterpret_cast<PCRE2_UCHAR8*>(replaced.data()), &size);
    if (count < 0 && count != PCRE2_ERROR_NOMEMORY) return unanswered(text, count);
    replaced.resize(size);
    if (count >= 0) return replaced;
  }
}

}  // namespace quokka
