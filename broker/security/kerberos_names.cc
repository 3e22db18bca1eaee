#include "broker/security/kerberos_names.h"

#include <cctype>
#include <utility>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// Substitutes the values for $0, $1 and $2. Returns nullopt if the format refers to any other
// value.
std::optional<std::string> formatted(std::string_view format,
                                     const std::vector<std::string>& values) {
  std::string text;
  for (size_t i = 0; i < format.size(); ++i) {
    if (format[i] != '$') {
      text += format[i];
      continue;
    }
    size_t which = 0, digits = 0;
    for (; i + 1 < format.size() && std::isdigit(static_cast<unsigned char>(format[i + 1])) != 0 &&
           digits < 9;
         ++digits)
      which = which * 10 + static_cast<size_t>(format[++i] - '0');
    if (digits == 0 || which >= values.size()) return std::nullopt;
    text += values[which];
  }
  return text;
}

// Returns the realm, followed by one or two components. The result is empty if the principal has no
// realm or more components.
std::vector<std::string> parts_of_principal(const std::string& principal) {
  const size_t at = principal.find('@');
  if (at == std::string::npos || principal.find_first_of("/@", at + 1) != std::string::npos)
    return {};
  const std::string name = principal.substr(0, at), realm = principal.substr(at + 1);
  const size_t slash = name.find('/');
  if (slash == std::string::npos) return {realm, name};
  if (name.find('/', slash + 1) != std::string::npos) return {};
  return {realm, name.substr(0, slash), name.substr(slash + 1)};
}

}  // namespace

Result<KerberosNames::Rule> KerberosNames::parse_rule(const std::string& text) {
  Rule rule;
  rule.text = text;
  rule.is_default = text == "DEFAULT";
  if (rule.is_default) return rule;
  std::string_view left = text;
  const auto take = [&left](std::string_view word) {
    const bool is_next = left.starts_with(word);
    if (is_next) left.remove_prefix(word.size());
    return is_next;
  };
  const auto take_until = [&left](char end) -> std::optional<std::string> {
    const size_t length = left.find(end);
    if (length == std::string_view::npos) return std::nullopt;
    std::string part(left.substr(0, length));
    left.remove_prefix(length + 1);
    return part;
  };
  const auto take_pattern = [&take_until](char end) -> Result<JavaPattern> {
    const std::optional<std::string> pattern = take_until(end);
    if (!pattern) return invalid_request(std::string("a ") + end + " is missing");
    Result<JavaPattern> compiled = JavaPattern::compile(*pattern);
    if (!compiled)
      return invalid_request("in the pattern " + *pattern + ", " + compiled.error().message);
    return compiled;
  };

  if (!take("RULE:[")) return invalid_request("it does not begin with RULE:[");
  const std::optional<uint32_t> components = number_in<uint32_t>(take_until(':').value_or(""));
  const std::optional<std::string> format = take_until(']');
  if (!components || !format)
    return invalid_request("RULE:[ is not followed by a number, a colon, a format and ]");
  rule.components = *components;
  rule.format = *format;
  // Kafka accepts a format that refers to a missing component, and then rejects every client that
  // the rule matches. Here it is a config error.
  if (rule.components <= 2 &&
      !formatted(rule.format, std::vector<std::string>(rule.components + 1)))
    return invalid_request("its format asks for a component that such a name lacks");
  if (take("(")) {
    Result<JavaPattern> pattern = take_pattern(')');
    if (!pattern) return pattern.error();
    rule.pattern = *std::move(pattern);
  }
  if (take("s/")) {
    Result<JavaPattern> pattern = take_pattern('/');
    if (!pattern) return pattern.error();
    const std::optional<std::string> by = take_until('/');
    if (!by) return invalid_request("a / is missing");
    const auto replacement = pattern->replacement(*by, JavaPattern::MissingGroup::is_an_error);
    if (!replacement)
      return invalid_request("the replacement " + *by + " names a group that the pattern lacks");
    rule.replaced = *std::move(pattern);
    rule.replacement = *replacement;
    rule.replaces_all = take("g");
  }
  take("/");
  if (take("L"))
    rule.letters = LetterCase::lower;
  else if (take("U"))
    rule.letters = LetterCase::upper;
  if (!left.empty()) return invalid_request("'" + std::string(left) + "' follows its end");
  return rule;
}

Result<KerberosNames> KerberosNames::parse(const std::vector<std::string>& rules,
                                           std::string default_realm) {
  KerberosNames names;
  names.default_realm_ = std::move(default_realm);
  for (const std::string& text : rules) {
    Result<Rule> rule = parse_rule(text);
    if (!rule)
      return invalid_config("sasl.kerberos.principal.to.local.rules: '" + text +
                            "' cannot be read: " + rule.error().message +
                            ". Rules are DEFAULT or "
                            "RULE:[components:format](pattern)s/pattern/replacement/, for example "
                            "RULE:[1:$1@$0](.*@PARTNER.COM)s/@.*//, and stand between commas");
    names.rules_.push_back(*std::move(rule));
  }
  return names;
}

Result<std::optional<std::string>> KerberosNames::apply(
    const Rule& rule, const std::vector<std::string>& realm_and_components) const {
  using Name = std::optional<std::string>;
  if (rule.is_default)
    return realm_and_components[0] == default_realm_ ? Name(realm_and_components[1]) : Name();
  if (realm_and_components.size() != rule.components + 1) return Name();
  std::string name = formatted(rule.format, realm_and_components).value_or("");
  if (rule.pattern) {
    const Result<bool> fits = rule.pattern->fits(name);
    if (!fits) return fits.error();
    if (!*fits) return Name();
  }
  if (!rule.replaced) return Name(name);
  Result<std::string> replaced = rule.replaced->replace(name, rule.replacement, rule.replaces_all);
  if (!replaced) return replaced.error();
  return Name(*std::move(replaced));
}

Result<std::string> KerberosNames::short_name(const std::string& principal,
                                              CaseMapping with_case) const {
  const auto nameless = [&](const std::string& why) {
    return Error{ErrorCode::SASL_AUTHENTICATION_FAILED,
                 why + " (sasl.kerberos.principal.to.local.rules)"};
  };
  const std::vector<std::string> parts = parts_of_principal(principal);
  if (parts.empty())
    return nameless("the principal " + principal +
                    " has more than two components, and no rule can name it");
  for (const Rule& rule : rules_) {
    const Result<std::optional<std::string>> applied = apply(rule, parts);
    if (!applied) return nameless(applied.error().message);
    const std::optional<std::string>& name = *applied;
    if (!name) continue;
    // Later rules are not tried, because a name that looks like another principal must not slip
    // through.
    if (name->empty() || name->find_first_of("/@") != std::string::npos)
      return nameless("the rule " + rule.text + " makes '" + *name + "' of the principal " +
                      principal + ", which is not a simple name");
    return with_case(*name, rule.letters);
  }
  return nameless("no rule names the principal " + principal +
                  ". DEFAULT names those of the realm " +
                  (default_realm_.empty() ? "that krb5.conf calls default_realm, which is missing"
                                          : default_realm_));
}

}  // namespace quokka
