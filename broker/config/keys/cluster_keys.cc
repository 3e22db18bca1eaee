// Identity, ZooKeeper, controller and shutdown.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;
using enum ShownMode;

constexpr ConfigKey kClusterRows[] = {
    {"auto.leader.rebalance.enable", boolean, "true", read_only, any_value, at_start(FIELD(BrokerConfig, auto_leader_rebalance_enable)),
     "Whether the controller periodically moves leadership back to the preferred replicas."},
    {"broker.id", int32, "-1", read_only, any_value, at_start(COMPUTED(BrokerConfig, broker_id)),
     "Id of this broker, unique in the cluster. With -1, the id is read from meta.properties or "
     "generated through ZooKeeper."},
    {"broker.id.generation.enable", boolean, "true", read_only, any_value, on_loading(FIELD(BrokerConfig, broker_id_generation_enable)),
     "Whether an id is generated through ZooKeeper if broker.id is not set."},
    {"broker.rack", text, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, broker_rack)),
     "Rack or availability zone of this broker. The replicas of a partition are spread across "
     "racks."},
    {"controlled.shutdown.enable", boolean, "true", read_only, any_value, at_start(FIELD(BrokerConfig, controlled_shutdown_enable)),
     "Whether a stopping broker first moves its partition leaderships to other brokers "
     "(controlled shutdown)."},
    {"controlled.shutdown.max.retries", int32, "3", read_only, any_value, at_start(FIELD(BrokerConfig, controlled_shutdown_max_retries)),
     "Limits the duration of a controlled shutdown. The broker keeps retrying for (this value - "
     "1) times controlled.shutdown.retry.backoff.ms, and then stops anyway."},
    {"controlled.shutdown.retry.backoff.ms", int64, "5000", read_only, any_value, at_start(FIELD(BrokerConfig, controlled_shutdown_retry_backoff_ms)),
     "Time that each retry adds to a controlled shutdown. See controlled.shutdown.max.retries."},
    {"controller.socket.timeout.ms", int32, "30000", read_only, any_value, at_start(FIELD(BrokerConfig, controller_socket_timeout_ms)),
     "Timeout of the controller's requests to brokers."},
    {"inter.broker.protocol.version", text, "3.9-IV0", read_only, protocol_version, on_loading(COMPUTED(BrokerConfig, inter_broker_protocol_version)),
     "Version of the inter-broker protocol and of stored formats, from 2.1 to 3.9. If the key is "
     "not set, the broker uses the version of the cluster that it takes over. Raising it closes "
     "the way back to older releases of Kafka."},
    {"leader.imbalance.check.interval.seconds", int64, "300", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, leader_imbalance_check_interval_seconds)),
     "How often the controller checks for partitions that are not led by their preferred "
     "replica."},
    {"leader.imbalance.per.broker.percentage", int32, "10", read_only, any_value,
     at_start(FIELD(BrokerConfig, leader_imbalance_per_broker_percentage)),
     "Percentage of a broker's preferred partitions that other brokers may lead before the "
     "controller moves leadership back."},
    {"node.id", int32, "-1", read_only, any_value, at_start(COMPUTED(BrokerConfig, broker_id)),
     "Alias of broker.id. If both are set, they must be equal."},
    {"reserved.broker.max.id", int32, "1000", read_only, at_least(0), at_start(FIELD(BrokerConfig, reserved_broker_max_id)),
     "Maximum value of broker.id. Generated ids start above it."},
    {"unstable.api.versions.enable", boolean, "false", read_only, any_value, no_effect,
     "Whether unstable API versions are offered.", "", when_set},
    {"zookeeper.clientCnxnSocket", text, nullptr, read_only, any_value, not_needed,
     "Socket class of Kafka's ZooKeeper client."},
    {"zookeeper.connect", text, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, zookeeper_connect)),
     "Comma-separated ZooKeeper servers (host:port), optionally followed by a chroot path. "
     "Required."},
    {"zookeeper.connection.timeout.ms", int32, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, zookeeper_connection_timeout_ms)),
     "How long a starting broker waits for ZooKeeper. Defaults to zookeeper.session.timeout.ms."},
    {"zookeeper.max.in.flight.requests", int32, "10", read_only, at_least(1), at_start(COMPUTED(BrokerConfig, zookeeper_max_in_flight_requests)),
     "Maximum number of in-flight requests to ZooKeeper. If the key is not set, Quokka allows "
     "256."},
    {"zookeeper.session.timeout.ms", int32, "18000", read_only, any_value, at_start(FIELD(BrokerConfig, zookeeper_session_timeout_ms)),
     "ZooKeeper session timeout. When a broker's session expires, its partitions fail over to "
     "other brokers."},
};

}  // namespace

constinit const KeyTable kClusterKeys = {"Broker and cluster", kClusterRows};

}  // namespace quokka
