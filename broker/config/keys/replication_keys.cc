// Replica fetchers, in-sync replicas, throttles.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kReplicationRows[] = {
    {"alter.log.dirs.replication.quota.window.num", int32, "11", read_only, at_least(1), not_needed,
     "Number of samples kept to measure the rate of moves between log directories."},
    {"alter.log.dirs.replication.quota.window.size.seconds", int32, "1", read_only, at_least(1), not_needed,
     "Length of one sample of the rate of moves between log directories."},
    {"follower.replication.throttled.rate", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, follower_replication_throttled_rate)),
     "Bytes per second that this broker copies as a follower for throttled replicas."},
    {"leader.replication.throttled.rate", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, leader_replication_throttled_rate)),
     "Bytes per second that this broker sends as a leader for throttled replicas."},
    {"num.replica.alter.log.dirs.threads", int32, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, num_replica_alter_log_dirs_threads)),
     "Replicas that move between data directories at a time; unset: one per directory."},
    {"num.replica.fetchers", int32, "1", cluster_wide, at_least(1), at_once(FIELD(BrokerConfig, num_replica_fetchers)),
     "Connections over which this broker copies from each leader."},
    {"replica.alter.log.dirs.io.max.bytes.per.second", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, replica_alter_log_dirs_io_max_bytes_per_second)),
     "Bytes per second for moves between data directories."},
    {"replica.fetch.backoff.ms", int32, "1000", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_backoff_ms)),
     "Wait of a follower before it fetches a partition again after an error."},
    {"replica.fetch.max.bytes", int32, "1048576", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_max_bytes)),
     "Bytes that a follower asks for from one partition; a larger batch is still sent whole."},
    {"replica.fetch.min.bytes", int32, "1", read_only, any_value, at_start(FIELD(BrokerConfig, replica_fetch_min_bytes)),
     "Bytes that a follower's fetch request waits for."},
    {"replica.fetch.response.max.bytes", int32, "10485760", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_response_max_bytes)),
     "Bytes that a follower asks for in one fetch request."},
    {"replica.fetch.wait.max.ms", int32, "500", read_only, any_value, at_start(FIELD(BrokerConfig, replica_fetch_wait_max_ms)),
     "Longest time that a follower's fetch request waits at the leader."},
    {"replica.high.watermark.checkpoint.interval.ms", int64, "5000", read_only, any_value,
     at_start(FIELD(BrokerConfig, replica_high_watermark_checkpoint_interval_ms)), "Interval at which high watermarks are written to disk."},
    {"replica.lag.time.max.ms", int64, "30000", read_only, at_least(1), at_start(FIELD(BrokerConfig, replica_lag_time_max_ms)),
     "A follower that has not caught up with the leader for this time is removed from the in-sync replicas."},
    {"replica.selector.class", text, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, replica_selector_class)),
     "Class that chooses the replica that a consumer reads from; org.apache.kafka.common.replica.RackAwareReplicaSelector is built in."},
    {"replica.socket.receive.buffer.bytes", int32, "65536", read_only, any_value,
     at_start(COMPUTED(BrokerConfig, replica_socket_receive_buffer_bytes)),
     "Receive buffer of a follower's connections in the kernel; -1: the kernel's default, which Quokka also takes unless the key is set."},
    {"replica.socket.timeout.ms", int32, "30000", read_only, any_value, at_start(FIELD(BrokerConfig, replica_socket_timeout_ms)),
     "Timeout of a follower's requests."},
    {"replication.quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, replication_quota_window_num)),
     "Number of samples kept to measure throttled replication."},
    {"replication.quota.window.size.seconds", int32, "1", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, replication_quota_window_size_seconds)), "Length of one sample of throttled replication."},
};

}  // namespace

constinit const KeyTable kReplicationKeys = {"Replication", kReplicationRows};

}  // namespace quokka
