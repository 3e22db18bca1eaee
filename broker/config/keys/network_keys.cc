// Listeners, connections and threads.
#include "broker/config/keys/key_tables.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr std::string_view kSecurityProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

constexpr ConfigKey kNetworkRows[] = {
    {"advertised.listeners", text, nullptr, per_broker, any_value, at_once(COMPUTED(BrokerConfig, listeners)),
     "Address of each listener that clients and other brokers should connect to. Defaults to "
     "listeners."},
    {"background.threads", int32, "10", cluster_wide, at_least(1), at_once(FIELD(BrokerConfig, background_threads)),
     "Number of threads for blocking disk I/O, such as fsync and retention. Quokka uses at least "
     "2, and as many again for reads that miss the page cache."},
    {"connections.max.idle.ms", int64, "600000", read_only, any_value, at_start(FIELD(BrokerConfig, connections_max_idle_ms)),
     "Idle time after which a connection is closed. A negative value disables the timeout."},
    {"control.plane.listener.name", text, nullptr, read_only, any_value, at_start(COMPUTED(BrokerConfig, listeners)),
     "Name of the listener for requests between the controller and the brokers, in both directions. "
     "Defaults to the inter-broker listener."},
    {"delete.records.purgatory.purge.interval.requests", int32, "1", read_only, any_value, not_needed,
     "Purge interval of Kafka's DeleteRecords purgatory."},
    {"fetch.max.bytes", int32, "57671680", read_only, at_least(1024), at_start(FIELD(BrokerConfig, fetch_max_bytes)),
     "Maximum size of the records in one fetch response to a consumer. The first batch is "
     "returned even if it is larger."},
    {"fetch.purgatory.purge.interval.requests", int32, "1000", read_only, any_value, not_needed,
     "Purge interval of Kafka's fetch purgatory."},
    {"inter.broker.listener.name", text, nullptr, read_only, any_value, at_start(COMPUTED(BrokerConfig, listeners)),
     "Name of the listener for replication and controller requests. Defaults to the listener "
     "that security.inter.broker.protocol names."},
    {"listener.security.protocol.map", text, "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT", per_broker, any_value,
     at_once(COMPUTED(BrokerConfig, listeners)), "Security protocol of each listener name."},
    {"listeners", text, "PLAINTEXT://:9092", per_broker, any_value, at_once(COMPUTED(BrokerConfig, listeners)),
     "Comma-separated addresses to listen on, as NAME://host:port. An empty host binds all "
     "interfaces."},
    {"max.connection.creation.rate", int32, "2147483647", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, max_connection_creation_rate)),
     "Maximum number of new connections per second. With the prefix listener.name.<listener>. it "
     "limits one listener."},
    {"max.connections", int32, "2147483647", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, max_connections)),
     "Maximum number of open connections. With the prefix listener.name.<listener>. it limits "
     "one listener."},
    {"max.connections.per.ip", int32, "2147483647", cluster_wide, at_least(0), at_once(FIELD(BrokerConfig, max_connections_per_ip)),
     "Maximum number of open connections from one IP address."},
    {"max.connections.per.ip.overrides", text, "", cluster_wide, any_value, at_once(COMPUTED(BrokerConfig, max_connections_per_ip_overrides)),
     "Exceptions to max.connections.per.ip, as comma-separated host:count pairs."},
    {"max.incremental.fetch.session.cache.slots", int32, "1000", read_only, at_least(0),
     at_start(FIELD(BrokerConfig, max_incremental_fetch_session_cache_slots)), "Maximum number of incremental fetch sessions."},
    {"max.request.partition.size.limit", int32, "2000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, max_request_partition_size_limit)),
     "Maximum number of partitions in one DescribeTopicPartitions response."},
    {"num.io.threads", int32, "8", cluster_wide, at_least(1), at_once(FIELD(BrokerConfig, num_io_threads)),
     "Together with num.network.threads, the number of event loops. Quokka runs as many as their "
     "sum, but at most one per CPU. An event loop does both network I/O and request handling."},
    {"num.network.threads", int32, "3", cluster_wide, at_least(1), at_once(FIELD(BrokerConfig, num_network_threads)),
     "Together with num.io.threads, the number of event loops."},
    {"producer.purgatory.purge.interval.requests", int32, "1000", read_only, any_value, not_needed,
     "Purge interval of Kafka's produce purgatory."},
    {"queued.max.request.bytes", int64, "-1", read_only, any_value, at_start(FIELD(BrokerConfig, queued_max_request_bytes)),
     "Maximum memory for the requests of all connections. At the limit, the broker stops reading "
     "requests. -1 means an eighth of the memory available to the process."},
    {"queued.max.requests", int32, "500", read_only, at_least(1), no_effect,
     "Capacity of Kafka's request queue. Quokka has quokka.requests.in.flight.max instead."},
    {"request.timeout.ms", int32, "30000", read_only, any_value, at_start(FIELD(BrokerConfig, request_timeout_ms)),
     "Timeout of this broker's requests to the controller and for transactions. Replica fetches "
     "use replica.socket.timeout.ms."},
    {"security.inter.broker.protocol", text, "PLAINTEXT", read_only, one_of(kSecurityProtocols), at_start(COMPUTED(BrokerConfig, listeners)),
     "Security protocol between brokers. It selects the listener of the same name as the "
     "inter-broker listener."},
    {"socket.connection.setup.timeout.max.ms", int64, "30000", read_only, any_value,
     at_start(FIELD(BrokerConfig, socket_connection_setup_timeout_max_ms)),
     "Maximum timeout of an attempt to connect to another broker."},
    {"socket.connection.setup.timeout.ms", int64, "10000", read_only, any_value, at_start(FIELD(BrokerConfig, socket_connection_setup_timeout_ms)),
     "Timeout of the first attempt to connect to another broker. It doubles with each failed attempt."},
    {"socket.listen.backlog.size", int32, "50", read_only, at_least(1), at_start(FIELD(BrokerConfig, socket_listen_backlog_size)),
     "Maximum number of connections that wait to be accepted on a listening socket."},
    {"socket.receive.buffer.bytes", int32, "102400", read_only, any_value, at_start(FIELD(BrokerConfig, socket_receive_buffer_bytes)),
     "Receive buffer (SO_RCVBUF) of accepted connections. With -1 or 102400, the kernel tunes "
     "the size."},
    {"socket.request.max.bytes", int32, "104857600", read_only, at_least(1), at_start(FIELD(BrokerConfig, socket_request_max_bytes)),
     "Maximum size of a request. A larger request closes its connection."},
    {"socket.send.buffer.bytes", int32, "102400", read_only, any_value, at_start(FIELD(BrokerConfig, socket_send_buffer_bytes)),
     "Send buffer (SO_SNDBUF) of accepted connections. With -1 or 102400, the kernel tunes the "
     "size."},
};

}  // namespace

constinit const KeyTable kNetworkKeys = {"Network", kNetworkRows};

}  // namespace quokka
