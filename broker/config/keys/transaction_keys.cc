// Transactions and idempotent producers.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr ConfigKey kTransactionRows[] = {
    {"producer.id.expiration.check.interval.ms", int32, "600000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, producer_id_expiration_check_interval_ms)),
     "How often expired producer ids are removed.", "", when_set},
    {"producer.id.expiration.ms", int32, "86400000", cluster_wide, at_least(1), at_once(FIELD(LogConfig, producer_id_expiration_ms)),
     "Idle time after which a partition drops the state of an idempotent producer."},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", int32, "10000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, transaction_abort_timed_out_transaction_cleanup_interval_ms)),
     "How often the coordinator looks for timed-out transactions to abort."},
    {"transaction.max.timeout.ms", int32, "900000", read_only, at_least(1), at_start(FIELD(BrokerConfig, transaction_max_timeout_ms)),
     "Maximum transaction.timeout.ms that a producer may request."},
    {"transaction.partition.verification.enable", boolean, "true", cluster_wide, any_value,
     at_once(FIELD(BrokerConfig, transaction_partition_verification_enable)),
     "Whether a leader verifies with the transaction coordinator that a partition belongs to the "
     "transaction before it appends the first batch (KIP-890)."},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", int32, "3600000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, transaction_remove_expired_transaction_cleanup_interval_ms)),
     "How often expired transactional ids are removed."},
    {"transaction.state.log.load.buffer.size", int32, "5242880", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, transaction_state_log_load_buffer_size)),
     "Read size with which a coordinator loads __transaction_state."},
    {"transaction.state.log.min.isr", int32, "2", read_only, at_least(1), at_start(FIELD(BrokerConfig, transaction_state_log_min_isr)),
     "min.insync.replicas of __transaction_state."},
    {"transaction.state.log.num.partitions", int32, "50", read_only, at_least(1), at_start(FIELD(BrokerConfig, transaction_state_log_num_partitions)),
     "Number of partitions with which __transaction_state is created. It cannot be changed "
     "later."},
    {"transaction.state.log.replication.factor", int16, "3", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, transaction_state_log_replication_factor)), "Replication factor of __transaction_state."},
    {"transaction.state.log.segment.bytes", int32, "104857600", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, transaction_state_log_segment_bytes)), "Segment size of __transaction_state."},
    {"transactional.id.expiration.ms", int32, "604800000", read_only, at_least(1), at_start(FIELD(BrokerConfig, transactional_id_expiration_ms)),
     "Idle time after which a transactional id expires."},
};

}  // namespace

constinit const KeyTable kTransactionKeys = {"Transactions", kTransactionRows};

}  // namespace quokka
