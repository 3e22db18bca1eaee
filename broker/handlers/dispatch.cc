#include "broker/handlers/dispatch.h"

#include <optional>
#include <string>

#include "broker/handlers/handlers.h"
#include "broker/handlers/quota_exemption.h"
#include "broker/quota/client_quotas.h"
#include "protocol/base/loop.h"

namespace quokka {

namespace {

constexpr HandledApi kHandled[] = {
    {ApiKey::PRODUCE, &handle_produce, Callers::clients, QuotaUse::produced_bytes},
    {ApiKey::FETCH, &handle_fetch, Callers::clients, QuotaUse::fetched_bytes},
    {ApiKey::LIST_OFFSETS, &handle_list_offsets},
    {ApiKey::METADATA, &handle_metadata},
    {ApiKey::LEADER_AND_ISR, &handle_leader_and_isr, Callers::brokers},
    {ApiKey::STOP_REPLICA, &handle_stop_replica, Callers::brokers},
    {ApiKey::UPDATE_METADATA, &handle_update_metadata, Callers::brokers},
    {ApiKey::CONTROLLED_SHUTDOWN, &handle_controlled_shutdown, Callers::brokers},
    {ApiKey::OFFSET_COMMIT, &handle_offset_commit},
    {ApiKey::OFFSET_FETCH, &handle_offset_fetch},
    {ApiKey::FIND_COORDINATOR, &handle_find_coordinator},
    {ApiKey::JOIN_GROUP, &handle_join_group},
    {ApiKey::HEARTBEAT, &handle_heartbeat},
    {ApiKey::LEAVE_GROUP, &handle_leave_group},
    {ApiKey::SYNC_GROUP, &handle_sync_group},
    {ApiKey::DESCRIBE_GROUPS, &handle_describe_groups},
    {ApiKey::LIST_GROUPS, &handle_list_groups},
    {ApiKey::SASL_HANDSHAKE, &handle_sasl_handshake},
    {ApiKey::API_VERSIONS, &handle_api_versions},
    {ApiKey::CREATE_TOPICS, &handle_create_topics, Callers::clients, QuotaUse::mutations},
    {ApiKey::DELETE_TOPICS, &handle_delete_topics, Callers::clients, QuotaUse::mutations},
    {ApiKey::DELETE_RECORDS, &handle_delete_records},
    {ApiKey::INIT_PRODUCER_ID, &handle_init_producer_id},
    {ApiKey::OFFSET_FOR_LEADER_EPOCH, &handle_offset_for_leader_epoch},
    {ApiKey::ADD_PARTITIONS_TO_TXN, &handle_add_partitions_to_txn},
    {ApiKey::ADD_OFFSETS_TO_TXN, &handle_add_offsets_to_txn},
    {ApiKey::END_TXN, &handle_end_txn},
    {ApiKey::WRITE_TXN_MARKERS, &handle_write_txn_markers, Callers::brokers},
    {ApiKey::TXN_OFFSET_COMMIT, &handle_txn_offset_commit},
    {ApiKey::DESCRIBE_ACLS, &handle_describe_acls},
    {ApiKey::CREATE_ACLS, &handle_create_acls},
    {ApiKey::DELETE_ACLS, &handle_delete_acls},
    {ApiKey::DESCRIBE_CONFIGS, &handle_describe_configs},
    {ApiKey::ALTER_CONFIGS, &handle_alter_configs},
    {ApiKey::ALTER_REPLICA_LOG_DIRS, &handle_alter_replica_log_dirs},
    {ApiKey::DESCRIBE_LOG_DIRS, &handle_describe_log_dirs},
    {ApiKey::SASL_AUTHENTICATE, &handle_sasl_authenticate},
    {ApiKey::CREATE_PARTITIONS, &handle_create_partitions, Callers::clients, QuotaUse::mutations},
    {ApiKey::CREATE_DELEGATION_TOKEN, &handle_create_delegation_token},
    {ApiKey::RENEW_DELEGATION_TOKEN, &handle_renew_delegation_token},
    {ApiKey::EXPIRE_DELEGATION_TOKEN, &handle_expire_delegation_token},
    {ApiKey::DESCRIBE_DELEGATION_TOKEN, &handle_describe_delegation_token},
    {ApiKey::DELETE_GROUPS, &handle_delete_groups},
    {ApiKey::ELECT_LEADERS, &handle_elect_leaders},
    {ApiKey::INCREMENTAL_ALTER_CONFIGS, &handle_incremental_alter_configs},
    {ApiKey::ALTER_PARTITION_REASSIGNMENTS, &handle_alter_partition_reassignments},
    {ApiKey::LIST_PARTITION_REASSIGNMENTS, &handle_list_partition_reassignments},
    {ApiKey::OFFSET_DELETE, &handle_offset_delete},
    {ApiKey::DESCRIBE_CLIENT_QUOTAS, &handle_describe_client_quotas},
    {ApiKey::ALTER_CLIENT_QUOTAS, &handle_alter_client_quotas},
    {ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS, &handle_describe_user_scram_credentials},
    {ApiKey::ALTER_USER_SCRAM_CREDENTIALS, &handle_alter_user_scram_credentials},
    {ApiKey::ALTER_PARTITION, &handle_alter_partition, Callers::brokers},
    {ApiKey::UPDATE_FEATURES, &handle_update_features},
    {ApiKey::ENVELOPE, &handle_envelope},
    {ApiKey::DESCRIBE_CLUSTER, &handle_describe_cluster},
    {ApiKey::DESCRIBE_PRODUCERS, &handle_describe_producers},
    {ApiKey::DESCRIBE_TRANSACTIONS, &handle_describe_transactions},
    {ApiKey::LIST_TRANSACTIONS, &handle_list_transactions},
    {ApiKey::ALLOCATE_PRODUCER_IDS, &handle_allocate_producer_ids, Callers::brokers},
    {ApiKey::CONSUMER_GROUP_HEARTBEAT, &handle_consumer_group_heartbeat},
    {ApiKey::CONSUMER_GROUP_DESCRIBE, &handle_consumer_group_describe},
};

}  // namespace

int16_t HandledApi::version_min() const { return api_entry(static_cast<int16_t>(key))->version_min; }
int16_t HandledApi::version_max() const { return api_entry(static_cast<int16_t>(key))->version_max; }

std::span<const HandledApi> handled_apis() { return kHandled; }

std::set<int16_t> handled_keys() {
  std::set<int16_t> keys;
  for (const HandledApi& api : kHandled) keys.insert(static_cast<int16_t>(api.key));
  return keys;
}

std::set<int16_t> keys_served_first() {
  std::set<int16_t> keys{static_cast<int16_t>(ApiKey::API_VERSIONS), static_cast<int16_t>(ApiKey::SASL_HANDSHAKE),
                         static_cast<int16_t>(ApiKey::SASL_AUTHENTICATE)};
  for (const HandledApi& api : kHandled)
    if (api.callers == Callers::brokers) keys.insert(static_cast<int16_t>(api.key));
  return keys;
}

namespace {

const HandledApi* find_api(int16_t key) {
  for (const HandledApi& api : kHandled)
    if (static_cast<int16_t>(api.key) == key) return &api;
  return nullptr;
}

// Why a call is not served, for the log; nullopt if it is.
std::optional<std::string> refusal(const HandledApi* api, Call& call) {
  if (api == nullptr) return "it asked for API key " + std::to_string(call.api_key()) + ", which is not served";
  // ApiVersions answers a version it does not know in version 0.
  const bool is_known = call.version() >= api->version_min() && call.version() <= api->version_max();
  if (!is_known && api->key != ApiKey::API_VERSIONS)
    return "it asked for " + std::string(name(api->key)) + " v" + std::to_string(call.version()) + ", which is not served";
  if (api->callers == Callers::brokers && !call.peer().may_be_broker)
    return "it asked for " + std::string(name(api->key)) + ", which only brokers may, on another listener than theirs";
  return std::nullopt;
}

}  // namespace

Dispatch::Dispatch(Services& services) : services_(services), quotas_(services.get<ClientQuotas>()) {}

void Dispatch::on_call(CallPtr call) {
  const HandledApi* api = find_api(call->api_key());
  if (const auto why = refusal(api, *call)) return call->close(*why);
  if (quotas_.any()) return handle_with_quotas(*api, std::move(call));
  api->handle(services_, std::move(call));
}

void Dispatch::handle_with_quotas(const HandledApi& api, CallPtr call) {
  const std::string_view user = quotas_.user_of(call->peer()), client_id = call->client_id();
  Loop& loop = call->loop();
  const MonoTime begin = loop.now();
  std::unique_ptr<DeferredWork>* const deferred = call->deferred();
  ClientQuotas::AccountPtr time = quotas_.account(QuotaKind::request, user, client_id, begin);
  if (time && is_exempt_from_quotas(api, *call, services_.get<const Authorizer>())) time.reset();
  if (time) call->throttle(time->charge(0, begin));  // for requests before this one
  if (api.quota == QuotaUse::produced_bytes)
    call->throttle(quotas_.charge(QuotaKind::produce, user, client_id, static_cast<int64_t>(call->body().size()), begin));
  const bool is_limited = time || call->throttled() > Duration();
  api.handle(services_, std::move(call));
  // The time of deferred work counts, too. And a client above its quota gets its answer, and with it the pause, before its next request begins.
  if (is_limited && deferred != nullptr && *deferred) (*deferred)->finish();
  if (!time) return;
  const MonoTime end = loop.now();
  (void)time->charge((end - begin).us, end);
}

}  // namespace quokka
