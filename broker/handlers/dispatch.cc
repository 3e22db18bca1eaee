#include "broker/handlers/dispatch.h"

#include <optional>
#include <string>

#include "broker/control/control_requests.h"
#include "broker/quota/client_quotas.h"
#include "broker/request/work_class.h"
#include "broker/security/quota_exemption.h"
#include "broker/security/rule_store.h"
#include "coord/configs/config_store.h"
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

// Gives the requests of brokers precedence; the handler does that for a follower's fetch. Returns false for a client on a screened connection.
bool admit_broker(const HandledApi& api, Call& call, const Authorizer& authorizer) {
  Peer& peer = call.peer();
  const bool is_api_of_brokers = api.callers == Callers::brokers;
  const bool may_be_brokers = is_api_of_brokers || api.key == ApiKey::ADD_PARTITIONS_TO_TXN || peer.is_screened;
  if (may_be_brokers && is_exempt_from_quotas(call, is_api_of_brokers, authorizer)) {
    call.count_as_inter_broker();
    peer.is_screened = false;
  }
  if (!peer.is_screened || work_class_of(api.key) == WorkClass::handshake) return true;
  peer.is_screened = !is_exempt_from_connection_limits(call, authorizer);
  return !peer.is_screened;
}

bool waits_for_coordinator(ApiKey key) {
  switch (key) {
    case ApiKey::OFFSET_COMMIT:
    case ApiKey::OFFSET_FETCH:
    case ApiKey::JOIN_GROUP:
    case ApiKey::HEARTBEAT:
    case ApiKey::LEAVE_GROUP:
    case ApiKey::SYNC_GROUP:
    case ApiKey::INIT_PRODUCER_ID:
    case ApiKey::ADD_PARTITIONS_TO_TXN:
    case ApiKey::ADD_OFFSETS_TO_TXN:
    case ApiKey::END_TXN:
    case ApiKey::WRITE_TXN_MARKERS:
    case ApiKey::TXN_OFFSET_COMMIT:
    case ApiKey::CONSUMER_GROUP_HEARTBEAT:
    case ApiKey::SHARE_GROUP_HEARTBEAT: return true;
    default: return false;
  }
}

// These read much of the broker's state outside of their turn. OffsetFetch and DescribeConfigs are
// listings only if they are large, which their handlers decide.
bool is_listing(ApiKey key) {
  switch (key) {
    case ApiKey::LIST_GROUPS:
    case ApiKey::DESCRIBE_GROUPS:
    case ApiKey::CONSUMER_GROUP_DESCRIBE:
    case ApiKey::SHARE_GROUP_DESCRIBE:
    case ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS:
    case ApiKey::LIST_TRANSACTIONS:
    case ApiKey::DESCRIBE_TRANSACTIONS:
    case ApiKey::DESCRIBE_LOG_DIRS: return true;
    default: return false;
  }
}

bool deletes_data(ApiKey api) {
  return api == ApiKey::DELETE_TOPICS || api == ApiKey::DELETE_RECORDS || api == ApiKey::DELETE_GROUPS || api == ApiKey::OFFSET_DELETE ||
         api == ApiKey::DELETE_SHARE_GROUP_OFFSETS;
}

// Returns the last sign that another broker may have executed the retry of such a request.
MonoTime subject_changed_at(ApiKey api, const Services& services) {
  if (deletes_data(api)) return services.get<ControlRequests>().role_moved_at();
  switch (api) {
    case ApiKey::CREATE_TOPICS:
    case ApiKey::CREATE_PARTITIONS:
    case ApiKey::ALTER_PARTITION_REASSIGNMENTS:
    case ApiKey::ELECT_LEADERS:
    case ApiKey::OFFSET_COMMIT:
    case ApiKey::ALTER_SHARE_GROUP_OFFSETS: return services.get<ControlRequests>().role_moved_at();
    case ApiKey::CREATE_ACLS:
    case ApiKey::DELETE_ACLS: return services.get<RuleStore>().changed_at();
    case ApiKey::ALTER_CONFIGS:
    case ApiKey::INCREMENTAL_ALTER_CONFIGS:
    case ApiKey::ALTER_CLIENT_QUOTAS:
    case ApiKey::ALTER_USER_SCRAM_CREDENTIALS: return services.get<ConfigStore>().changed_at();
    default: return {};
  }
}

}  // namespace

Dispatch::Dispatch(Services& services) : services_(services), quotas_(services.get<ClientQuotas>()) {}

void Dispatch::on_call(CallPtr call) {
  const HandledApi* api = find_handled_api(call->api_key());
  if (const auto why = refusal(api, *call)) return call->close(*why);
  if (!admit_broker(*api, *call, services_.get<const Authorizer>()))
    return call->close("the broker has reached max.connections or its limit of open files, and accepts only other brokers");
  if (!late_requests_.admit(*call)) return call->close(kRequestMayBeLate);
  const auto key = static_cast<ApiKey>(call->api_key());
  if (!LateRequests::may_precede_change(*call, subject_changed_at(key, services_))) return handle(*api, std::move(call));
  if (deletes_data(key)) return call->close(kRequestMayBeLate);
  handle_unless_closed(*api, std::move(call));
}

// A rejection would send the client from one idle connection to the next, through all brokers. If
// it has given the request up, the end of its connection follows within a round trip.
void Dispatch::handle_unless_closed(const HandledApi& api, CallPtr call) {
  constexpr Duration kRoundTripMax = Duration::millis(300);
  Loop& loop = call->loop();
  Peer& peer = call->peer();
  if (peer.awaits_close_until < peer.pause_ended) peer.awaits_close_until = loop.now() + kRoundTripMax;
  loop.call_at(peer.awaits_close_until, [this, &api, call = std::move(call)]() mutable {
    if (call->has_peer_closed()) return call->close(kRequestMayBeLate);
    handle(api, std::move(call));
  });
}

void Dispatch::handle(const HandledApi& api, CallPtr call) {
  if (!is_listing(api.key)) return run(api, std::move(call));
  Call& listing = *call;
  listing.run_as_listing(ListingSource::broker, [this, &api, call = std::move(call)]() mutable {
    run(api, std::move(call));
  });
}

void Dispatch::run(const HandledApi& api, CallPtr call) {
  if (quotas_.any()) return handle_with_quotas(api, std::move(call));
  api.handle(services_, std::move(call));
}

// A shard whose write is blocked cannot respond, and it still uses its requests. Their clients find the new coordinator only if the connection
// closes. A request that merely waits in another shard, such as a JoinGroup, is sent again.
bool Dispatch::is_stranded(int16_t api_key, MonoTime arrived, MonoTime now) const {
  if (!waits_for_coordinator(static_cast<ApiKey>(api_key))) return false;
  const MonoTime blocked_at = services_.get<ControlRequests>().coordinator_blocked_at();
  return arrived <= blocked_at && now - blocked_at >= Duration::millis(250);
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
