// ssl.principal.mapping.rules: what a client is called that shows a certificate. The first rule
// whose pattern fits the whole distinguished name counts.
//
//   RULE:^CN=(.*?),OU=Users.*$/$1/L,DEFAULT        "CN=Alice,OU=Users,O=Example" becomes alice, all
//   others keep their distinguished name
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/security/letter_case.h"
#include "protocol/base/java_pattern.h"
#include "protocol/base/result.h"

namespace quokka {

// Immutable. Any thread.
class PrincipalMapping {
 public:
  // INVALID_CONFIG names the rule that cannot be read.
  static Result<PrincipalMapping> parse(std::string_view rules);

  // The name without "User:". nullopt if no rule fits, or a pattern takes too long. Such a client
  // is refused, as in Kafka.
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
    std::optional<Change> change;  // nullopt: DEFAULT
    LetterCase letters = LetterCase::as_is;
  };

  std::vector<Rule> rules_;
};

}  // namespace quokka
