// Replica fetchers, in-sync replicas, throttles.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kReplicationRows[] = {
    {"alter.log.dirs.replication.quota.window.num", int32, "11", read_only, at_least(1), not_needed,
     "Number of samples over which moves between log directories are measured."},
    {"alter.log.dirs.replication.quota.window.size.seconds", int32, "1", read_only, at_least(1), not_needed,
     "Length of one sample of moves between log directories."},
    {"follower.replication.throttled.rate", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, follower_replication_throttled_rate)),
     "Maximum throughput, in bytes per second, at which this broker fetches throttled replicas "
     "as a follower."},
    {"leader.replication.throttled.rate", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, leader_replication_throttled_rate)),
     "Maximum throughput, in bytes per second, at which this broker serves throttled replicas as "
     "a leader."},
    {"num.replica.alter.log.dirs.threads", int32, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, num_replica_alter_log_dirs_threads)),
     "Number of replicas that move between log directories in parallel. Defaults to the number "
     "of log directories."},
    {"num.replica.fetchers", int32, "1", cluster_wide, at_least(1), at_once(FIELD(BrokerConfig, num_replica_fetchers)),
     "Number of replica fetchers, each with its own connection, per leader broker."},
    {"replica.alter.log.dirs.io.max.bytes.per.second", int64, "9223372036854775807", dynamic_only, at_least(0),
     at_once(FIELD(BrokerConfig, replica_alter_log_dirs_io_max_bytes_per_second)),
     "Maximum throughput of moves between log directories."},
    {"replica.fetch.backoff.ms", int32, "1000", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_backoff_ms)),
     "How long a follower waits after an error before it fetches the partition again."},
    {"replica.fetch.max.bytes", int32, "1048576", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_max_bytes)),
     "Maximum bytes per partition in a follower's fetch. The first batch is returned even if it "
     "is larger."},
    {"replica.fetch.min.bytes", int32, "1", read_only, any_value, at_start(FIELD(BrokerConfig, replica_fetch_min_bytes)),
     "Minimum bytes that the leader collects before it responds to a follower's fetch."},
    {"replica.fetch.response.max.bytes", int32, "10485760", read_only, at_least(0), at_start(FIELD(BrokerConfig, replica_fetch_response_max_bytes)),
     "Maximum bytes of all partitions together in a follower's fetch."},
    {"replica.fetch.wait.max.ms", int32, "500", read_only, any_value, at_start(FIELD(BrokerConfig, replica_fetch_wait_max_ms)),
     "Maximum time that a follower's fetch waits at the leader for new records. Between Quokka brokers, an idle fetch waits up to 15 s (60 s in a large cluster), "
     "and any change ends that wait."},
    {"replica.high.watermark.checkpoint.interval.ms", int64, "5000", read_only, any_value,
     at_start(FIELD(BrokerConfig, replica_high_watermark_checkpoint_interval_ms)),
     "How often high watermarks are checkpointed."},
    {"replica.lag.time.max.ms", int64, "30000", read_only, at_least(1), at_start(FIELD(BrokerConfig, replica_lag_time_max_ms)),
     "Time after which a follower that has not caught up with the leader is removed from the "
     "ISR."},
    {"replica.selector.class", text, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, replica_selector_class)),
     "Selects the replica from which a consumer fetches (KIP-392). LeaderSelector and "
     "RackAwareReplicaSelector of the package org.apache.kafka.common.replica are built in. Any "
     "other class fails startup."},
    {"replica.socket.receive.buffer.bytes", int32, "65536", read_only, any_value,
     at_start(COMPUTED(BrokerConfig, replica_socket_receive_buffer_bytes)),
     "Receive buffer (SO_RCVBUF) of replica fetchers. If the key is -1 or not set, the kernel "
     "tunes the size."},
    {"replica.socket.timeout.ms", int32, "30000", read_only, any_value, at_start(FIELD(BrokerConfig, replica_socket_timeout_ms)),
     "Timeout of a follower's requests to the leader. An idle fetch waits for half of this timeout, and up to twice this timeout in a large cluster."},
    {"replication.quota.window.num", int32, "11", read_only, at_least(1), at_start(FIELD(BrokerConfig, replication_quota_window_num)),
     "Number of samples over which throttled replication is measured."},
    {"replication.quota.window.size.seconds", int32, "1", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, replication_quota_window_size_seconds)), "Length of one sample of throttled replication."},
};

}  // namespace

constinit const KeyTable kReplicationKeys = {"Replication", kReplicationRows};

}  // namespace quokka
