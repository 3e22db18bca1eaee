// Implements sasl.kerberos.principal.to.local.rules, which maps the Kerberos principal of a client
// to a short name. The first rule that matches the principal applies.
//
//   rule := "DEFAULT"
//         | "RULE:[" components ":" format "]" [ "(" pattern ")" ]
//           [ "s/" pattern "/" replacement "/" ["g"] ] ["/"] ["L" | "U"]
//
// `components` is the number of components before the realm, 1 or 2. In the format, $0 is the
// realm, and $1 and $2 are the components. The first pattern must match the whole formatted name,
// and the second is replaced in it. L and U convert to lower and upper case. DEFAULT keeps the
// first component of the names in this broker's realm. For example:
//
//   RULE:[1:$1@$0](.*@PARTNER.COM)s/@.*//,DEFAULT
//
// maps alice@PARTNER.COM to alice, and kafka/broker-1.example.com@EXAMPLE.COM to kafka.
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
class KerberosNames {
 public:
  // An INVALID_CONFIG error names the rule that cannot be parsed.
  static Result<KerberosNames> parse(const std::vector<std::string>& rules,
                                     std::string default_realm);

  // Returns the name without "User:", or an error that explains why no name results. Such a client
  // is rejected, as in Kafka.
  Result<std::string> short_name(const std::string& principal,
                                 CaseMapping with_case = &with_java_case) const;

 private:
  struct Rule {
    std::string text;
    bool is_default = false;
    size_t components = 0;
    std::string format;
    std::optional<JavaPattern> pattern, replaced;
    JavaPattern::Replacement replacement;
    bool replaces_all = false;
    LetterCase letters = LetterCase::as_is;
  };

  // The error message has only the reason, and does not name the rule.
  static Result<Rule> parse_rule(const std::string& text);
  // Returns nullopt if the rule does not match.
  Result<std::optional<std::string>> apply(
      const Rule& rule, const std::vector<std::string>& realm_and_components) const;

  std::vector<Rule> rules_;
  std::string default_realm_;
};

}  // namespace quokka
