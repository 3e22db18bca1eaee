#include "broker/security/principal_mapping.h"

#include "protocol/base/text_parts.h"
#include "protocol/security/distinguished_name.h"

namespace quokka {
namespace {

Error unreadable(std::string_view rule, const std::string& why = "") {
  return invalid_config("ssl.principal.mapping.rules: '" + std::string(rule) + "' cannot be read" +
                        why +
                        ". Rules are DEFAULT or RULE:pattern/replacement/, at the end with L or U "
                        "for lower or upper case, and stand "
                        "between commas");
}

// Returns the text up to the next unescaped slash, and removes it and the slash from `text`.
std::optional<std::string> take_part(std::string_view& text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '/') {
      std::string part(text.substr(0, i));
      text.remove_prefix(i + 1);
      return part;
    }
    if (text[i] == '\\') ++i;
  }
  return std::nullopt;
}

}  // namespace

Result<PrincipalMapping> PrincipalMapping::parse(std::string_view rules) {
  PrincipalMapping mapping;
  std::string_view left = trimmed(rules);
  while (!left.empty()) {
    const std::string_view shown = left;
    Rule rule;
    if (left.starts_with("DEFAULT")) {
      left.remove_prefix(7);
    } else {
      if (!left.starts_with("RULE:")) return unreadable(shown);
      left.remove_prefix(5);
      const std::optional<std::string> pattern = take_part(left);
      const std::optional<std::string> replacement = pattern ? take_part(left) : std::nullopt;
      if (!replacement) return unreadable(shown);
      const Result<JavaPattern> compiled = JavaPattern::compile(*pattern);
      if (!compiled) return unreadable(shown, ": in its pattern, " + compiled.error().message);
      const auto change =
          compiled->replacement(*replacement, JavaPattern::MissingGroup::is_plain_text);
      if (!change)
        return unreadable(shown, ": its replacement names a group that the pattern lacks");
      rule.change = {*compiled, *change};
      if (left.starts_with('L') || left.starts_with('U')) {
        rule.letters = left[0] == 'L' ? LetterCase::lower : LetterCase::upper;
        left.remove_prefix(1);
      }
    }
    mapping.rules_.push_back(std::move(rule));
    left = trimmed(left);
    if (left.empty()) break;
    if (!left.starts_with(',')) return unreadable(shown);
    left = trimmed(left.substr(1));
  }
  return mapping;
}

std::optional<std::string> PrincipalMapping::name_of(const std::string& distinguished_name,
                                                     CaseMapping with_case) const {
  for (const Rule& rule : rules_) {
    if (!rule.change) return distinguished_name;
    // If matching fails, stop: a later rule must not map a name that this rule might have matched.
    const Result<bool> fits = rule.change->pattern.fits(distinguished_name);
    if (!fits) return std::nullopt;
    if (!*fits) continue;
    // As in Kafka, every match of the pattern within the name is replaced.
    Result<std::string> name =
        rule.change->pattern.replace(distinguished_name, rule.change->replacement, true);
    if (!name) return std::nullopt;
    return with_case(*name, rule.letters);
  }
  return std::nullopt;
}

std::optional<std::string> PrincipalMapping::former_name_of(const std::string& decoded_name) const {
  const std::optional<std::string> name = name_of(decoded_name, &with_ascii_case);
  return name ? std::optional(without_java_only_escapes(*name)) : std::nullopt;
}

}  // namespace quokka
