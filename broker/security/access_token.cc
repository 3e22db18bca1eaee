#include "broker/security/access_token.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <cmath>
#include <set>

#include "protocol/base/json_object.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

using boost::json::object;
using boost::json::value;

Error refused(std::string why) { return {ErrorCode::SASL_AUTHENTICATION_FAILED, std::move(why)}; }

// Decodes the header or the payload of a JWT.
std::optional<object> object_in(std::string_view part) {
  const auto bytes = from_base64_url(part);
  return bytes ? parse_json_object(text_of(*bytes)) : std::nullopt;
}

const value* find(const object& from, std::string_view name) {
  return from.if_contains(boost::json::string_view(name.data(), name.size()));
}

// Reads a claim in seconds since 1970, which may have a fraction. Returns nullopt if the claim is
// missing or not a valid time.
std::optional<WallTime> time_in(const object& from, std::string_view name) {
  const value* found = find(from, name);
  if (found == nullptr || !found->is_number()) return std::nullopt;
  const double seconds = found->to_number<double>();
  if (!(std::abs(seconds) < 1e12)) return std::nullopt;
  return WallTime{static_cast<int64_t>(seconds * 1000)};
}

// "aud" is a string or an array of strings.
bool names_audience(const object& claims, const std::vector<std::string>& wanted) {
  const value* audience = find(claims, "aud");
  if (audience == nullptr) return false;
  const auto is_wanted = [&](const value& each) {
    return each.is_string() &&
           std::find(wanted.begin(), wanted.end(),
                     std::string_view(each.get_string().data(), each.get_string().size())) !=
               wanted.end();
  };
  return audience->is_array()
             ? std::any_of(audience->get_array().begin(), audience->get_array().end(), is_wanted)
             : is_wanted(*audience);
}

bool has_claim(const object& claims, std::string_view name) {
  const value* found = find(claims, name);
  return found != nullptr && !found->is_null();
}

// Kafka's validator rejects a token in which a registered claim has the wrong type (RFC 7519,
// section 4.1).
Status check_claim_types(const object& claims) {
  for (const char* name : {"iss", "sub", "jti"})
    if (has_claim(claims, name) && !find(claims, name)->is_string())
      return refused(std::string("the token's claim ") + name + " is not a string");
  if (has_claim(claims, "nbf") && !time_in(claims, "nbf"))
    return refused("the token's claim nbf is not a time");
  const value* audience = find(claims, "aud");
  if (audience != nullptr && audience->is_array() &&
      !std::ranges::all_of(audience->get_array(),
                           [](const value& each) { return each.is_string(); }))
    return refused("the token's claim aud is not a list of strings");
  return {};
}

// Kafka does not authorize by scope, but it rejects a blank or repeated one.
bool has_valid_scopes(const object& claims, const std::string& claim) {
  const value* scope = find(claims, claim);
  if (scope == nullptr || (!scope->is_string() && !scope->is_array())) return true;
  std::set<std::string_view> seen;
  const auto is_new = [&seen](const value& each) {
    if (!each.is_string()) return false;
    const std::string_view name = trimmed({each.get_string().data(), each.get_string().size()});
    return !name.empty() && seen.insert(name).second;
  };
  return scope->is_array() ? std::ranges::all_of(scope->get_array(), is_new) : is_new(*scope);
}

Result<AccessToken> check_claims(const object& claims, const TokenRules& rules, WallTime now) {
  if (const Status types = check_claim_types(claims); !types) return types.error();
  const int64_t skew_ms = rules.clock_skew.to_millis();
  const std::optional<WallTime> expires = time_in(claims, "exp"), begins = time_in(claims, "nbf"),
                                issued = time_in(claims, "iat");
  if (!expires) return refused("the token does not say when it expires (exp)");
  if (expires->ms + skew_ms <= now.ms) return refused("the token has expired");
  if (begins && begins->ms - skew_ms > now.ms) return refused("the token is not valid yet (nbf)");
  if (!issued || issued->ms < 0) return refused("the token does not say when it was issued (iat)");
  if (*expires < *issued || (begins && *expires < *begins))
    return refused("the token expires before it begins (exp, iat, nbf)");
  if (!rules.issuer.empty() && text_in(claims, "iss") != rules.issuer)
    return refused("the token has another issuer (iss)");
  // RFC 7519, section 4.1.3: a recipient that cannot find itself among the audiences must reject
  // the token.
  if (rules.audiences.empty() && has_claim(claims, "aud"))
    return refused(
        "the token names an audience (aud), but sasl.oauthbearer.expected.audience is not set on "
        "the broker");
  if (!rules.audiences.empty() && !names_audience(claims, rules.audiences))
    return refused("the token is for another audience (aud)");
  if (!has_valid_scopes(claims, rules.scope_claim))
    return refused("the token has a blank or repeated scope (" + rules.scope_claim + ")");
  std::string subject = text_in(claims, rules.subject_claim);
  if (trimmed(subject).empty())
    return refused("the token names no user (" + rules.subject_claim + ")");
  return AccessToken{std::move(subject), *expires};
}

}  // namespace

Result<AccessToken> check_token(std::string_view token, const WebKeys& keys,
                                const TokenRules& rules, WallTime now) {
  const size_t first = token.find('.'),
               second = token.find('.', first == std::string_view::npos ? first : first + 1);
  if (second == std::string_view::npos) return refused("this is no signed JSON Web Token");
  const std::optional<object> header = object_in(token.substr(0, first));
  const auto signature = from_base64_url(token.substr(second + 1));
  if (!header || !signature) return refused("this is no signed JSON Web Token");
  if (find(*header, "crit") != nullptr)
    return refused("the token needs extensions that are not supported (crit)");
  const std::string algorithm = text_in(*header, "alg"), id = text_in(*header, "kid");
  switch (keys.check(algorithm, id, token.substr(0, second), *signature)) {
    case WebKeys::Verdict::valid:
      break;
    case WebKeys::Verdict::invalid:
      return refused("the signature of the token is wrong");
    case WebKeys::Verdict::unknown_algorithm:
      return refused(
          "the token is signed with an algorithm that is not accepted; RS256, PS256, ES256 and "
          "those with 384 and 512 are");
    case WebKeys::Verdict::unknown_key:
      return Error{ErrorCode::UNKNOWN_SERVER_ERROR,
                   "the token is signed with a key that is not in the key set of this broker"};
  }
  const std::optional<object> claims = object_in(token.substr(first + 1, second - first - 1));
  if (!claims) return refused("the claims of the token are no JSON object");
  return check_claims(*claims, rules, now);
}

}  // namespace quokka
