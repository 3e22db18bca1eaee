// Topics, logs and the defaults of topic settings.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr ConfigKey kLogRows[] = {
    {"auto.create.topics.enable", boolean, "true", read_only, any_value, at_start(FIELD(BrokerConfig, auto_create_topics_enable)),
     "Whether a Metadata request for an unknown topic creates the topic."},
    {"compression.gzip.level", int32, "-1", cluster_wide, in_range(1, 9).or_equal(-1), topic_default,
     "Default for topics. Compression level if compression.type is gzip. -1 selects zlib's "
     "default.", "compression.gzip.level"},
    {"compression.lz4.level", int32, "9", cluster_wide, in_range(1, 17), topic_default,
     "Default for topics. Compression level if compression.type is lz4.", "compression.lz4.level"},
    {"compression.type", text, "producer", cluster_wide, one_of(kCompressionTypes), topic_default,
     "Default for topics. Codec of stored batches. With producer, batches are stored as they "
     "arrive, which costs the least CPU.", "compression.type"},
    {"compression.zstd.level", int32, "3", cluster_wide, in_range(-131072, 22), topic_default,
     "Default for topics. Compression level if compression.type is zstd.",
     "compression.zstd.level"},
    {"create.topic.policy.class.name", class_name, nullptr, read_only, any_value, refused(kNoClasses),
     "Java class that validates new topics."},
    {"default.replication.factor", int32, "1", read_only, any_value, at_start(FIELD(BrokerConfig, default_replication_factor)),
     "Replication factor of auto-created topics, and of topics that are created without one."},
    {"delete.topic.enable", boolean, "true", read_only, any_value, at_start(FIELD(BrokerConfig, delete_topic_enable)),
     "Whether topics may be deleted."},
    {"log.cleanup.policy", list, "delete", cluster_wide, one_of(kCleanupPolicies), topic_default,
     "Default of the topic config cleanup.policy. With delete, retention removes segments by age "
     "and size. With compact, compaction keeps the latest record of each key.", "cleanup.policy"},
    {"log.dir", text, "/tmp/kafka-logs", read_only, any_value, at_start(COMPUTED(BrokerConfig, log_dirs)),
     "Log directory to use if log.dirs is not set."},
    {"log.dirs", text, nullptr, read_only, any_value, at_start(COMPUTED(BrokerConfig, log_dirs)),
     "Comma-separated log directories, usually one per disk (JBOD). Defaults to log.dir."},
    {"log.flush.interval.messages", int64, "9223372036854775807", cluster_wide, at_least(1), topic_default,
     "Default of the topic config flush.messages. Number of records after which the log is "
     "flushed (fsync). With 1, a batch is acknowledged only after its fsync. With larger values "
     "the fsync runs in the background.", "flush.messages"},
    {"log.flush.interval.ms", int64, nullptr, cluster_wide, any_value, topic_default,
     "Default of the topic config flush.ms. Time after which appended records are flushed "
     "(fsync) in the background. Quokka also flushes every log about once a second.", "flush.ms"},
    {"log.flush.offset.checkpoint.interval.ms", int32, "60000", read_only, at_least(0),
     at_start(COMPUTED(BrokerConfig, log_flush_offset_checkpoint_interval_ms)),
     "How often recovery points are checkpointed. If the key is not set, Quokka checkpoints them "
     "after every flush."},
    {"log.flush.scheduler.interval.ms", int64, "9223372036854775807", read_only, any_value,
     at_start(FIELD(BrokerConfig, log_flush_scheduler_interval_ms)),
     "How often the broker looks for logs that are due for a flush. Quokka looks at least once a "
     "second. It is also the default of log.flush.interval.ms.", "flush.ms"},
    {"log.flush.start.offset.checkpoint.interval.ms", int32, "60000", read_only, at_least(0),
     at_start(FIELD(BrokerConfig, log_flush_start_offset_checkpoint_interval_ms)),
     "How often log start offsets are checkpointed."},
    {"log.index.interval.bytes", int32, "4096", cluster_wide, at_least(0), topic_default,
     "Default of the topic config index.interval.bytes. Number of log bytes between two entries "
     "of the offset index.", "index.interval.bytes"},
    {"log.index.size.max.bytes", int32, "10485760", cluster_wide, at_least(4), topic_default,
     "Default of the topic config segment.index.bytes. Maximum size of a segment's index. The "
     "log rolls a new segment when an index is full.", "segment.index.bytes"},
    {"log.initial.task.delay.ms", int64, "30000", read_only, at_least(0), at_start(FIELD(BrokerConfig, log_initial_task_delay_ms)),
     "Delay between startup and the first retention check.", "", when_set},
    {"log.message.downconversion.enable", boolean, "true", cluster_wide, any_value, topic_default,
     "Default of the topic config message.downconversion.enable. Whether records are converted "
     "for consumers that need record format 0 or 1. Such fetches are not zero-copy.",
     "message.downconversion.enable"},
    {"log.message.format.version", text, "3.0-IV1", read_only, protocol_version, topic_default,
     "Default of the topic config message.format.version. Record format version. Records are "
     "always stored in format 2, as in Kafka 3.", "message.format.version"},
    {"log.message.timestamp.after.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), topic_default,
     "Default of the topic config message.timestamp.after.max.ms. How far a record's timestamp "
     "may be ahead of the broker's clock.", "message.timestamp.after.max.ms"},
    {"log.message.timestamp.before.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), topic_default,
     "Default of the topic config message.timestamp.before.max.ms. How far a record's timestamp "
     "may be behind the broker's clock.", "message.timestamp.before.max.ms"},
    {"log.message.timestamp.difference.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), topic_default,
     "Default of the topic config message.timestamp.difference.max.ms. How far a record's "
     "timestamp may differ from the broker's clock in either direction. Deprecated.",
     "message.timestamp.difference.max.ms"},
    {"log.message.timestamp.type", text, "CreateTime", cluster_wide, one_of(kTimestampTypes), topic_default,
     "Default of the topic config message.timestamp.type. Whether records keep the producer's "
     "timestamp (CreateTime) or get the broker's (LogAppendTime).", "message.timestamp.type"},
    {"log.preallocate", boolean, "false", cluster_wide, any_value, topic_default,
     "Default of the topic config preallocate. Whether disk space for a whole segment is "
     "allocated when the segment is created.", "preallocate"},
    {"log.retention.bytes", int64, "-1", cluster_wide, any_value, topic_default,
     "Default of the topic config retention.bytes. Partition size above which the oldest "
     "segments are deleted. -1 means no limit.", "retention.bytes"},
    {"log.retention.check.interval.ms", int64, "300000", read_only, at_least(1), at_start(FIELD(BrokerConfig, log_retention_check_interval_ms)),
     "How often retention looks for segments to delete."},
    {"log.retention.hours", int32, "168", read_only, any_value, topic_default,
     "Retention time in hours. Applies if neither log.retention.ms nor log.retention.minutes is "
     "set.", "retention.ms"},
    {"log.retention.minutes", int32, nullptr, read_only, any_value, topic_default,
     "Retention time in minutes. Applies if log.retention.ms is not set.", "retention.ms"},
    {"log.retention.ms", int64, nullptr, cluster_wide, any_value, topic_default,
     "Default of the topic config retention.ms. Age at which segments are deleted. -1 means no "
     "limit.", "retention.ms"},
    {"log.roll.hours", int32, "168", read_only, at_least(1), topic_default,
     "Segment age in hours at which a log rolls. Applies if log.roll.ms is not set.", "segment.ms"},
    {"log.roll.jitter.hours", int32, "0", read_only, at_least(0), topic_default,
     "Roll jitter in hours. Applies if log.roll.jitter.ms is not set.", "segment.jitter.ms"},
    {"log.roll.jitter.ms", int64, nullptr, cluster_wide, any_value, topic_default,
     "Default of the topic config segment.jitter.ms. Maximum random time subtracted from "
     "segment.ms, so that partitions do not all roll at once.", "segment.jitter.ms"},
    {"log.roll.ms", int64, nullptr, cluster_wide, any_value, topic_default,
     "Default of the topic config segment.ms. Age at which the log rolls a new segment.",
     "segment.ms"},
    {"log.segment.bytes", int32, "1073741824", cluster_wide, at_least(14), topic_default,
     "Default of the topic config segment.bytes. Size at which the log rolls a new segment.",
     "segment.bytes"},
    {"log.segment.delete.delay.ms", int64, "60000", cluster_wide, at_least(0), topic_default,
     "Default of the topic config file.delete.delay.ms. Delay before the files of a deleted "
     "segment are removed from disk.", "file.delete.delay.ms"},
    {"message.max.bytes", int32, "1048588", cluster_wide, at_least(0), topic_default,
     "Default of the topic config max.message.bytes. Maximum size of a record batch, after "
     "compression and including its header.", "max.message.bytes"},
    {"min.insync.replicas", int32, "1", cluster_wide, at_least(1), topic_default,
     "Default for topics. Minimum ISR size, including the leader, for a produce request with "
     "acks=all to succeed.", "min.insync.replicas"},
    {"num.partitions", int32, "1", read_only, at_least(1), at_start(FIELD(BrokerConfig, num_partitions)),
     "Number of partitions of auto-created topics, and of topics that are created without one."},
    {"num.recovery.threads.per.data.dir", int32, "1", cluster_wide, at_least(1), at_start(FIELD(BrokerConfig, num_recovery_threads_per_data_dir)),
     "Number of logs per log directory that are recovered in parallel at startup."},
    {"unclean.leader.election.enable", boolean, "false", cluster_wide, any_value, at_once(FIELD(BrokerConfig, unclean_leader_election_enable)),
     "Default for topics. Whether a replica outside the ISR may become leader when no in-sync "
     "replica is available. Acknowledged records may then be lost.",
     "unclean.leader.election.enable"},
};

}  // namespace

constinit const KeyTable kLogKeys = {"Logs and topic defaults", kLogRows};

}  // namespace quokka
