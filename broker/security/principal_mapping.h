// Implements ssl.principal.mapping.rules, which maps the distinguished name in a client certificate
// to a principal name. The first rule whose pattern matches the whole distinguished name applies.
// For example:
//
//   RULE:^CN=(.*?),OU=Users.*$/$1/L,DEFAULT
//
// maps "CN=Alice,OU=Users,O=Example" to alice. Names that do not match stay unchanged.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/security/letter_case.h"
#include "protocol/base/java_pattern.h"
#include "protocol/base/result.h"

namespace quokka {

// This class is immutable, so any thread may use it.
class PrincipalMapping {
 public:
  // An INVALID_CONFIG error names the rule that cannot be parsed.
  static Result<PrincipalMapping> parse(std::string_view rules);

  // Returns the name without "User:", or nullopt if no rule matches or a pattern takes too long.
  // Such a client is rejected, as in Kafka.
  std::optional<std::string> name_of(const std::string& distinguished_name,
                                     CaseMapping with_case = &with_java_case) const;
  // The name as releases up to 61bf79a spelled it, from DistinguishedName::decoded. The rules see
  // Java's escapes here too, so that a value such as "CN=admin" inside another attribute cannot
  // match a rule for the CN.
  std::optional<std::string> former_name_of(const std::string& decoded_name) const;

 private:
  struct Rule {
    struct Change {
      JavaPattern pattern;
      JavaPattern::Replacement replacement;
    };
    std::optional<Change> change;  // nullopt for DEFAULT
    LetterCase letters = LetterCase::as_is;
  };

  std::vector<Rule> rules_;
};

}  // namespace quokka
