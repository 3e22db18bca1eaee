// The configs of single groups, as in Kafka 4.4.
#include "broker/config/group_config.h"
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr std::string_view kIsolationLevels[] = {"read_committed", "read_uncommitted"};
constexpr const char* kAssignsImmediately = "Quokka computes a new assignment immediately";
constexpr const char* kAssignsInline = "Quokka computes assignments on the coordinator's thread";

constexpr ConfigKey kGroupConfigRows[] = {
    {"consumer.assignment.interval.ms", int32, "0", cluster_wide, at_least(0),
     refused(kAssignsImmediately), "Minimum time between two assignments of a consumer group."},
    {"consumer.assignor.offload.enable", boolean, "false", cluster_wide, any_value,
     refused(kAssignsInline), "Whether background threads compute a consumer group's assignment.",
     "", ShownMode::when_set},
    {"consumer.heartbeat.interval.ms", int32, "5000", cluster_wide, at_least(1),
     at_once(COMPUTED(GroupConfig, consumer_heartbeat_interval_ms)),
     "Heartbeat interval of members that use the consumer protocol.",
     "group.consumer.heartbeat.interval.ms"},
    {"consumer.session.timeout.ms", int32, "45000", cluster_wide, at_least(1),
     at_once(COMPUTED(GroupConfig, consumer_session_timeout_ms)),
     "Session timeout of members that use the consumer protocol.",
     "group.consumer.session.timeout.ms"},
    {"errors.deadletterqueue.copy.record.enable", boolean, "false", cluster_wide, any_value,
     at_once(COMPUTED(GroupConfig, errors_deadletterqueue_copy_record_enable)),
     "Whether a dead letter has the key and the value of the original record."},
    {"errors.deadletterqueue.topic.name", text, "", cluster_wide, any_value,
     at_once(COMPUTED(GroupConfig, errors_deadletterqueue_topic_name)),
     "Topic for the records that a share group rejects or gives up. If empty, there is none."},
    {"share.assignment.interval.ms", int32, "0", cluster_wide, at_least(0),
     refused(kAssignsImmediately), "Minimum time between two assignments of a share group."},
    {"share.assignor.offload.enable", boolean, "false", cluster_wide, any_value,
     refused(kAssignsInline), "Whether background threads compute a share group's assignment.", "",
     ShownMode::when_set},
    {"share.auto.offset.reset", text, "latest", cluster_wide, any_value,
     at_once(COMPUTED(GroupConfig, share_auto_offset_reset)),
     "Where a share group begins to read a topic: latest, earliest, or by_duration: followed by "
     "an ISO 8601 duration, as in by_duration:PT1H."},
    {"share.delivery.count.limit", int32, "5", cluster_wide, at_least(2),
     at_once(COMPUTED(GroupConfig, share_delivery_count_limit)),
     "Maximum number of deliveries of a record.", "group.share.delivery.count.limit"},
    {"share.heartbeat.interval.ms", int32, "5000", cluster_wide, at_least(1),
     at_once(COMPUTED(GroupConfig, share_heartbeat_interval_ms)),
     "Heartbeat interval of the members of a share group.", "group.share.heartbeat.interval.ms"},
    {"share.isolation.level", text, "read_uncommitted", cluster_wide, one_of(kIsolationLevels),
     at_once(COMPUTED(GroupConfig, share_reads_committed)),
     "With read_committed, a share group gets no records of open or aborted transactions."},
    {"share.partition.max.record.locks", int32, "2000", cluster_wide, at_least(100),
     at_once(COMPUTED(GroupConfig, share_partition_max_record_locks)),
     "Maximum number of records in flight for each partition.",
     "group.share.partition.max.record.locks"},
    {"share.record.lock.duration.ms", int32, "30000", cluster_wide, at_least(1000),
     at_once(COMPUTED(GroupConfig, share_record_lock_duration_ms)),
     "How long a delivered record stays locked.", "group.share.record.lock.duration.ms"},
    {"share.renew.acknowledge.enable", boolean, "true", cluster_wide, any_value,
     at_once(COMPUTED(GroupConfig, share_renew_acknowledge_enable)),
     "Whether members may renew the locks of their records."},
    {"share.session.timeout.ms", int32, "45000", cluster_wide, at_least(1),
     at_once(COMPUTED(GroupConfig, share_session_timeout_ms)),
     "Session timeout of the members of a share group.", "group.share.session.timeout.ms"},
};

}  // namespace

constinit const KeyTable kGroupConfigKeys = {"Group configs", kGroupConfigRows};

}  // namespace quokka
