// Tiered storage.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr ConfigKey kTieredStorageRows[] = {
    {"log.local.retention.bytes", int64, "-2", cluster_wide, at_least(-2), topic_default,
     "Default of the topic config local.retention.bytes. Bytes that tiered storage keeps on "
     "local disk. -2 means retention.bytes.", "local.retention.bytes"},
    {"log.local.retention.ms", int64, "-2", cluster_wide, at_least(-2), topic_default,
     "Default of the topic config local.retention.ms. How long tiered storage keeps records on "
     "local disk. -2 means retention.ms.", "local.retention.ms"},
    {"remote.fetch.max.wait.ms", int32, "500", cluster_wide, at_least(1),
     at_once(FIELD(BrokerConfig, remote_fetch_max_wait_ms)),
     "Maximum time that a fetch waits for remote storage."},
    {"remote.log.index.file.cache.total.size.bytes", int64, "1073741824", cluster_wide, at_least(1),
     not_needed,
     "Size of Kafka's disk cache of remote indexes. Quokka keeps a summary of each index within "
     "quokka.remote.cache.memory.bytes."},
    {"remote.log.manager.copier.thread.pool.size", int32, "-1", read_only, at_least(1).or_equal(-1),
     at_start(FIELD(BrokerConfig, remote_log_manager_copier_thread_pool_size)),
     "Threads that copy segments to remote storage."},
    {"remote.log.manager.copy.max.bytes.per.second", int64, "9223372036854775807", cluster_wide, at_least(1),
     at_once(FIELD(BrokerConfig, remote_log_manager_copy_max_bytes_per_second)),
     "Bytes per second copied to remote storage."},
    {"remote.log.manager.copy.quota.window.num", int32, "11", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_copy_quota_window_num)),
     "Number of samples kept to measure the copy rate."},
    {"remote.log.manager.copy.quota.window.size.seconds", int32, "1", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_copy_quota_window_size_seconds)),
     "Length of one sample of the copy rate."},
    {"remote.log.manager.expiration.thread.pool.size", int32, "-1", read_only, at_least(1).or_equal(-1),
     at_start(FIELD(BrokerConfig, remote_log_manager_expiration_thread_pool_size)),
     "Threads that remove expired remote segments."},
    {"remote.log.manager.fetch.max.bytes.per.second", int64, "9223372036854775807", cluster_wide, at_least(1),
     at_once(FIELD(BrokerConfig, remote_log_manager_fetch_max_bytes_per_second)),
     "Bytes per second fetched from remote storage."},
    {"remote.log.manager.fetch.quota.window.num", int32, "11", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_fetch_quota_window_num)),
     "Number of samples kept to measure the remote fetch rate."},
    {"remote.log.manager.fetch.quota.window.size.seconds", int32, "1", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_fetch_quota_window_size_seconds)),
     "Length of one sample of the remote fetch rate."},
    {"remote.log.manager.task.interval.ms", int64, "30000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_task_interval_ms)),
     "How often the tiered storage tasks run."},
    {"remote.log.manager.task.retry.backoff.max.ms", int64, "30000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_task_retry_backoff_max_ms)),
     "Maximum backoff before a tiered storage task is retried.", "", when_set},
    {"remote.log.manager.task.retry.backoff.ms", int64, "500", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_task_retry_backoff_ms)),
     "Initial backoff before a tiered storage task is retried.", "", when_set},
    {"remote.log.manager.task.retry.jitter", real, "0.2", read_only, in_range(0, 0.5),
     at_start(FIELD(BrokerConfig, remote_log_manager_task_retry_jitter)),
     "Jitter of the backoff of tiered storage tasks.", "", when_set},
    {"remote.log.manager.thread.pool.size", int32, "10", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_manager_thread_pool_size)),
     "Size of the copier pool and the expiration pool if their own keys are -1."},
    {"remote.log.metadata.custom.metadata.max.bytes", int32, "128", read_only, at_least(0), no_effect,
     "Maximum size of the custom metadata of a remote segment."},
    {"remote.log.metadata.manager.class.name", text, "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
     read_only, not_empty, no_effect, "Class that keeps the metadata of remote segments."},
    {"remote.log.metadata.manager.class.path", text, nullptr, read_only, any_value, no_effect,
     "Class path of remote.log.metadata.manager.class.name."},
    {"remote.log.metadata.manager.impl.prefix", text, "rlmm.config.", read_only, not_empty, no_effect,
     "Prefix of the keys that are passed to remote.log.metadata.manager.class.name."},
    {"remote.log.metadata.manager.listener.name", text, nullptr, read_only, not_empty, no_effect,
     "Listener through which remote.log.metadata.manager.class.name connects to the brokers."},
    {"remote.log.reader.max.pending.tasks", int32, "100", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_reader_max_pending_tasks)),
     "Maximum number of pending reads from remote storage."},
    {"remote.log.reader.threads", int32, "10", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, remote_log_reader_threads)),
     "Threads that read from remote storage."},
    {"remote.log.storage.manager.class.name", text, nullptr, read_only, not_empty, no_effect,
     "Class of Kafka's storage plugin. Together with remote.log.storage.system.enable=true it "
     "fails startup, because Quokka cannot read the objects of a plugin."},
    {"remote.log.storage.manager.class.path", text, nullptr, read_only, any_value, no_effect, "Class path of remote.log.storage.manager.class.name."},
    {"remote.log.storage.manager.impl.prefix", text, "rsm.config.", read_only, not_empty, no_effect,
     "Prefix of the keys that are passed to remote.log.storage.manager.class.name."},
    {"remote.log.storage.system.enable", boolean, "false", read_only, any_value,
     at_start(FIELD(BrokerConfig, remote_log_storage_system_enable)),
     "Whether topics may use tiered storage. It needs quokka.remote.storage.url, and must stay "
     "true while a tiered topic exists."},
};

}  // namespace

constinit const KeyTable kTieredStorageKeys = {"Tiered storage", kTieredStorageRows};

}  // namespace quokka
