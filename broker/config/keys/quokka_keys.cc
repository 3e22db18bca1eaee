// Quokka's own keys.
#include "broker/config/keys/key_tables.h"
#include "broker/config/record_viewer_config.h"

namespace quokka {
namespace {

using enum ConfigType;
using enum UpdateMode;

constexpr std::string_view kBalanceModes[] = {"manual", "auto"};
constexpr std::string_view kStoreChecksums[] = {"crc32c", "md5"};
constexpr std::string_view kStoreEncryptions[] = {"none", "AES256", "aws:kms", "aws:kms:dsse"};
constexpr std::string_view kStoreCredentials[] = {"default", "container", "instance"};

constexpr ConfigKey kQuokkaRows[] = {
    {"quokka.admin.allowed.hosts", list, "", read_only, any_value, at_start(COMPUTED(BrokerConfig, quokka_admin_allowed_hosts)),
     "Additional host names under which the HTTP port may be reached if it has no password. The "
     "names of this machine and its listeners are always allowed. `*.example.com` allows a "
     "domain, and `*` allows every name."},
    {"quokka.admin.host", text, "127.0.0.1", read_only, not_empty, at_start(FIELD(BrokerConfig, quokka_admin_host)),
     "Bind address of the HTTP port, which serves metrics, health checks and the dashboard."},
    {"quokka.admin.password", password, nullptr, read_only, any_value, at_start(FIELD(BrokerConfig, quokka_admin_password)),
     "Password for basic authentication on the HTTP port. Health checks need none. If the key is "
     "not set, no page needs one."},
    {"quokka.admin.port", int32, "9644", read_only, in_range(-1, 65535), at_start(FIELD(BrokerConfig, quokka_admin_port)),
     "Number of the HTTP port. 0 picks a free port, and -1 disables HTTP. If the key is not set "
     "and 9644 is in use, a free port is picked."},
    {"quokka.admin.records.enable", boolean, "false", read_only, any_value, at_start(COMPUTED(RecordViewerConfig, shows_records)),
     "Whether the dashboard shows the records of topics. A cluster with TLS, SASL or ACLs also "
     "needs quokka.admin.records.password."},
    {"quokka.admin.records.password", password, nullptr, read_only, any_value, at_start(COMPUTED(RecordViewerConfig, records_password)),
     "Password for reading records in the dashboard, in addition to quokka.admin.password, from "
     "which it must differ. It gives access to all topics that the broker may read."},
    {"quokka.admin.tls", boolean, "false", read_only, any_value, at_start(FIELD(BrokerConfig, quokka_admin_tls)),
     "Whether the HTTP port serves HTTPS, with the keystore in ssl.keystore.location."},
    {"quokka.admin.user", text, "admin", read_only, not_empty, at_start(FIELD(BrokerConfig, quokka_admin_user)),
     "User name for basic authentication on the HTTP port."},
    {"quokka.balance.broker.failure.timeout.ms", int64, "1800000", cluster_wide, at_least(1000),
     at_once(FIELD(BrokerConfig, quokka_balance_broker_failure_timeout_ms)),
     "With quokka.balance.mode=auto, how long a broker or log directory may be offline before its "
     "replicas are rebuilt elsewhere."},
    {"quokka.balance.check.interval.ms", int32, "30000", cluster_wide, at_least(100),
     at_once(FIELD(BrokerConfig, quokka_balance_check_interval_ms)),
     "How often the balancer retries blocked moves and, with quokka.balance.mode=auto, checks "
     "disks and racks. A new broker is filled once no broker has joined or left for this time."},
    {"quokka.balance.disk.max.percent", int32, "80", cluster_wide, in_range(1, 100),
     at_once(FIELD(BrokerConfig, quokka_balance_disk_max_percent)),
     "Disk usage above which the balancer moves replicas out of a log directory."},
    {"quokka.balance.exclude.topics", list, "", cluster_wide, any_value,
     at_once(COMPUTED(BrokerConfig, quokka_balance_exclude_topics)),
     "Names or regular expressions of topics that the balancer moves only for a decommission or a "
     "change of their replication factor."},
    {"quokka.balance.mode", text, "manual", cluster_wide, one_of(kBalanceModes),
     at_once(FIELD(BrokerConfig, quokka_balance_mode)),
     "With `manual`, replicas move only on request. With `auto`, the controller also fills new "
     "brokers, rebuilds the replicas of failed brokers, relieves full disks and repairs rack "
     "placement."},
    {"quokka.balance.moves.per.broker", int32, "5", cluster_wide, in_range(1, 1000),
     at_once(FIELD(BrokerConfig, quokka_balance_moves_per_broker)),
     "Maximum number of replicas that the balancer copies to or from one broker at a time."},
    {"quokka.balance.throttle.bytes.per.second", int64, "52428800", cluster_wide, at_least(1024),
     at_once(FIELD(BrokerConfig, quokka_balance_throttle_bytes_per_second)),
     "Rate at which each broker sends, receives, and copies between its log directories for the "
     "balancer's moves."},
    {"quokka.connection.bytes.max", int64, "134217728", read_only, at_least(1048576), at_start(FIELD(BrokerConfig, quokka_connection_bytes_max)),
     "Maximum memory for the requests and responses of one connection. At the limit, the broker "
     "stops reading from that connection."},
    {"quokka.connections.unauthenticated.max", int32, "1000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, quokka_connections_unauthenticated_max)),
     "Maximum number of connections per TLS or SASL listener that have not authenticated yet. At "
     "the limit, a new connection replaces the oldest."},
    {"quokka.failover.silence.ms", int32, nullptr, cluster_wide, at_least(-1),
     at_once(COMPUTED(BrokerConfig, quokka_failover_silence_ms)),
     "How long a broker may fail to respond to its witnesses before its leaderships move. Unless "
     "set, it is a twelfth of zookeeper.session.timeout.ms, and at least 1500. It must be at least "
     "300, or -1, which leaves failover to the ZooKeeper session timeout."},
    {"quokka.health.host", text, "0.0.0.0", read_only, not_empty, at_start(FIELD(BrokerConfig, quokka_health_host)),
     "Bind address of the health port."},
    {"quokka.health.port", int32, "-1", read_only, in_range(-1, 65535), at_start(FIELD(BrokerConfig, quokka_health_port)),
     "Number of a second HTTP port that serves only /health/live, /health/ready and /health/serving, for the probes "
     "of a container platform. -1 disables it."},
    {"quokka.internal.replication.factor.adaptive", boolean, "false", read_only, any_value,
     at_start(FIELD(BrokerConfig, quokka_internal_replication_factor_adaptive)),
     "Whether a cluster of one or two brokers creates an internal topic with one replica per "
     "broker, once no broker has joined for 10 seconds. It changes only the defaults of "
     "offsets.topic.replication.factor, transaction.state.log.replication.factor and "
     "transaction.state.log.min.isr."},
    {"quokka.link.allowed.credentials", list, "", read_only, any_value,
     at_start(COMPUTED(BrokerConfig, quokka_link_allowed_credentials)),
     "The keytabs, ticket caches and OAuth token URLs that a link may use to authenticate to its "
     "source. A link whose config names any other file or URL is rejected."},
    {"quokka.log.dir.reserve.bytes", int64, nullptr, cluster_wide, at_least(0),
     at_once(COMPUTED(BrokerConfig, quokka_log_dir_reserve_bytes)),
     "Free space below which a log directory rejects the records of clients and pauses "
     "replication. Unless set, it is 1 % of the disk, at least 256 MiB and at most 4 GiB, but no "
     "more than an eighth of the disk."},
    {"quokka.log.sync.interval.ms", int32, "1000", read_only, in_range(100, 300000), at_start(FIELD(BrokerConfig, quokka_log_sync_interval_ms)),
     "How often new records are fsynced in the background. A longer interval saves disk "
     "operations, but a power failure loses more records and crash recovery reads more. "
     "flush.messages and flush.ms apply regardless."},
    {"quokka.protocol.version.highest", text, nullptr, read_only, any_value, not_needed,
     "The broker sets this key itself if inter.broker.protocol.version has been lowered. It tells "
     "`quokka preflight` the highest version that the cluster has run with."},
    {"quokka.remote.cache.disk.bytes", int64, "0", read_only, at_least(0),
     at_start(FIELD(BrokerConfig, quokka_remote_cache_disk_bytes)),
     "Size of the disk cache for records from remote storage, in the first log directory. It saves "
     "downloads if consumers read the same old records at different times. 0 disables it."},
    {"quokka.remote.cache.memory.bytes", int64, "268435456", read_only, at_least(33554432),
     at_start(FIELD(BrokerConfig, quokka_remote_cache_memory_bytes)),
     "Memory for records and indexes from remote storage, including read-ahead and downloads in "
     "progress."},
    {"quokka.remote.grace.period.ms", int64, "604800000", read_only, at_least(0),
     at_start(FIELD(BrokerConfig, quokka_remote_grace_period_ms)),
     "How long objects stay in remote storage if they look abandoned or superseded, but nobody has "
     "asked to delete them."},
    {"quokka.remote.leader.wait.ms", int64, "3000", read_only, at_least(0),
     at_start(FIELD(LogConfig, quokka_remote_leader_wait_ms)),
     "How long a new leader of a tiered partition waits to learn whether remote storage has more "
     "records than its log. It waits only after an unclean election, or if it has not caught up "
     "with another leader since its start."},
    {"quokka.remote.segment.ms", int64, "3600000", read_only, at_least(1),
     at_start(FIELD(BrokerConfig, quokka_remote_segment_ms)),
     "How long records of a tiered topic may stay only on local disks. After this time, or after "
     "the topic's segment.ms if that is shorter, the leader rolls and uploads the active segment."},
    {"quokka.remote.storage.access.key.id", password, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Access key id for S3. If it is not set, the credentials come from the AWS variables and "
     "files."},
    {"quokka.remote.storage.ca.location", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "PEM file with the CAs that are trusted for S3 and STS, instead of those of the system."},
    {"quokka.remote.storage.checksum", text, "crc32c", read_only, one_of(kStoreChecksums),
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Preferred checksum of uploads to S3. If the store does not verify it, the broker goes on to "
     "MD5 and then to SHA-256, which cost more CPU."},
    {"quokka.remote.storage.credentials", text, "default", read_only, one_of(kStoreCredentials),
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "With container or instance, the broker uses that IAM role for S3. With default, it never "
     "contacts a metadata service."},
    {"quokka.remote.storage.credentials.endpoint", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "URL of the service that provides the container's or the instance's role."},
    {"quokka.remote.storage.endpoint", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "URL of an S3-compatible store, such as https://host:9000. It is not needed for Amazon S3."},
    {"quokka.remote.storage.path.style", boolean, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Whether the bucket is in the path of requests instead of the host name. If the key is not "
     "set, this applies with an endpoint, or with a dot in the bucket's name."},
    {"quokka.remote.storage.profile", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Profile in the shared AWS files. It takes precedence over credentials in AWS variables."},
    {"quokka.remote.storage.region", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Region of the bucket. If it is not set, it comes from the AWS variables and files, or is "
     "us-east-1."},
    {"quokka.remote.storage.secret.access.key", password, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Secret access key that belongs to quokka.remote.storage.access.key.id."},
    {"quokka.remote.storage.session.token", password, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Session token that belongs to a temporary quokka.remote.storage.access.key.id."},
    {"quokka.remote.storage.sse", text, "none", read_only, one_of(kStoreEncryptions),
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Server-side encryption that uploads to S3 request: AES256 for SSE-S3, or aws:kms for "
     "SSE-KMS. With none, the bucket's default applies."},
    {"quokka.remote.storage.sse.kms.key.id", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "Id, alias or ARN of the key for SSE-KMS. If it is not set, the store chooses the key."},
    {"quokka.remote.storage.sts.endpoint", text, nullptr, read_only, any_value,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "URL of the STS that exchanges a web identity token. It is not needed for Amazon's STS."},
    {"quokka.remote.storage.timeout.ms", int32, "10000", read_only, at_least(1),
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "How long a request to S3 or a call on a shared directory may make no progress. Connecting "
     "may take a third of this time."},
    {"quokka.remote.storage.url", text, nullptr, read_only, not_empty,
     at_start(COMPUTED(BrokerConfig, remote_store)),
     "The object store for tiered storage: s3://bucket/prefix, or file:///directory for a "
     "directory that all brokers share."},
    {"quokka.requests.in.flight.max", int32, "256", read_only, at_least(1), at_start(FIELD(BrokerConfig, quokka_requests_in_flight_max)),
     "Maximum number of in-flight requests per connection. At the limit, the broker stops "
     "reading from that connection."},
    {"quokka.strict.config", boolean, "false", read_only, any_value, on_loading(FIELD(BrokerConfig, quokka_strict_config)),
     "Whether an unknown key in server.properties fails startup. Otherwise it causes a warning."},
};

}  // namespace

constinit const KeyTable kQuokkaKeys = {"Quokka", kQuokkaRows};

}  // namespace quokka
