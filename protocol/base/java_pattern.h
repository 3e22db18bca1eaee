// Regular expressions that users bring from Kafka. PCRE2 takes all of java.util.regex that they are
// known to use, but not the classes that Java intersects ([a-z&&[^x]]) nor \u.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

struct pcre2_real_code_8;

namespace quokka {

// Immutable. Any thread.
class JavaPattern {
 public:
  // The error says what is wrong, and at which character.
  static Result<JavaPattern> compile(const std::string& expression);

  // Whether all of the text fits. An error if it is no UTF-8, and after a million steps, which are
  // some tens of milliseconds: some expressions take time that doubles with each character of the
  // text.
  Result<bool> fits(std::string_view text) const;

  // What stands for a group that the expression lacks, as $4 for the second of two.
  enum class MissingGroup { is_an_error, is_plain_text };
  class Replacement {
    friend class JavaPattern;
    std::string text_;  // as PCRE2 has it
  };
  // $1 or ${name} is what a group of the expression found, \x the character x. nullopt for one that
  // Java refuses.
  std::optional<Replacement> replacement(std::string_view java, MissingGroup missing) const;

  // The text with the replacement at the first place that fits, or at all. The limit is that of
  // fits().
  Result<std::string> replace(std::string_view text, const Replacement& replacement,
                              bool all) const;

 private:
  explicit JavaPattern(std::shared_ptr<const pcre2_real_code_8> code) : code_(std::move(code)) {}

  std::shared_ptr<const pcre2_real_code_8> code_;
};

}  // namespace quokka
