// Consumer groups and offsets.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr std::string_view kRebalanceProtocols[] = {"consumer", "classic", "share", "unknown"};
constexpr std::string_view kMigrationPolicies[] = {"DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL"};

constexpr ConfigKey kGroupRows[] = {
    {"group.consumer.assignment.interval.ms", int32, "1000", read_only, at_least(0),
     not_needed,
     "Minimum time between two assignments of a consumer group. Quokka assigns immediately.",
     "", when_set},
    {"group.consumer.assignor.offload.enable", boolean, "true", read_only, any_value,
     not_needed,
     "Whether Kafka computes the assignments of consumer groups on background threads.",
     "", when_set},
    {"group.consumer.assignors", list,
     "org.apache.kafka.coordinator.group.assignor.UniformAssignor,org.apache.kafka.coordinator.group.assignor.RangeAssignor", read_only, any_value,
     at_start(COMPUTED(BrokerConfig, group_consumer_assignors)),
     "Server-side assignors of the consumer protocol (KIP-848). uniform and range are built in, "
     "and the first in the list is the default."},
    {"group.consumer.heartbeat.interval.ms", int32, "5000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, group_consumer_heartbeat_interval_ms)),
     "Heartbeat interval of members that use the consumer protocol."},
    {"group.consumer.max.assignment.interval.ms", int32, "15000", read_only, at_least(0),
     not_needed,
     "Upper bound of group.consumer.assignment.interval.ms.",
     "", when_set},
    {"group.consumer.max.heartbeat.interval.ms", int32, "15000", read_only, at_least(1),
     on_loading(FIELD(BrokerConfig, group_consumer_max_heartbeat_interval_ms)),
     "Upper bound of group.consumer.heartbeat.interval.ms and of its group config."},
    {"group.consumer.max.session.timeout.ms", int32, "60000", read_only, at_least(1),
     on_loading(FIELD(BrokerConfig, group_consumer_max_session_timeout_ms)),
     "Upper bound of group.consumer.session.timeout.ms and of its group config."},
    {"group.consumer.max.size", int32, "2147483647", read_only, at_least(1), at_start(FIELD(BrokerConfig, group_consumer_max_size)),
     "Maximum number of members of a group that uses the consumer protocol."},
    {"group.consumer.migration.policy", text, "disabled", read_only, one_of(kMigrationPolicies).in_any_case(),
     at_start(FIELD(BrokerConfig, group_consumer_migration_policy)),
     "Whether a group with members may switch from the classic to the consumer protocol "
     "(upgrade), or back (downgrade). If the key is not set, both are allowed while every broker "
     "supports the features of Kafka 4.", "", when_set},
    {"group.consumer.min.assignment.interval.ms", int32, "0", read_only, at_least(0),
     not_needed,
     "Lower bound of group.consumer.assignment.interval.ms.",
     "", when_set},
    {"group.consumer.min.heartbeat.interval.ms", int32, "5000", read_only, at_least(1),
     on_loading(FIELD(BrokerConfig, group_consumer_min_heartbeat_interval_ms)),
     "Lower bound of group.consumer.heartbeat.interval.ms and of its group config."},
    {"group.consumer.min.session.timeout.ms", int32, "45000", read_only, at_least(1),
     on_loading(FIELD(BrokerConfig, group_consumer_min_session_timeout_ms)),
     "Lower bound of group.consumer.session.timeout.ms and of its group config."},
    {"group.consumer.regex.refresh.interval.ms", int32, "600000", read_only, at_least(10000),
     not_needed,
     "How often Kafka matches regular expressions again. Quokka does so when topics or ACLs "
     "change.",
     "", when_set},
    {"group.consumer.session.timeout.ms", int32, "45000", read_only, at_least(1), at_start(FIELD(BrokerConfig, group_consumer_session_timeout_ms)),
     "Session timeout of members that use the consumer protocol."},
    {"group.coordinator.append.linger.ms", int32, "10", read_only, at_least(0), kraft_only,
     "How long KRaft's group coordinator batches writes."},
    {"group.coordinator.background.threads", int32, "2", read_only, at_least(1),
     not_needed,
     "Number of background threads of Kafka's group coordinator.",
     "", when_set},
    {"group.coordinator.cached.buffer.max.bytes", int32, "1048588", read_only, at_least(524288),
     not_needed,
     "Size of the write buffer that Kafka's group coordinator keeps.",
     "", when_set},
    {"group.coordinator.new.enable", boolean, "false", read_only, any_value, kraft_only,
     "Whether KRaft's group coordinator is used.", "", when_set},
    {"group.coordinator.rebalance.protocols", list, "classic", read_only, one_of(kRebalanceProtocols),
     at_start(COMPUTED(BrokerConfig, consumer_protocol)),
     "Rebalance protocols that groups may use. If the key is not set, Quokka offers both classic "
     "and consumer (KIP-848). Setting it to classic disables the consumer protocol. The list "
     "must contain classic. It does not affect share groups."},
    {"group.coordinator.threads", int32, "1", read_only, at_least(1), kraft_only,
     "Number of threads of KRaft's group coordinator."},
    {"group.initial.rebalance.delay.ms", int32, "3000", read_only, any_value, at_start(FIELD(BrokerConfig, group_initial_rebalance_delay_ms)),
     "How long an empty classic group waits for more members before its first rebalance."},
    {"group.max.session.timeout.ms", int32, "1800000", read_only, any_value, at_start(FIELD(BrokerConfig, group_max_session_timeout_ms)),
     "Maximum session timeout that a classic member may request."},
    {"group.max.size", int32, "2147483647", read_only, at_least(1), at_start(FIELD(BrokerConfig, group_max_size)),
     "Maximum number of members of a classic group."},
    {"group.min.session.timeout.ms", int32, "6000", read_only, any_value, at_start(FIELD(BrokerConfig, group_min_session_timeout_ms)),
     "Minimum session timeout that a classic member may request."},
    {"offset.metadata.max.bytes", int32, "4096", read_only, any_value, at_start(FIELD(BrokerConfig, offset_metadata_max_bytes)),
     "Maximum size of the metadata string of a committed offset."},
    {"offsets.commit.required.acks", int16, "-1", read_only, any_value, at_start(FIELD(BrokerConfig, offsets_commit_required_acks)),
     "With -1, an offset commit is acknowledged when all in-sync replicas have it. With any "
     "other value, it is acknowledged when the coordinator has appended it."},
    {"offsets.commit.timeout.ms", int32, "5000", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_commit_timeout_ms)),
     "How long an offset commit waits for replication."},
    {"offsets.load.buffer.size", int32, "5242880", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_load_buffer_size)),
     "Read size with which a coordinator loads __consumer_offsets."},
    {"offsets.retention.check.interval.ms", int64, "600000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, offsets_retention_check_interval_ms)),
     "How often expired offsets are removed."},
    {"offsets.retention.minutes", int32, "10080", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_retention_minutes)),
     "How long the committed offsets of an empty group are kept."},
    {"offsets.topic.compression.codec", int32, "0", read_only, any_value, at_start(FIELD(BrokerConfig, offsets_topic_compression_codec)),
     "Compression codec of __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."},
    {"offsets.topic.num.partitions", int32, "50", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_topic_num_partitions)),
     "Number of partitions with which __consumer_offsets is created. It cannot be changed later."},
    {"offsets.topic.replication.factor", int16, "3", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_topic_replication_factor)),
     "Replication factor of __consumer_offsets."},
    {"offsets.topic.segment.bytes", int32, "104857600", read_only, at_least(1), at_start(FIELD(BrokerConfig, offsets_topic_segment_bytes)),
     "Segment size of __consumer_offsets."},
};

}  // namespace

constinit const KeyTable kGroupKeys = {"Consumer groups", kGroupRows};

}  // namespace quokka
