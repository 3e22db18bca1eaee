// sasl.kerberos.principal.to.local.rules: what a client is called that logs in with Kerberos. The
// first rule that fits the principal counts.
//
//   rule      := "DEFAULT" | "RULE:[" components ":" format "]" [ "(" pattern ")" ] [ "s/" pattern
//   "/" replacement "/" ["g"] ] ["/"] ["L" | "U"]
//
//   RULE:[1:$1@$0](.*@PARTNER.COM)s/@.*//,DEFAULT     alice@PARTNER.COM becomes alice, and names of
//   this broker's realm lose what follows their first
//                                                     component:
//                                                     kafka/broker-1.example.com@EXAMPLE.COM
//                                                     becomes kafka
//
// `components` is how many the name has before its realm, 1 or 2. In the format, $0 is the realm,
// $1 and $2 are the components. The first pattern has to fit all of what the format gives, the
// second is replaced in it. L and U change the case.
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
class KerberosNames {
 public:
  // INVALID_CONFIG names the rule that cannot be read.
  static Result<KerberosNames> parse(const std::vector<std::string>& rules,
                                     std::string default_realm);

  // The name without "User:". The error says why the client has none; it is refused, as in Kafka.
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

  // The error's message is only why.
  static Result<Rule> parse_rule(const std::string& text);
  // nullopt if the rule does not fit.
  Result<std::optional<std::string>> apply(
      const Rule& rule, const std::vector<std::string>& realm_and_components) const;

  std::vector<Rule> rules_;
  std::string default_realm_;
};

}  // namespace quokka
