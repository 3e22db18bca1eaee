#include "broker/metrics/family_help.h"

#include <algorithm>
#include <iterator>

namespace quokka {
namespace {

struct FamilyHelp {
  std::string_view family;
  std::string_view help;
};

constexpr FamilyHelp kHelp[] = {
    {"kafka_cluster_Partition",
     "The replicas and the ISR of each partition, which are 0 on all brokers but the leader, and the records in its open transactions"},
    {"kafka_consumergroup", "Members of a group that this broker coordinates, and how far it is behind: in records, and in seconds"},
    {"kafka_controller_ControllerEventManager", "Events that wait for the controller"},
    {"kafka_controller_ControllerStats",
     "What this broker did as the controller: changes of the set of live brokers in ms, unclean leader elections"},
    {"kafka_controller_KafkaController",
     "The cluster as its controller knows it; 0 on other brokers. FencedBrokerCount is always 0, because ZooKeeper mode fences no broker"},
    {"kafka_coordinator_group_Group", "One consumer group that this broker coordinates"},
    {"kafka_coordinator_group_GroupMetadataManager", "The consumer groups that this broker coordinates"},
    {"kafka_coordinator_transaction_TransactionMarkerChannelManager", "Transaction markers that wait for a leader or a retry"},
    {"kafka_log_Log", "The log of each partition on this broker: its size in bytes, its first offset and the next one"},
    {"kafka_log_LogCleaner", "The last cleaning of compacted logs. DeadThreadCount is always 0, because an error ends no thread"},
    {"kafka_log_LogCleanerManager", "Logs that wait for compaction, and those that cannot be compacted"},
    {"kafka_log_LogFlushStats", "Flushes of logs to disk, and their times in ms"},
    {"kafka_log_LogManager", "Log directories that failed or are full, their free space in bytes, and their growth in bytes a second"},
    {"kafka_network_Acceptor", "Nanoseconds for which a listener has paused because of a connection limit"},
    {"kafka_network_RequestChannel", "Requests and responses under way"},
    {"kafka_network_RequestMetrics", "Requests by API, their times in ms, their sizes in bytes and the error codes in their responses"},
    {"kafka_network_SocketServer", "Memory held by requests in bytes, and the idle share of the network threads"},
    {"kafka_server_BrokerTopicMetrics",
     "Records, bytes and requests, of all topics and by topic. Names that begin with Remote cover "
     "the uploads, downloads, deletions, size and upload lag of tiered storage"},
    {"kafka_server_ColdReadPool", "Reads that miss the page cache and run on threads of their own"},
    {"kafka_server_ControllerMutation",
     "Partitions that a client with a quota may yet create or delete at once, and for how long it is throttled yet, in ms"},
    {"kafka_server_DelayedOperationPurgatory", "Requests that wait at a partition, once for each partition"},
    {"kafka_server_Fetch", "Bytes a second that a client with a quota fetches, and for how long it is throttled yet, in ms"},
    {"kafka_server_FetchSessionCache", "Incremental fetch sessions, their partitions and their evictions"},
    {"kafka_server_FollowerReplication", "Throttled bytes a second that this broker copies from leaders"},
    {"kafka_server_KafkaRequestHandlerPool", "Share of the time, 0 to 1, that the event loops are idle"},
    {"kafka_server_KafkaServer", "The state of this broker, which is 3 while it runs, and the bytes that it has read from and written to disks"},
    {"kafka_server_LeaderReplication", "Throttled bytes a second that this broker sends to followers"},
    {"kafka_server_Produce", "Bytes a second that a client with a quota produces, and for how long it is throttled yet, in ms"},
    {"kafka_server_ReplicaAlterLogDirsManager", "Records by which copies in other log directories are behind the replicas that move there"},
    {"kafka_server_ReplicaFetcherManager",
     "Records by which this broker's followers are behind their leaders, and fetches a second of the slowest fetcher"},
    {"kafka_server_ReplicaManager", "Replicas on this broker, and changes of the in-sync sets that it leads"},
    {"kafka_server_Request", "Percent of an event loop that a client with a quota takes, and for how long it is throttled yet, in ms"},
    {"kafka_server_SessionExpireListener", "The state and the events of the ZooKeeper session"},
    {"kafka_server_ZooKeeperClientMetrics", "Requests to ZooKeeper, and their times in ms"},
    {"kafka_server_group_coordinator_metrics",
     "Partitions of __consumer_offsets that this broker coordinates, and their load times in ms in the last minute"},
    {"kafka_server_socket_server_metrics", "Connections of clients and brokers"},
    {"kafka_server_transaction_coordinator_metrics",
     "Partitions of __transaction_state that this broker coordinates, and their load times in ms in the last minute"},
    {"kafka_sharegroup", "Members of a share group that this broker coordinates, and its unfinished records: their number, and their age in seconds"},
};
static_assert(std::ranges::is_sorted(kHelp, {}, &FamilyHelp::family));

}  // namespace

std::string_view help_of_family(std::string_view family) {
  const auto* found = std::ranges::lower_bound(kHelp, family, {}, &FamilyHelp::family);
  return found != std::end(kHelp) && found->family == family ? found->help : std::string_view();
}

}  // namespace quokka
