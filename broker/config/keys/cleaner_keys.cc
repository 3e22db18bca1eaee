// The log cleaner.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr ConfigKey kCleanerRows[] = {
    {"log.cleaner.backoff.ms", int64, "15000", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, log_cleaner_backoff_ms)),
     "How long the log cleaner sleeps when no log needs compaction."},
    {"log.cleaner.dedupe.buffer.size", int64, "134217728", cluster_wide, any_value, at_once(FIELD(BrokerConfig, log_cleaner_dedupe_buffer_size)),
     "Memory for the offset maps of all cleaner threads together."},
    {"log.cleaner.delete.retention.ms", int64, "86400000", cluster_wide, at_least(0), topic_default,
     "Default of the topic config delete.retention.ms. How long compaction keeps a tombstone.",
     "delete.retention.ms"},
    {"log.cleaner.enable", boolean, "true", read_only, any_value, at_start(FIELD(BrokerConfig, log_cleaner_enable)),
     "Whether topics with cleanup.policy=compact are compacted."},
    {"log.cleaner.io.buffer.load.factor", real, "0.9", cluster_wide, any_value, at_once(FIELD(BrokerConfig, log_cleaner_io_buffer_load_factor)),
     "Maximum load factor of the cleaner's offset map."},
    {"log.cleaner.io.buffer.size", int32, "524288", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, log_cleaner_io_buffer_size)),
     "Memory for the I/O buffers of all cleaner threads together."},
    {"log.cleaner.io.max.bytes.per.second", real, "1.7976931348623157E308", cluster_wide, any_value,
     at_once(FIELD(BrokerConfig, log_cleaner_io_max_bytes_per_second)),
     "Maximum disk throughput of compaction, reads and writes together."},
    {"log.cleaner.max.compaction.lag.ms", int64, "9223372036854775807", cluster_wide, at_least(1), topic_default,
     "Default of the topic config max.compaction.lag.ms. Maximum time before a record becomes "
     "eligible for compaction.", "max.compaction.lag.ms"},
    {"log.cleaner.min.cleanable.ratio", real, "0.5", cluster_wide, in_range(0, 1), topic_default,
     "Default of the topic config min.cleanable.dirty.ratio. Uncompacted fraction of a log above "
     "which the log is compacted.", "min.cleanable.dirty.ratio"},
    {"log.cleaner.min.compaction.lag.ms", int64, "0", cluster_wide, at_least(0), topic_default,
     "Default of the topic config min.compaction.lag.ms. Minimum time that a record stays "
     "uncompacted.", "min.compaction.lag.ms"},
    {"log.cleaner.threads", int32, "1", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, log_cleaner_threads)),
     "Number of compaction threads."},
};

}  // namespace

constinit const KeyTable kCleanerKeys = {"Log compaction", kCleanerRows};

}  // namespace quokka
