#include "broker/security/kerberos_exchange.h"

#include <utility>

namespace quokka {
namespace {

// RFC 4752: the first byte is a bit mask of security layers, and the other three bytes are the
// maximum message size.
constexpr char kOnlyNoLayer = 1;
constexpr size_t kChoiceBytesMin = 4;

}  // namespace

Result<std::shared_ptr<const KerberosService>> KerberosService::make(
    const KerberosLogin& login, const std::vector<std::string>& name_rules) {
  if (login.identity.key_tab.empty())
    return invalid_config("a broker needs useKeyTab=true keyTab=\"<file>\" principal=\"" +
                          login.service + "/<host>@<REALM>\"; a ticket cache is not enough");
  Result<std::shared_ptr<const GssCredential>> credential =
      GssCredential::of_service(login.identity);
  if (!credential) return credential.error();
  Result<KerberosNames> names = KerberosNames::parse(name_rules, default_kerberos_realm());
  if (!names) return names.error();
  return std::make_shared<const KerberosService>(
      KerberosService{*std::move(credential), *std::move(names)});
}

Result<SaslExchange::Step> KerberosExchange::next(std::string_view message, WallTime) {
  if (has_offered_) return take_choice(message);
  if (context_.is_established())
    return message.empty() ? offer_layers()
                           : refusal("the client goes on although the context is established");
  if (message.empty()) return refusal("the client sent no ticket");
  Result<std::string> answer = context_.accept(message);
  if (!answer) return refusal(answer.error().message);
  if (context_.is_established() && answer->empty()) return offer_layers();
  return Step{*std::move(answer), false};
}

Result<SaslExchange::Step> KerberosExchange::offer_layers() {
  has_offered_ = true;
  Result<std::string> offer = context_.wrap(std::string{kOnlyNoLayer, 0, 0, 0});
  if (!offer) return refusal(offer.error().message);
  return Step{*std::move(offer), false};
}

// The authorization identity that may follow is ignored. As in Kafka, the client's identity comes
// from its ticket.
Result<SaslExchange::Step> KerberosExchange::take_choice(std::string_view message) {
  const Result<std::string> choice = context_.unwrap(message);
  if (!choice) return refusal(choice.error().message);
  if (choice->size() < kChoiceBytesMin || (*choice)[0] != kOnlyNoLayer)
    return refusal("the client chose a security layer that was not offered");
  Result<std::string> user = service_->names.short_name(context_.client());
  if (!user) return refusal(user.error().message);
  user_ = *std::move(user);
  former_user_ = service_->names.short_name(context_.client(), &with_ascii_case).value();
  return Step{std::nullopt, true};
}

// Returns Kafka's error message, which does not reveal the cause to the client.
Error KerberosExchange::refusal(std::string reason) {
  reason_ = std::move(reason);
  return {ErrorCode::SASL_AUTHENTICATION_FAILED,
          "Authentication failed during authentication due to invalid credentials with SASL "
          "mechanism GSSAPI; the broker's log says why"};
}

}  // namespace quokka
