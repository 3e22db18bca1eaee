#include "broker/security/letter_case.h"

#include <algorithm>
#include <clocale>
#include <cwctype>
#include <string_view>

#include "protocol/base/java_pattern.h"
#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

// Replaces every match. Text that is not valid UTF-8 is returned unchanged.
std::string with_replaced(const std::string& text, const std::string& pattern, const char* by) {
  const JavaPattern compiled = JavaPattern::compile(pattern).value();
  const auto replacement = compiled.replacement(by, JavaPattern::MissingGroup::is_an_error);
  Result<std::string> replaced = compiled.replace(text, *replacement, true);
  return replaced ? *std::move(replaced) : text;
}

// Maps each code point by itself. `name` is valid UTF-8.
std::string with_simple_case(std::string_view name, LetterCase wanted, locale_t unicode) {
  std::string text;
  while (!name.empty()) {
    const wint_t code = take_code_point(name);
    append_utf8(
        text, wanted == LetterCase::lower ? towlower_l(code, unicode) : towupper_l(code, unicode));
  }
  return text;
}

}  // namespace

std::string with_ascii_case(const std::string& name, LetterCase wanted) {
  std::string text = name;
  for (char& c : text) {
    if (wanted == LetterCase::lower && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if (wanted == LetterCase::upper && c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

std::string with_java_case(const std::string& name, LetterCase wanted) {
  const bool is_ascii = std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
  if (wanted == LetterCase::as_is || is_ascii) return with_ascii_case(name, wanted);
  static const locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  static const JavaPattern any_text = JavaPattern::compile("(?s).*").value();
  if (unicode == nullptr || !any_text.fits(name)) return with_ascii_case(name, wanted);
  // Java's mappings that depend on the context or change the length: sharp s, dotted I, final
  // sigma.
  if (wanted == LetterCase::upper)
    return with_simple_case(with_replaced(name, "\\x{df}", "SS"), wanted, unicode);
  const std::string dotted = with_replaced(name, "\\x{130}", "i\u0307");
  return with_simple_case(with_replaced(dotted, "(?<=\\p{L})\\x{3a3}(?!\\p{L})", "\u03c2"), wanted,
                          unicode);
}

}  // namespace quokka
