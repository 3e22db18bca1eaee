// Keys of KRaft clusters. They have no effect here, since Quokka runs with ZooKeeper.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr std::string_view kProcessRoles[] = {"broker", "controller"};

constexpr ConfigKey kKraftRows[] = {
    {"broker.heartbeat.interval.ms", int32, "2000", read_only, any_value, kraft_only,
     "Interval of a broker's heartbeats to the KRaft controller."},
    {"broker.session.timeout.ms", int32, "9000", read_only, any_value, kraft_only,
     "Time without heartbeats after which the KRaft controller fences a broker."},
    {"controller.listener.names", text, nullptr, read_only, any_value,
     refused("controller.listener.names must be empty when not running in KRaft mode"),
     "Listeners of a KRaft controller."},
    {"controller.quorum.append.linger.ms", int32, "25", read_only, any_value, kraft_only,
     "How long the quorum leader batches writes."},
    {"controller.quorum.bootstrap.servers", list, "", read_only, any_value, kraft_only,
     "Bootstrap addresses of the controller quorum."},
    {"controller.quorum.election.backoff.max.ms", int32, "1000", read_only, any_value, kraft_only,
     "Maximum backoff before a new quorum election."},
    {"controller.quorum.election.timeout.ms", int32, "1000", read_only, any_value, kraft_only,
     "Timeout of a quorum election."},
    {"controller.quorum.fetch.timeout.ms", int32, "2000", read_only, any_value, kraft_only,
     "Time without a successful fetch after which a voter starts an election."},
    {"controller.quorum.request.timeout.ms", int32, "2000", read_only, any_value, kraft_only,
     "Timeout of requests within the quorum."},
    {"controller.quorum.retry.backoff.ms", int32, "20", read_only, any_value, kraft_only,
     "Backoff before a failed request within the quorum is retried."},
    {"controller.quorum.voters", list, "", read_only, any_value, kraft_only,
     "Voters of the controller quorum, as id@host:port."},
    {"eligible.leader.replicas.enable", boolean, "false", read_only, any_value, kraft_only,
     "Whether KRaft tracks eligible leader replicas (KIP-966). Quokka always does."},
    {"initial.broker.registration.timeout.ms", int32, "60000", read_only, any_value, kraft_only,
     "Timeout of a broker's registration with the KRaft controller."},
    {"log.dir.failure.timeout.ms", int64, "30000", read_only, at_least(1), kraft_only,
     "Time after which a broker stops if it cannot report a failed log directory."},
    {"metadata.log.dir", text, nullptr, read_only, any_value, kraft_only,
     "Directory of the metadata log."},
    {"metadata.log.max.record.bytes.between.snapshots", int64, "20971520", read_only, at_least(1), kraft_only,
     "Maximum bytes of metadata records between two snapshots."},
    {"metadata.log.max.snapshot.interval.ms", int64, "3600000", read_only, at_least(0), kraft_only,
     "Maximum time between two snapshots."},
    {"metadata.log.segment.bytes", int32, "1073741824", read_only, at_least(12), kraft_only,
     "Segment size of the metadata log."},
    {"metadata.log.segment.min.bytes", int32, "8388608", read_only, at_least(12), kraft_only,
     "Minimum segment size of the metadata log.", "", when_set},
    {"metadata.log.segment.ms", int64, "604800000", read_only, any_value, kraft_only,
     "Age at which the metadata log rolls a new segment."},
    {"metadata.max.idle.interval.ms", int32, "500", read_only, at_least(0), kraft_only,
     "How often an idle controller writes a no-op record."},
    {"metadata.max.retention.bytes", int64, "104857600", read_only, any_value, kraft_only,
     "Retention size of the metadata log."},
    {"metadata.max.retention.ms", int64, "604800000", read_only, any_value, kraft_only,
     "Retention time of the metadata log."},
    {"process.roles", list, "", read_only, one_of(kProcessRoles),
     refused("this broker is coordinated by ZooKeeper, not by KRaft; leave it empty and set zookeeper.connect"),
     "KRaft roles of the process."},
    {"server.max.startup.time.ms", int64, "9223372036854775807", read_only, at_least(0), kraft_only,
     "Startup timeout of a KRaft server.", "", when_set},
    {"unclean.leader.election.interval.ms", int64, "300000", read_only, at_least(1), kraft_only,
     "How often the KRaft controller attempts unclean leader elections.", "", when_set},
    {"unstable.feature.versions.enable", boolean, "false", read_only, any_value, kraft_only,
     "Whether unstable feature versions may be finalized.", "", when_set},
    {"zookeeper.metadata.migration.enable", boolean, "false", read_only, any_value,
     refused("this broker stays with ZooKeeper and takes no part in a migration to KRaft"), "Whether this cluster migrates to KRaft."},
    {"zookeeper.metadata.migration.min.batch.size", int32, "200", read_only, at_least(1), kraft_only,
     "Minimum batch size of a migration to KRaft.", "", when_set},
};

}  // namespace

constinit const KeyTable kKraftKeys = {"KRaft", kKraftRows};

}  // namespace quokka
