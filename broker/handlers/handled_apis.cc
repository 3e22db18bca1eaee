#include "broker/handlers/handled_apis.h"

#include <array>
#include <iterator>

#include "broker/handlers/handlers.h"
#include "protocol/base/check.h"

namespace quokka {

namespace api_rows {
namespace {

using Op = Operation;
using On = ResourceType;

// broker/security/access_policy.h defines the steps. Op::remove is Kafka's operation Delete.
constexpr HandledApi kHandled[] = {
    // The transactional id is checked only if a batch is transactional.
    {ApiKey::PRODUCE,
     &handle_produce,
     {in_handler(Op::write, On::transactional_id), in_handler(Op::write, On::topic),
      special("A broker may write to the topics that accept dead letters.")},
     Callers::clients,
     QuotaUse::produced_bytes},
    // A consumer needs the first step, and a follower the second. Brokers read the age of unread
    // records. Their record viewer shows the content, so it needs Read like any consumer.
    {ApiKey::FETCH,
     &handle_fetch,
     {in_handler(Op::read, On::topic), in_handler(Op::cluster_action, On::cluster),
      for_brokers(Op::read, On::topic, "-insight")},
     Callers::clients,
     QuotaUse::fetched_bytes},
    // The shortcut applies only to followers, which need no more than for Fetch.
    {ApiKey::LIST_OFFSETS,
     &handle_list_offsets,
     {shortcut(Op::cluster_action), in_handler(Op::describe, On::topic), for_brokers(Op::describe),
      special("The state of the remote records, which followers request, needs ClusterAction.")}},
    {ApiKey::METADATA,
     &handle_metadata,
     {in_handler(Op::describe, On::topic), listed(On::topic), shortcut(Op::create),
      special("Auto-creation needs Create on the topic, unless the shortcut applies.")}},
    {ApiKey::LEADER_AND_ISR,
     &handle_leader_and_isr,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::STOP_REPLICA,
     &handle_stop_replica,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::UPDATE_METADATA,
     &handle_update_metadata,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::CONTROLLED_SHUTDOWN,
     &handle_controlled_shutdown,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::OFFSET_COMMIT,
     &handle_offset_commit,
     {before_handler(Op::read, On::group), in_handler(Op::read, On::topic)}},
    {ApiKey::OFFSET_FETCH,
     &handle_offset_fetch,
     {in_handler(Op::describe, On::group), in_handler(Op::describe, On::topic), listed(On::topic),
      for_brokers(Op::describe)}},
    {ApiKey::FIND_COORDINATOR,
     &handle_find_coordinator,
     {in_handler(Op::describe, On::group), in_handler(Op::describe, On::transactional_id),
      in_handler(Op::cluster_action, On::cluster)}},
    {ApiKey::JOIN_GROUP, &handle_join_group, {before_handler(Op::read, On::group)}},
    {ApiKey::HEARTBEAT, &handle_heartbeat, {before_handler(Op::read, On::group)}},
    {ApiKey::LEAVE_GROUP, &handle_leave_group, {before_handler(Op::read, On::group)}},
    {ApiKey::SYNC_GROUP, &handle_sync_group, {before_handler(Op::read, On::group)}},
    {ApiKey::DESCRIBE_GROUPS,
     &handle_describe_groups,
     {in_handler(Op::describe, On::group), for_brokers(Op::describe)}},
    // A client that may describe the cluster sees all groups.
    {ApiKey::LIST_GROUPS,
     &handle_list_groups,
     {listed(On::cluster), listed(On::group), for_brokers(Op::describe)}},
    {ApiKey::SASL_HANDSHAKE,
     &handle_sasl_handshake,
     {unrestricted("It is part of authentication.")}},
    {ApiKey::API_VERSIONS,
     &handle_api_versions,
     {unrestricted("Clients send it before they authenticate.")}},
    {ApiKey::CREATE_TOPICS,
     &handle_create_topics,
     {shortcut(Op::create), in_handler(Op::create, On::topic)},
     Callers::clients,
     QuotaUse::mutations},
    {ApiKey::DELETE_TOPICS,
     &handle_delete_topics,
     {in_handler(Op::remove, On::topic),
      special("A topic that is named by its id also needs Describe.")},
     Callers::clients,
     QuotaUse::mutations},
    {ApiKey::DELETE_RECORDS, &handle_delete_records, {in_handler(Op::remove, On::topic)}},
    {ApiKey::INIT_PRODUCER_ID,
     &handle_init_producer_id,
     {in_handler(Op::write, On::transactional_id), shortcut(Op::idempotent_write),
      special("Without a transactional id, it needs Write on any topic (KIP-679).")}},
    // The shortcut applies only on a listener that accepts brokers.
    {ApiKey::OFFSET_FOR_LEADER_EPOCH,
     &handle_offset_for_leader_epoch,
     {shortcut(Op::cluster_action), in_handler(Op::describe, On::topic)}},
    // Brokers send version 4 and later, and need the first step. Clients need the other two.
    {ApiKey::ADD_PARTITIONS_TO_TXN,
     &handle_add_partitions_to_txn,
     {in_handler(Op::cluster_action, On::cluster), in_handler(Op::write, On::transactional_id),
      in_handler(Op::write, On::topic)}},
    {ApiKey::ADD_OFFSETS_TO_TXN,
     &handle_add_offsets_to_txn,
     {before_handler(Op::write, On::transactional_id), before_handler(Op::read, On::group)}},
    {ApiKey::END_TXN, &handle_end_txn, {before_handler(Op::write, On::transactional_id)}},
    // Brokers have the shortcut, and kafka-transactions.sh needs Alter.
    {ApiKey::WRITE_TXN_MARKERS,
     &handle_write_txn_markers,
     {shortcut(Op::cluster_action), in_handler(Op::alter, On::cluster)},
     Callers::brokers},
    {ApiKey::TXN_OFFSET_COMMIT,
     &handle_txn_offset_commit,
     {before_handler(Op::write, On::transactional_id), before_handler(Op::read, On::group),
      in_handler(Op::read, On::topic)}},
    // The three ACL APIs reject a malformed request before they authorize it.
    {ApiKey::DESCRIBE_ACLS, &handle_describe_acls, {in_handler(Op::describe, On::cluster)}},
    {ApiKey::CREATE_ACLS, &handle_create_acls, {in_handler(Op::alter, On::cluster)}},
    {ApiKey::DELETE_ACLS, &handle_delete_acls, {in_handler(Op::alter, On::cluster)}},
    {ApiKey::DESCRIBE_CONFIGS,
     &handle_describe_configs,
     {in_handler(Op::describe_configs, On::topic), in_handler(Op::describe_configs, On::cluster),
      in_handler(Op::describe_configs, On::group), for_brokers(Op::describe_configs, On::cluster)}},
    {ApiKey::ALTER_CONFIGS,
     &handle_alter_configs,
     {in_handler(Op::alter_configs, On::topic), in_handler(Op::alter_configs, On::cluster),
      in_handler(Op::alter_configs, On::group)}},
    {ApiKey::ALTER_REPLICA_LOG_DIRS,
     &handle_alter_replica_log_dirs,
     {shortcut(Op::cluster_action), in_handler(Op::alter, On::cluster)}},
    // The shortcut applies only to the dashboard's figures.
    {ApiKey::DESCRIBE_LOG_DIRS,
     &handle_describe_log_dirs,
     {shortcut(Op::cluster_action), in_handler(Op::describe, On::cluster),
      for_brokers(Op::describe)}},
    {ApiKey::SASL_AUTHENTICATE,
     &handle_sasl_authenticate,
     {unrestricted("It is part of authentication.")}},
    {ApiKey::CREATE_PARTITIONS,
     &handle_create_partitions,
     {in_handler(Op::alter, On::topic)},
     Callers::clients,
     QuotaUse::mutations},
    {ApiKey::CREATE_DELEGATION_TOKEN,
     &handle_create_delegation_token,
     {special("A token for another owner needs CreateTokens on that user.")}},
    {ApiKey::RENEW_DELEGATION_TOKEN,
     &handle_renew_delegation_token,
     {special("Only the owner and the renewers of the token may send it.")}},
    {ApiKey::EXPIRE_DELEGATION_TOKEN,
     &handle_expire_delegation_token,
     {special("Only the owner and the renewers of the token may send it.")}},
    {ApiKey::DESCRIBE_DELEGATION_TOKEN,
     &handle_describe_delegation_token,
     {listed(On::delegation_token),
      special("A client also sees its own tokens, and others with DescribeTokens on the owner.")}},
    {ApiKey::DELETE_GROUPS, &handle_delete_groups, {in_handler(Op::remove, On::group)}},
    {ApiKey::ELECT_LEADERS, &handle_elect_leaders, {before_handler(Op::alter, On::cluster)}},
    {ApiKey::INCREMENTAL_ALTER_CONFIGS,
     &handle_incremental_alter_configs,
     {in_handler(Op::alter_configs, On::topic), in_handler(Op::alter_configs, On::cluster),
      in_handler(Op::alter_configs, On::group)}},
    {ApiKey::ALTER_PARTITION_REASSIGNMENTS,
     &handle_alter_partition_reassignments,
     {before_handler(Op::alter, On::cluster)}},
    {ApiKey::LIST_PARTITION_REASSIGNMENTS,
     &handle_list_partition_reassignments,
     {before_handler(Op::describe, On::cluster)}},
    {ApiKey::OFFSET_DELETE,
     &handle_offset_delete,
     {before_handler(Op::remove, On::group), in_handler(Op::read, On::topic)}},
    {ApiKey::DESCRIBE_CLIENT_QUOTAS,
     &handle_describe_client_quotas,
     {before_handler(Op::describe_configs, On::cluster)}},
    {ApiKey::ALTER_CLIENT_QUOTAS,
     &handle_alter_client_quotas,
     {before_handler(Op::alter_configs, On::cluster)}},
    {ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS,
     &handle_describe_user_scram_credentials,
     {before_handler(Op::describe, On::cluster)}},
    // NOT_CONTROLLER takes precedence over a denial.
    {ApiKey::ALTER_USER_SCRAM_CREDENTIALS,
     &handle_alter_user_scram_credentials,
     {in_handler(Op::alter, On::cluster)}},
    {ApiKey::ALTER_PARTITION,
     &handle_alter_partition,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::UPDATE_FEATURES, &handle_update_features, {before_handler(Op::alter, On::cluster)}},
    {ApiKey::ENVELOPE, &handle_envelope, {unrestricted("It only closes the connection.")}},
    {ApiKey::DESCRIBE_CLUSTER,
     &handle_describe_cluster,
     {special("Any client sees the brokers. The reports need Describe or ClusterAction.")}},
    {ApiKey::DESCRIBE_PRODUCERS, &handle_describe_producers, {in_handler(Op::read, On::topic)}},
    {ApiKey::DESCRIBE_TRANSACTIONS,
     &handle_describe_transactions,
     {in_handler(Op::describe, On::transactional_id), listed(On::topic),
      for_brokers(Op::describe)}},
    {ApiKey::LIST_TRANSACTIONS,
     &handle_list_transactions,
     {listed(On::transactional_id), for_brokers(Op::describe)}},
    {ApiKey::ALLOCATE_PRODUCER_IDS,
     &handle_allocate_producer_ids,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::CONSUMER_GROUP_HEARTBEAT,
     &handle_consumer_group_heartbeat,
     {before_handler(Op::read, On::group), in_handler(Op::describe, On::topic), listed(On::topic)}},
    {ApiKey::CONSUMER_GROUP_DESCRIBE,
     &handle_consumer_group_describe,
     {in_handler(Op::describe, On::group), listed(On::topic), for_brokers(Op::describe)}},
    {ApiKey::LIST_CONFIG_RESOURCES,
     &handle_list_config_resources,
     {before_handler(Op::describe_configs, On::cluster)}},
    {ApiKey::DESCRIBE_TOPIC_PARTITIONS,
     &handle_describe_topic_partitions,
     {in_handler(Op::describe, On::topic), listed(On::topic)}},
    {ApiKey::SHARE_GROUP_HEARTBEAT,
     &handle_share_group_heartbeat,
     {before_handler(Op::read, On::group), in_handler(Op::describe, On::topic)}},
    {ApiKey::SHARE_GROUP_DESCRIBE,
     &handle_share_group_describe,
     {in_handler(Op::describe, On::group), listed(On::topic), for_brokers(Op::describe)}},
    {ApiKey::SHARE_FETCH,
     &handle_share_fetch,
     {in_handler(Op::read, On::group), in_handler(Op::read, On::topic)},
     Callers::clients,
     QuotaUse::fetched_bytes},
    {ApiKey::SHARE_ACKNOWLEDGE,
     &handle_share_acknowledge,
     {in_handler(Op::read, On::group), in_handler(Op::read, On::topic)}},
    {ApiKey::INITIALIZE_SHARE_GROUP_STATE,
     &handle_initialize_share_group_state,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::READ_SHARE_GROUP_STATE,
     &handle_read_share_group_state,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::WRITE_SHARE_GROUP_STATE,
     &handle_write_share_group_state,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::DELETE_SHARE_GROUP_STATE,
     &handle_delete_share_group_state,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::READ_SHARE_GROUP_STATE_SUMMARY,
     &handle_read_share_group_state_summary,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::DESCRIBE_SHARE_GROUP_OFFSETS,
     &handle_describe_share_group_offsets,
     {in_handler(Op::describe, On::group), in_handler(Op::describe, On::topic), listed(On::topic),
      for_brokers(Op::describe)}},
    {ApiKey::ALTER_SHARE_GROUP_OFFSETS,
     &handle_alter_share_group_offsets,
     {before_handler(Op::read, On::group), in_handler(Op::read, On::topic)}},
    {ApiKey::DELETE_SHARE_GROUP_OFFSETS,
     &handle_delete_share_group_offsets,
     {before_handler(Op::remove, On::group), in_handler(Op::read, On::topic)}},
};

constexpr HandledApi kPrivate[] = {
    {ApiKey::PEER_HEARTBEAT,
     &handle_peer_heartbeat,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
    {ApiKey::PREPARE_LEADER_CHANGE,
     &handle_prepare_leader_change,
     {before_handler(Op::cluster_action, On::cluster)},
     Callers::brokers},
};

constexpr size_t kKeysEnd = static_cast<size_t>(kHandled[std::size(kHandled) - 1].key) + 1;
constexpr std::array<const HandledApi*, kKeysEnd> kByKey = [] {
  std::array<const HandledApi*, kKeysEnd> by_key{};
  for (const HandledApi& api : kHandled) by_key.at(static_cast<size_t>(api.key)) = &api;
  return by_key;
}();

}  // namespace
}  // namespace api_rows

int16_t HandledApi::version_min() const {
  return api_entry(static_cast<int16_t>(key))->version_min;
}
int16_t HandledApi::version_max() const {
  return api_entry(static_cast<int16_t>(key))->version_max;
}

std::span<const HandledApi> handled_apis() { return api_rows::kHandled; }

const HandledApi* find_handled_api(int16_t key) {
  const auto index = static_cast<size_t>(key);
  if (key >= 0 && index < api_rows::kKeysEnd) return api_rows::kByKey[index];
  for (const HandledApi& api : api_rows::kPrivate)
    if (static_cast<int16_t>(api.key) == key) return &api;
  return nullptr;
}

const AccessPolicy& access_policy(ApiKey key) {
  const HandledApi* api = find_handled_api(static_cast<int16_t>(key));
  QUOKKA_CHECK(api != nullptr, "a handler runs for an API that has no row in the table");
  return api->access;
}

std::set<int16_t> handled_keys() {
  std::set<int16_t> keys;
  for (const HandledApi& api : handled_apis()) keys.insert(static_cast<int16_t>(api.key));
  for (const HandledApi& api : api_rows::kPrivate) keys.insert(static_cast<int16_t>(api.key));
  return keys;
}

std::set<int16_t> keys_served_first() {
  std::set<int16_t> keys{static_cast<int16_t>(ApiKey::API_VERSIONS),
                         static_cast<int16_t>(ApiKey::SASL_HANDSHAKE),
                         static_cast<int16_t>(ApiKey::SASL_AUTHENTICATE)};
  for (const int16_t key : handled_keys())
    if (find_handled_api(key)->callers == Callers::brokers) keys.insert(key);
  return keys;
}

}  // namespace quokka
