// Settings of single topics.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kTopicRows[] = {
    {"cleanup.policy", list, "delete", cluster_wide, one_of(kCleanupPolicies), at_once(COMPUTED(LogConfig, cleanup_compact)),
     "With delete, retention removes segments by age and size. With compact, compaction keeps "
     "the latest record of each key.", "log.cleanup.policy"},
    {"compression.gzip.level", int32, "-1", cluster_wide, in_range(1, 9).or_equal(-1), at_once(FIELD(LogConfig, gzip_level)),
     "Compression level if compression.type is gzip. -1 selects zlib's default.",
     "compression.gzip.level"},
    {"compression.lz4.level", int32, "9", cluster_wide, in_range(1, 17), at_once(FIELD(LogConfig, lz4_level)),
     "Compression level if compression.type is lz4.", "compression.lz4.level"},
    {"compression.type", text, "producer", cluster_wide, one_of(kCompressionTypes), at_once(COMPUTED(LogConfig, compression)),
     "Codec of stored batches. With producer, batches are stored as they arrive, which costs the "
     "least CPU.", "compression.type"},
    {"compression.zstd.level", int32, "3", cluster_wide, in_range(-131072, 22), at_once(FIELD(LogConfig, zstd_level)),
     "Compression level if compression.type is zstd.", "compression.zstd.level"},
    {"delete.retention.ms", int64, "86400000", cluster_wide, at_least(0), at_once(FIELD(LogConfig, delete_retention_ms)),
     "How long compaction keeps a tombstone.", "log.cleaner.delete.retention.ms"},
    {"errors.deadletterqueue.group.enable", boolean, "false", cluster_wide, any_value,
     at_once(FIELD(LogConfig, errors_deadletterqueue_group_enable)),
     "Whether share groups may use the topic for their dead letters.", "", ShownMode::when_set},
    {"file.delete.delay.ms", int64, "60000", cluster_wide, at_least(0), at_once(FIELD(LogConfig, file_delete_delay_ms)),
     "Delay before the files of a deleted segment are removed from disk.",
     "log.segment.delete.delay.ms"},
    {"flush.messages", int64, "9223372036854775807", cluster_wide, at_least(1), at_once(FIELD(LogConfig, flush_messages)),
     "Number of records after which the log is flushed (fsync). With 1, a batch is acknowledged "
     "only after its fsync. With larger values the fsync runs in the background.",
     "log.flush.interval.messages"},
    {"flush.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, flush_ms)),
     "Time after which appended records are flushed (fsync) in the background. Quokka also "
     "flushes every log about once a second.", "log.flush.interval.ms"},
    {"follower.replication.throttled.replicas", list, "", cluster_wide, throttled_replicas, at_once(COMPUTED(TopicConfigs, is_throttled)),
     "Replicas to which follower.replication.throttled.rate applies."},
    {"index.interval.bytes", int32, "4096", cluster_wide, at_least(0), at_once(FIELD(LogConfig, index_interval_bytes)),
     "Number of log bytes between two entries of the offset index.", "log.index.interval.bytes"},
    {"leader.replication.throttled.replicas", list, "", cluster_wide, throttled_replicas, at_once(COMPUTED(TopicConfigs, is_throttled)),
     "Replicas to which leader.replication.throttled.rate applies."},
    {"local.retention.bytes", int64, "-2", cluster_wide, at_least(-2),
     at_once(FIELD(LogConfig, local_retention_bytes)),
     "Bytes that tiered storage keeps on local disk. -2 means retention.bytes.",
     "log.local.retention.bytes"},
    {"local.retention.ms", int64, "-2", cluster_wide, at_least(-2),
     at_once(FIELD(LogConfig, local_retention_ms)),
     "How long tiered storage keeps records on local disk. -2 means retention.ms.",
     "log.local.retention.ms"},
    {"max.compaction.lag.ms", int64, "9223372036854775807", cluster_wide, at_least(1), at_once(FIELD(LogConfig, max_compaction_lag_ms)),
     "Maximum time before a record becomes eligible for compaction.",
     "log.cleaner.max.compaction.lag.ms"},
    {"max.message.bytes", int32, "1048588", cluster_wide, at_least(0), at_once(FIELD(LogConfig, max_message_bytes)),
     "Maximum size of a record batch, after compression and including its header.",
     "message.max.bytes"},
    {"message.downconversion.enable", boolean, "true", cluster_wide, any_value, at_once(FIELD(LogConfig, down_conversion)),
     "Whether records are converted for consumers that need record format 0 or 1. Such fetches "
     "are not zero-copy.", "log.message.downconversion.enable"},
    {"message.format.version", text, "3.0-IV1", cluster_wide, protocol_version, not_needed,
     "Record format version. Records are always stored in format 2, as in Kafka 3.",
     "log.message.format.version"},
    {"message.timestamp.after.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, timestamp_after_max_ms)),
     "How far a record's timestamp may be ahead of the broker's clock.",
     "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, timestamp_before_max_ms)),
     "How far a record's timestamp may be behind the broker's clock.",
     "log.message.timestamp.before.max.ms"},
    {"message.timestamp.difference.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0),
     at_once(COMPUTED(LogConfig, timestamp_before_max_ms)),
     "How far a record's timestamp may differ from the broker's clock in either direction. "
     "Deprecated.", "log.message.timestamp.difference.max.ms"},
    {"message.timestamp.type", text, "CreateTime", cluster_wide, one_of(kTimestampTypes), at_once(COMPUTED(LogConfig, timestamp_type)),
     "Whether records keep the producer's timestamp (CreateTime) or get the broker's "
     "(LogAppendTime).", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", real, "0.5", cluster_wide, in_range(0, 1), at_once(FIELD(LogConfig, min_cleanable_dirty_ratio)),
     "Uncompacted fraction of a log above which the log is compacted.",
     "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", int64, "0", cluster_wide, at_least(0), at_once(FIELD(LogConfig, min_compaction_lag_ms)),
     "Minimum time that a record stays uncompacted.", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", int32, "1", cluster_wide, at_least(1), at_once(FIELD(LogConfig, min_insync_replicas)),
     "Minimum ISR size, including the leader, for a produce request with acks=all to succeed.",
     "min.insync.replicas"},
    {"preallocate", boolean, "false", cluster_wide, any_value, at_once(FIELD(LogConfig, preallocate)),
     "Whether disk space for a whole segment is allocated when the segment is created.",
     "log.preallocate"},
    {"quokka.remote.recall", boolean, "false", cluster_wide, any_value,
     at_once(FIELD(LogConfig, quokka_remote_recall)),
     "Whether uploads pause and every replica downloads the records that are only in remote "
     "storage. `quokka remote recall` sets it.", "", ShownMode::when_set},
    {"remote.log.copy.disable", boolean, "false", cluster_wide, any_value,
     at_once(FIELD(LogConfig, remote_log_copy_disable)),
     "Whether uploads pause. Remote records stay readable, and local retention deletes nothing."},
    {"remote.log.delete.on.disable", boolean, "false", cluster_wide, any_value,
     at_once(FIELD(LogConfig, remote_log_delete_on_disable)),
     "Whether remote segments are deleted when tiered storage is disabled. It must be true to "
     "set remote.storage.enable=false."},
    {"remote.storage.enable", boolean, "false", cluster_wide, any_value,
     at_once(FIELD(LogConfig, remote_storage_enable)),
     "Whether the topic uses tiered storage. All brokers need remote.log.storage.system.enable. "
     "Compacted and internal topics cannot use it."},
    {"retention.bytes", int64, "-1", cluster_wide, any_value, at_once(FIELD(LogConfig, retention_bytes)),
     "Partition size above which the oldest segments are deleted. -1 means no limit.",
     "log.retention.bytes"},
    {"retention.ms", int64, "604800000", cluster_wide, at_least(-1), at_once(FIELD(LogConfig, retention_ms)),
     "Age at which segments are deleted. -1 means no limit.", "log.retention.ms"},
    {"segment.bytes", int32, "1073741824", cluster_wide, at_least(14), at_once(FIELD(LogConfig, segment_bytes)),
     "Size at which the log rolls a new segment.", "log.segment.bytes"},
    {"segment.index.bytes", int32, "10485760", cluster_wide, at_least(4), at_once(FIELD(LogConfig, segment_index_bytes)),
     "Maximum size of a segment's index. The log rolls a new segment when an index is full.",
     "log.index.size.max.bytes"},
    {"segment.jitter.ms", int64, "0", cluster_wide, at_least(0), at_once(FIELD(LogConfig, segment_jitter_ms)),
     "Maximum random time subtracted from segment.ms, so that partitions do not all roll at "
     "once.", "log.roll.jitter.ms"},
    {"segment.ms", int64, "604800000", cluster_wide, at_least(1), at_once(FIELD(LogConfig, segment_ms)),
     "Age at which the log rolls a new segment.", "log.roll.ms"},
    {"unclean.leader.election.enable", boolean, "false", cluster_wide, any_value, at_once(coord_member("unclean_election_enabled")),
     "Whether a replica outside the ISR may become leader when no in-sync replica is available. "
     "Acknowledged records may then be lost.", "unclean.leader.election.enable"},
};

}  // namespace

constinit const KeyTable kTopicKeys = {"Topic configs", kTopicRows};

}  // namespace quokka
