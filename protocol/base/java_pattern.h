// Runs the Java regular expressions that users bring from Kafka. PCRE2 supports all of
// java.util.regex that they are known to use, but not class intersections ([a-z&&[^x]]) or \u.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct pcre2_real_code_8;

namespace quokka {

// This class is immutable, so any thread may use it.
class JavaPattern {
 public:
  // The error describes the problem and its position in the expression.
  static Result<JavaPattern> compile(const std::string& expression);

  // Returns whether the whole text matches. Fails if the text is not UTF-8, or after a million
  // steps (some tens of milliseconds), because some expressions take exponential time in the length
  // of the text.
  Result<bool> fits(std::string_view text) const;

  // How a replacement treats a reference to a group that does not exist, such as $4 in an
  // expression with two groups.
  enum class MissingGroup { is_an_error, is_plain_text };
  class Replacement {
    friend class JavaPattern;
    std::string text_;  // in PCRE2 syntax
  };
  // Parses a replacement in Java's syntax: $1 or ${name} is a captured group, and \x is the
  // character x. Returns nullopt if Java would reject it.
  std::optional<Replacement> replacement(std::string_view java, MissingGroup missing) const;

  // Replaces the first match in the text, or all matches. The step limit of fits() applies.
  Result<std::string> replace(std::string_view text, const Replacement& replacement,
                              bool all) const;

 private:
  explicit JavaPattern(std::shared_ptr<const pcre2_real_code_8> code) : code_(std::move(code)) {}

  std::shared_ptr<const pcre2_real_code_8> code_;
};

}  // namespace quokka
