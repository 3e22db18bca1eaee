// Settings of single topics.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kTopicRows[] = {
    {"cleanup.policy", list, "delete", cluster_wide, one_of(kCleanupPolicies), at_once(COMPUTED(LogConfig, cleanup_compact)),
     "What happens to old segments: delete removes them by age and size, compact keeps the last record of each key.", "log.cleanup.policy"},
    {"compression.gzip.level", int32, "-1", cluster_wide, between(1, 9).or_equal(-1), at_once(FIELD(LogConfig, gzip_level)),
     "gzip level if compression.type is gzip; -1: the library's default.", "compression.gzip.level"},
    {"compression.lz4.level", int32, "9", cluster_wide, between(1, 17), at_once(FIELD(LogConfig, lz4_level)), "LZ4 level if compression.type is lz4.",
     "compression.lz4.level"},
    {"compression.type", text, "producer", cluster_wide, one_of(kCompressionTypes), at_once(COMPUTED(LogConfig, compression)),
     "Codec of stored batches; producer: as they came.", "compression.type"},
    {"compression.zstd.level", int32, "3", cluster_wide, between(-131072, 22), at_once(FIELD(LogConfig, zstd_level)),
     "Zstandard level if compression.type is zstd.", "compression.zstd.level"},
    {"delete.retention.ms", int64, "86400000", cluster_wide, at_least(0), at_once(FIELD(LogConfig, delete_retention_ms)),
     "Time that a deletion marker of a compacted topic is kept.", "log.cleaner.delete.retention.ms"},
    {"file.delete.delay.ms", int64, "60000", cluster_wide, at_least(0), at_once(FIELD(LogConfig, file_delete_delay_ms)),
     "Delay before a segment's files are removed from disk.", "log.segment.delete.delay.ms"},
    {"flush.messages", int64, "9223372036854775807", cluster_wide, at_least(1), at_once(FIELD(LogConfig, flush_messages)),
     "Records after which the log is flushed to disk; 1: every batch is on disk before it is acknowledged.", "log.flush.interval.messages"},
    {"flush.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, flush_ms)),
     "Time after which unflushed records are flushed to disk.", "log.flush.interval.ms"},
    {"follower.replication.throttled.replicas", list, "", cluster_wide, throttled_replicas, at_once(COMPUTED(TopicConfigs, is_throttled)),
     "Replicas whose copying is throttled at the follower, as partition:broker, or * for all."},
    {"index.interval.bytes", int32, "4096", cluster_wide, at_least(0), at_once(FIELD(LogConfig, index_interval_bytes)),
     "Bytes of log between two entries of the offset index.", "log.index.interval.bytes"},
    {"leader.replication.throttled.replicas", list, "", cluster_wide, throttled_replicas, at_once(COMPUTED(TopicConfigs, is_throttled)),
     "Replicas whose copying is throttled at the leader, as partition:broker, or * for all."},
    {"local.retention.bytes", int64, "-2", cluster_wide, at_least(-2), no_effect, "Bytes kept locally with tiered storage; -2: retention.bytes.",
     "log.local.retention.bytes"},
    {"local.retention.ms", int64, "-2", cluster_wide, at_least(-2), no_effect, "Time kept locally with tiered storage; -2: retention.ms.",
     "log.local.retention.ms"},
    {"max.compaction.lag.ms", int64, "9223372036854775807", cluster_wide, at_least(1), at_once(FIELD(LogConfig, max_compaction_lag_ms)),
     "Longest time that a record stays uncompacted.", "log.cleaner.max.compaction.lag.ms"},
    {"max.message.bytes", int32, "1048588", cluster_wide, at_least(0), at_once(FIELD(LogConfig, max_message_bytes)),
     "Largest batch that is taken, compressed, with its header.", "message.max.bytes"},
    {"message.downconversion.enable", boolean, "true", cluster_wide, any_value, at_once(FIELD(LogConfig, down_conversion)),
     "Whether records are converted for old consumers.", "log.message.downconversion.enable"},
    {"message.format.version", text, "3.0-IV1", cluster_wide, protocol_version, not_needed,
     "Record format of former releases. Records have format 2 since Kafka 3.0.", "log.message.format.version"},
    {"message.timestamp.after.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, timestamp_after_max_ms)),
     "How far a record's timestamp may lie after the broker's clock.", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0), at_once(FIELD(LogConfig, timestamp_before_max_ms)),
     "How far a record's timestamp may lie before the broker's clock.", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.difference.max.ms", int64, "9223372036854775807", cluster_wide, at_least(0),
     at_once(COMPUTED(LogConfig, timestamp_before_max_ms)), "Former key that limits a record's timestamp in both directions.",
     "log.message.timestamp.difference.max.ms"},
    {"message.timestamp.type", text, "CreateTime", cluster_wide, one_of(kTimestampTypes), at_once(COMPUTED(LogConfig, timestamp_type)),
     "Whether records keep the producer's time or get the broker's.", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", real, "0.5", cluster_wide, between(0, 1), at_once(FIELD(LogConfig, min_cleanable_dirty_ratio)),
     "Uncompacted part of a log above which it is compacted.", "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", int64, "0", cluster_wide, at_least(0), at_once(FIELD(LogConfig, min_compaction_lag_ms)),
     "Shortest time that a record stays uncompacted.", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", int32, "1", cluster_wide, at_least(1), at_once(FIELD(LogConfig, min_insync_replicas)),
     "In-sync replicas that a write with acks=all needs.", "min.insync.replicas"},
    {"preallocate", boolean, "false", cluster_wide, any_value, at_once(FIELD(LogConfig, preallocate)),
     "Whether a new segment's file gets its full size at once.", "log.preallocate"},
    {"remote.log.copy.disable", boolean, "false", cluster_wide, any_value, no_effect, "Whether segments are no longer copied to remote storage."},
    {"remote.log.delete.on.disable", boolean, "false", cluster_wide, any_value, no_effect,
     "Whether remote segments are deleted when remote storage is switched off."},
    {"remote.storage.enable", boolean, "false", cluster_wide, any_value, no_effect, "Whether the topic uses remote storage."},
    {"retention.bytes", int64, "-1", cluster_wide, any_value, at_once(FIELD(LogConfig, retention_bytes)),
     "Size of a partition above which old segments are deleted; -1: no limit.", "log.retention.bytes"},
    {"retention.ms", int64, "604800000", cluster_wide, at_least(-1), at_once(FIELD(LogConfig, retention_ms)),
     "Age after which segments are deleted; -1: no limit.", "log.retention.ms"},
    {"segment.bytes", int32, "1073741824", cluster_wide, at_least(14), at_once(FIELD(LogConfig, segment_bytes)),
     "Size at which a new segment begins.", "log.segment.bytes"},
    {"segment.index.bytes", int32, "10485760", cluster_wide, at_least(4), at_once(FIELD(LogConfig, segment_index_bytes)),
     "Largest offset index; a full one begins a new segment.", "log.index.size.max.bytes"},
    {"segment.jitter.ms", int64, "0", cluster_wide, at_least(0), at_once(FIELD(LogConfig, segment_jitter_ms)),
     "Random part taken from segment.ms, so that segments do not all roll at once.", "log.roll.jitter.ms"},
    {"segment.ms", int64, "604800000", cluster_wide, at_least(1), at_once(FIELD(LogConfig, segment_ms)), "Age at which a new segment begins.",
     "log.roll.ms"},
    {"unclean.leader.election.enable", boolean, "false", cluster_wide, any_value, at_once(coord_member("unclean_election_enabled")),
     "Whether a replica that is not in sync may lead when no other is left; acknowledged records may be lost.", "unclean.leader.election.enable"},
};

}  // namespace

constinit const KeyTable kTopicKeys = {"Topic settings", kTopicRows};

}  // namespace quokka
