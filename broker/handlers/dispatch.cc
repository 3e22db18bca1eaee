#include "broker/handlers/dispatch.h"

#include <optional>
#include <string>

#include "broker/quota/client_quotas.h"
#include "broker/security/quota_exemption.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace {

// Why a call is not served, for the log; nullopt if it is.
std::optional<std::string> refusal(const HandledApi* api, Call& call) {
  if (api == nullptr) return "it asked for API key " + std::to_string(call.api_key()) + ", which is not served";
  // ApiVersions answers a version it does not know in version 0.
  const bool is_known = call.version() >= api->version_min() && call.version() <= api->version_max();
  if (!is_known && api->key != ApiKey::API_VERSIONS)
    return "it asked for " + std::string(name(api->key)) + " v" + std::to_string(call.version()) + ", which is not served";
  if (api->callers == Callers::brokers && !call.peer().may_be_broker)
    return "it asked for " + std::string(name(api->key)) + ", which only brokers may send, and is not a registered broker that uses this listener";
  return std::nullopt;
}

}  // namespace

Dispatch::Dispatch(Services& services) : services_(services), quotas_(services.get<ClientQuotas>()) {}

void Dispatch::on_call(CallPtr call) {
  const HandledApi* api = find_handled_api(call->api_key());
  if (const auto why = refusal(api, *call)) return call->close(*why);
  if (quotas_.any()) return handle_with_quotas(*api, std::move(call));
  api->handle(services_, std::move(call));
}

void Dispatch::handle_with_quotas(const HandledApi& api, CallPtr call) {
  const std::string_view user = quotas_.user_of(call->peer()), client_id = call->client_id();
  Loop& loop = call->loop();
  const MonoTime begin = loop.now();
  ClientQuotas::AccountPtr time = quotas_.account(QuotaKind::request, user, client_id, begin);
  if (time && is_exempt_from_quotas(*call, api.callers == Callers::brokers, services_.get<const Authorizer>())) time.reset();
  if (time) call->throttle(time->charge(0, begin));  // for requests before this one
  if (api.quota == QuotaUse::produced_bytes)
    call->throttle(quotas_.charge(QuotaKind::produce, user, client_id, static_cast<int64_t>(call->body().size()), begin));
  // A client above its quota gets its answer, and with it the pause, before its next request begins.
  if (call->throttled() > Duration()) call->hold_next();
  if (time) call->set_work_account([time, &loop](Duration took) { (void)time->charge(took.us, loop.now()); });
  api.handle(services_, std::move(call));
  if (!time) return;
  const MonoTime end = loop.now();
  (void)time->charge((end - begin).us, end);
}

}  // namespace quokka
