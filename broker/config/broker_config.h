// The configuration of a broker, typed: what is acted upon. A field has the name of its key, dots as underscores; units are in the name, as
// Kafka has them. Defaults are Kafka's and come from the declarations in broker/config/keys, which also say which field a key feeds.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/connection_bounds.h"
#include "broker/config/listeners.h"
#include "protocol/base/ids.h"
#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

// Where settings come from, strongest last. Everything effective is computed from these, whenever one of them changes, never from an
// earlier result (KAFKA-9254, KAFKA-17584: an override was lost when a default changed).
struct ConfigSources {
  Properties fixed;            // server.properties and --override
  Properties cluster_default;  // /config/brokers/<default>
  Properties broker;           // /config/brokers/<id>

  // The value in force, synonyms and defaults of the table included; nullopt if unset.
  std::optional<std::string> effective(std::string_view key) const;
  // A listener's own value: the strongest source that has the key with the prefix listener.name.<listener>. in any case. nullopt if there is none.
  // In `fixed`, an asterisk for the listener stands for those without a value: so the logins of a JAAS file count for listeners that are added later.
  std::optional<std::string> of_listener(std::string_view listener, std::string_view key) const;
  bool operator==(const ConfigSources&) const = default;
};

struct BrokerConfig {
  // Identity
  BrokerId broker_id;  // -1: to be drawn from ZooKeeper
  bool broker_id_generation_enable = true;
  int32_t reserved_broker_max_id = 0;
  std::optional<std::string> broker_rack;
  std::optional<std::string> replica_selector_class;
  std::string inter_broker_protocol_version;  // "3.9-IV0", always the full name

  // ZooKeeper
  std::string zookeeper_connect;  // servers with an optional chroot
  int32_t zookeeper_session_timeout_ms = 0;
  int32_t zookeeper_connection_timeout_ms = 0;
  std::optional<int32_t> zookeeper_max_in_flight_requests;  // unless set, as many as suit ZookeeperClient

  // Network
  Listeners listeners;
  int32_t num_network_threads = 0;
  int32_t num_io_threads = 0;
  int32_t background_threads = 0;
  int32_t socket_listen_backlog_size = 0;
  // -1, also where Kafka's default is given: the kernel sizes the buffer.
  int32_t socket_receive_buffer_bytes = 0;
  int32_t socket_send_buffer_bytes = 0;
  int32_t socket_request_max_bytes = 0;
  int64_t socket_connection_setup_timeout_ms = 0;
  int64_t socket_connection_setup_timeout_max_ms = 0;
  int64_t queued_max_request_bytes = 0;
  int64_t connections_max_idle_ms = 0;
  int32_t max_connections = 0;
  int32_t max_connection_creation_rate = 0;
  std::map<std::string, ConnectionBounds> listener_limits;  // of each of the listeners, by its name: its own values, or those of the broker
  int32_t max_connections_per_ip = 0;
  std::map<std::string, int32_t> max_connections_per_ip_overrides;
  int32_t request_timeout_ms = 0;
  int32_t max_request_partition_size_limit = 0;

  // Topics
  bool auto_create_topics_enable = true;
  bool delete_topic_enable = true;
  int32_t num_partitions = 1;
  int32_t default_replication_factor = 1;
  bool unclean_leader_election_enable = false;  // for topics that do not set it

  // Logs
  std::vector<std::string> log_dirs;  // log.dirs over log.dir
  int32_t num_recovery_threads_per_data_dir = 1;
  int64_t log_retention_check_interval_ms = 0;
  int64_t log_flush_scheduler_interval_ms = 0;
  std::optional<int64_t> quokka_log_dir_reserve_bytes;  // unless set, by the size of the disk
  int32_t quokka_log_sync_interval_ms = 0;
  std::optional<int64_t> log_flush_offset_checkpoint_interval_ms;  // unless set, with every flush
  int64_t log_flush_start_offset_checkpoint_interval_ms = 0;
  int64_t log_initial_task_delay_ms = 0;
  int64_t producer_id_expiration_check_interval_ms = 0;
  bool log_cleaner_enable = true;
  int32_t log_cleaner_threads = 1;
  int64_t log_cleaner_dedupe_buffer_size = 0;
  double log_cleaner_io_buffer_load_factor = 0;
  int32_t log_cleaner_io_buffer_size = 0;
  double log_cleaner_io_max_bytes_per_second = 0;
  int64_t log_cleaner_backoff_ms = 0;

  // Fetching and replication
  int32_t fetch_max_bytes = 0;
  int32_t max_incremental_fetch_session_cache_slots = 0;
  int32_t num_replica_fetchers = 1;
  int32_t replica_fetch_backoff_ms = 0;
  int32_t replica_fetch_max_bytes = 0;
  int32_t replica_fetch_min_bytes = 0;
  int32_t replica_fetch_response_max_bytes = 0;
  int32_t replica_fetch_wait_max_ms = 0;
  int64_t replica_high_watermark_checkpoint_interval_ms = 0;
  int64_t replica_lag_time_max_ms = 0;
  std::optional<int32_t> replica_socket_receive_buffer_bytes;  // unless set, as the kernel sees fit
  int32_t replica_socket_timeout_ms = 0;
  int64_t leader_replication_throttled_rate = INT64_MAX;
  int64_t follower_replication_throttled_rate = INT64_MAX;
  int64_t replica_alter_log_dirs_io_max_bytes_per_second = INT64_MAX;
  std::optional<int32_t> num_replica_alter_log_dirs_threads;
  int32_t replication_quota_window_num = 0;
  int32_t replication_quota_window_size_seconds = 0;
  int32_t quota_window_num = 0;
  int32_t quota_window_size_seconds = 0;
  int32_t controller_quota_window_num = 0;
  int32_t controller_quota_window_size_seconds = 0;

  // Controller and shutdown
  bool auto_leader_rebalance_enable = true;
  int64_t leader_imbalance_check_interval_seconds = 0;
  int32_t leader_imbalance_per_broker_percentage = 0;
  int32_t controller_socket_timeout_ms = 0;
  bool controlled_shutdown_enable = true;
  int32_t controlled_shutdown_max_retries = 0;
  int64_t controlled_shutdown_retry_backoff_ms = 0;

  // Internal topics
  int32_t offsets_topic_num_partitions = 0;
  int32_t offsets_topic_replication_factor = 0;
  int32_t offsets_topic_segment_bytes = 0;
  int32_t offsets_topic_compression_codec = 0;
  int32_t offsets_load_buffer_size = 0;
  int32_t offsets_commit_timeout_ms = 0;
  int32_t offsets_commit_required_acks = -1;
  int32_t transaction_state_log_num_partitions = 0;
  int32_t transaction_state_log_replication_factor = 0;
  int32_t transaction_state_log_segment_bytes = 0;
  int32_t transaction_state_log_min_isr = 0;

  // Groups
  int32_t group_min_session_timeout_ms = 0;
  int32_t group_max_session_timeout_ms = 0;
  int32_t group_initial_rebalance_delay_ms = 0;
  int32_t group_max_size = 0;
  bool consumer_protocol = true;  // unless group.coordinator.rebalance.protocols is given without it
  int32_t group_consumer_session_timeout_ms = 0;
  int32_t group_consumer_min_session_timeout_ms = 0;
  int32_t group_consumer_max_session_timeout_ms = 0;
  int32_t group_consumer_heartbeat_interval_ms = 0;
  int32_t group_consumer_min_heartbeat_interval_ms = 0;
  int32_t group_consumer_max_heartbeat_interval_ms = 0;
  int32_t group_consumer_max_size = 0;
  std::vector<std::string> group_consumer_assignors;  // "uniform", "range"; the first is the default
  std::string group_consumer_migration_policy;        // in any case
  bool group_consumer_migration_policy_given = false;
  int32_t offset_metadata_max_bytes = 0;
  int32_t offsets_retention_minutes = 0;
  int64_t offsets_retention_check_interval_ms = 0;

  // Share groups. GroupConfigs has the values that a group can override.
  bool errors_deadletterqueue_auto_create_topics_enable = false;
  std::string errors_deadletterqueue_topic_name_prefix;
  int32_t group_share_delivery_count_limit = 0;
  int32_t group_share_heartbeat_interval_ms = 0;
  int32_t group_share_max_delivery_count_limit = 0;
  int32_t group_share_max_heartbeat_interval_ms = 0;
  int32_t group_share_max_partition_max_record_locks = 0;
  int32_t group_share_max_record_lock_duration_ms = 0;
  int32_t group_share_max_session_timeout_ms = 0;
  int32_t group_share_max_share_sessions = 0;
  int32_t group_share_max_size = 0;
  int32_t group_share_min_delivery_count_limit = 0;
  int32_t group_share_min_heartbeat_interval_ms = 0;
  int32_t group_share_min_partition_max_record_locks = 0;
  int32_t group_share_min_record_lock_duration_ms = 0;
  int32_t group_share_min_session_timeout_ms = 0;
  int32_t group_share_partition_max_record_locks = 0;
  int32_t group_share_record_lock_duration_ms = 0;
  int32_t group_share_session_timeout_ms = 0;
  int32_t share_coordinator_cold_partition_snapshot_interval_ms = 0;
  int32_t share_coordinator_load_buffer_size = 0;
  int32_t share_coordinator_snapshot_update_records_per_snapshot = 0;
  int32_t share_coordinator_state_topic_compression_codec = 0;
  int32_t share_coordinator_state_topic_min_isr = 0;
  int32_t share_coordinator_state_topic_num_partitions = 0;
  int32_t share_coordinator_state_topic_prune_interval_ms = 0;
  int32_t share_coordinator_state_topic_replication_factor = 0;
  int32_t share_coordinator_state_topic_segment_bytes = 0;
  int32_t share_coordinator_write_timeout_ms = 0;

  // Security. The TLS and SASL configs of each listener are in listener_security_config.h.
  bool has_authorizer = false;
  std::set<std::string, std::less<>> super_users;
  bool allow_everyone_if_no_acl_found = false;
  std::string delegation_token_secret_key;  // empty: delegation tokens are disabled
  int64_t delegation_token_max_lifetime_ms = 0;
  int64_t delegation_token_expiry_time_ms = 0;
  int64_t delegation_token_expiry_check_interval_ms = 0;
  std::string password_encoder_secret;
  std::string password_encoder_old_secret;
  std::optional<std::string> password_encoder_keyfactory_algorithm;
  std::string password_encoder_cipher_algorithm;
  int32_t password_encoder_key_length = 0;
  int32_t password_encoder_iterations = 0;

  // Ours
  std::string quokka_admin_host;         // of /metrics and /health
  int32_t quokka_admin_port = 0;         // 0: a free one; -1: none
  bool quokka_admin_port_given = false;  // set by the user: then it must be had
  std::vector<std::string> quokka_admin_allowed_hosts;  // Host headers that the HTTP port accepts besides the names of this machine
  int32_t quokka_requests_in_flight_max = 0;
  int64_t quokka_connection_bytes_max = 0;
  std::string quokka_admin_user;
  std::string quokka_admin_password;  // empty: the HTTP port needs none
  bool quokka_admin_tls = false;
  int32_t quokka_connections_unauthenticated_max = 0;
  bool quokka_strict_config = false;
  std::string quokka_health_host;
  int32_t quokka_health_port = -1;  // -1: none
  bool quokka_internal_replication_factor_adaptive = false;
  std::vector<std::string> quokka_link_allowed_credentials;
  int32_t quokka_failover_silence_ms = -1;  // -1: off
  int64_t quokka_balance_broker_failure_timeout_ms = 0;
  int32_t quokka_balance_check_interval_ms = 0;
  int32_t quokka_balance_disk_max_percent = 0;
  std::vector<std::string> quokka_balance_exclude_topics;
  std::string quokka_balance_mode;
  int32_t quokka_balance_moves_per_broker = 0;
  int64_t quokka_balance_throttle_bytes_per_second = 0;

  // Tiered storage
  bool remote_log_storage_system_enable = false;
  int32_t remote_fetch_max_wait_ms = 0;
  int32_t remote_log_manager_copier_thread_pool_size = 0;
  int64_t remote_log_manager_copy_max_bytes_per_second = 0;
  int32_t remote_log_manager_expiration_thread_pool_size = 0;
  int64_t remote_log_manager_fetch_max_bytes_per_second = 0;
  int64_t remote_log_manager_task_interval_ms = 0;
  int64_t remote_log_manager_task_retry_backoff_max_ms = 0;
  int64_t remote_log_manager_task_retry_backoff_ms = 0;
  double remote_log_manager_task_retry_jitter = 0;
  int32_t remote_log_manager_thread_pool_size = 0;
  int32_t remote_log_reader_max_pending_tasks = 0;
  int32_t remote_log_reader_threads = 0;
  int32_t remote_log_manager_copy_quota_window_num = 0;
  int32_t remote_log_manager_copy_quota_window_size_seconds = 0;
  int32_t remote_log_manager_fetch_quota_window_num = 0;
  int32_t remote_log_manager_fetch_quota_window_size_seconds = 0;
  int64_t quokka_remote_cache_disk_bytes = 0;
  int64_t quokka_remote_cache_memory_bytes = 0;
  int64_t quokka_remote_grace_period_ms = 0;
  int64_t quokka_remote_segment_ms = 0;
  std::map<std::string, std::string> remote_store;  // StoreConfigs (protocol/objects/open_store.h)

  // Transactions
  int32_t transaction_state_log_load_buffer_size = 0;
  int32_t transaction_max_timeout_ms = 0;
  int32_t transactional_id_expiration_ms = 0;
  int32_t transaction_abort_timed_out_transaction_cleanup_interval_ms = 0;
  int32_t transaction_remove_expired_transaction_cleanup_interval_ms = 0;
  bool transaction_partition_verification_enable = true;
};

// What the start tells a person about the keys that were given, one sentence each.
struct ConfigRemarks {
  std::vector<std::string> warnings;  // unknown keys with the nearest known one, keys without effect
  std::vector<std::string> not_acted_upon;  // names of given keys that have no effect, where nothing is lost by that
};

struct LoadedConfig {
  ConfigSources sources;
  BrokerConfig config;
  ConfigRemarks remarks;
};

// From sources to the typed form. INVALID_CONFIG is one line naming key, value and what is allowed; it is also given for keys whose neglect
// would weaken security or durability.
Result<BrokerConfig> make_broker_config(const ConfigSources& sources);
ConfigRemarks remarks_on(const Properties& given);
// Of settings that are stored in ZooKeeper: those that are unknown or not acted upon yet.
std::vector<std::string> names_without_effect(const Properties& stored);

// server.properties with `--override key=value` arguments applied. The error lists all errors of CheckedConfig.
Result<LoadedConfig> load_broker_config(const std::string& path, const std::vector<std::string>& overrides);

}  // namespace quokka
