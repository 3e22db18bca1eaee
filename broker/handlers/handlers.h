// One function an API key, in the file of its name. Each is called on the connection's loop and answers the call exactly once, there or later.
#pragma once

#include "broker/request/call.h"

namespace quokka {

class Services;

void handle_add_offsets_to_txn(Services&, CallPtr);
void handle_add_partitions_to_txn(Services&, CallPtr);
void handle_allocate_producer_ids(Services&, CallPtr);
void handle_alter_client_quotas(Services&, CallPtr);
void handle_alter_configs(Services&, CallPtr);
void handle_alter_partition(Services&, CallPtr);
void handle_alter_partition_reassignments(Services&, CallPtr);
void handle_alter_replica_log_dirs(Services&, CallPtr);
void handle_alter_share_group_offsets(Services&, CallPtr);
void handle_alter_user_scram_credentials(Services&, CallPtr);
void handle_api_versions(Services&, CallPtr);
void handle_consumer_group_describe(Services&, CallPtr);
void handle_consumer_group_heartbeat(Services&, CallPtr);
void handle_controlled_shutdown(Services&, CallPtr);
void handle_create_acls(Services&, CallPtr);
void handle_create_delegation_token(Services&, CallPtr);
void handle_create_partitions(Services&, CallPtr);
void handle_create_topics(Services&, CallPtr);
void handle_delete_acls(Services&, CallPtr);
void handle_delete_groups(Services&, CallPtr);
void handle_delete_records(Services&, CallPtr);
void handle_delete_share_group_offsets(Services&, CallPtr);
void handle_delete_share_group_state(Services&, CallPtr);
void handle_delete_topics(Services&, CallPtr);
void handle_describe_acls(Services&, CallPtr);
void handle_describe_client_quotas(Services&, CallPtr);
void handle_describe_cluster(Services&, CallPtr);
void handle_describe_configs(Services&, CallPtr);
void handle_describe_delegation_token(Services&, CallPtr);
void handle_describe_groups(Services&, CallPtr);
void handle_describe_log_dirs(Services&, CallPtr);
void handle_describe_producers(Services&, CallPtr);
void handle_describe_share_group_offsets(Services&, CallPtr);
void handle_describe_topic_partitions(Services&, CallPtr);
void handle_describe_transactions(Services&, CallPtr);
void handle_describe_user_scram_credentials(Services&, CallPtr);
void handle_elect_leaders(Services&, CallPtr);
void handle_end_txn(Services&, CallPtr);
void handle_envelope(Services&, CallPtr);
void handle_expire_delegation_token(Services&, CallPtr);
void handle_fetch(Services&, CallPtr);
void handle_find_coordinator(Services&, CallPtr);
void handle_heartbeat(Services&, CallPtr);
void handle_incremental_alter_configs(Services&, CallPtr);
void handle_init_producer_id(Services&, CallPtr);
void handle_initialize_share_group_state(Services&, CallPtr);
void handle_join_group(Services&, CallPtr);
void handle_leader_and_isr(Services&, CallPtr);
void handle_leave_group(Services&, CallPtr);
void handle_list_config_resources(Services&, CallPtr);
void handle_list_groups(Services&, CallPtr);
void handle_list_offsets(Services&, CallPtr);
void handle_list_partition_reassignments(Services&, CallPtr);
void handle_list_transactions(Services&, CallPtr);
void handle_metadata(Services&, CallPtr);
void handle_offset_commit(Services&, CallPtr);
void handle_offset_delete(Services&, CallPtr);
void handle_offset_fetch(Services&, CallPtr);
void handle_offset_for_leader_epoch(Services&, CallPtr);
void handle_peer_heartbeat(Services&, CallPtr);
void handle_prepare_leader_change(Services&, CallPtr);
void handle_produce(Services&, CallPtr);
void handle_read_share_group_state(Services&, CallPtr);
void handle_read_share_group_state_summary(Services&, CallPtr);
void handle_renew_delegation_token(Services&, CallPtr);
void handle_sasl_authenticate(Services&, CallPtr);
void handle_sasl_handshake(Services&, CallPtr);
void handle_share_acknowledge(Services&, CallPtr);
void handle_share_fetch(Services&, CallPtr);
void handle_share_group_describe(Services&, CallPtr);
void handle_share_group_heartbeat(Services&, CallPtr);
void handle_stop_replica(Services&, CallPtr);
void handle_sync_group(Services&, CallPtr);
void handle_txn_offset_commit(Services&, CallPtr);
void handle_update_features(Services&, CallPtr);
void handle_update_metadata(Services&, CallPtr);
void handle_write_share_group_state(Services&, CallPtr);
void handle_write_txn_markers(Services&, CallPtr);

}  // namespace quokka
