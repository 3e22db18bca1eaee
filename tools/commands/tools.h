// The command-line tools of this program. Each takes its arguments without the program's name and returns the exit code: 0 only if
// everything that was asked for was done.
#pragma once

#include <string>
#include <vector>

// One row for each tool: its name on the command line, and its function in a file of this folder.
#define QUOKKA_TOOLS(TOOL)                                                   \
  TOOL("balance", balance)                                                   \
  TOOL("bench", bench)                                                       \
  TOOL("confirm-restore", confirm_restore)                                   \
  TOOL("decommission", decommission)                                         \
  TOOL("doctor", doctor)                                                     \
  TOOL("explain", explain)                                                   \
  TOOL("link", cluster_link)                                                 \
  TOOL("maintenance", maintenance)                                           \
  TOOL("preflight", preflight)                                               \
  TOOL("recover-metadata", recover_metadata)                                 \
  TOOL("remote", remote_storage)                                             \
  TOOL("replication-factor", replication_factor)                             \
  TOOL("stray", stray_records)                                               \
  TOOL("kafka-acls", kafka_acls)                                             \
  TOOL("kafka-configs", kafka_configs)                                       \
  TOOL("kafka-broker-api-versions", kafka_broker_api_versions)               \
  TOOL("kafka-cluster", kafka_cluster)                                       \
  TOOL("kafka-delegation-tokens", kafka_delegation_tokens)                   \
  TOOL("kafka-delete-records", kafka_delete_records)                         \
  TOOL("kafka-features", kafka_features)                                     \
  TOOL("kafka-get-offsets", kafka_get_offsets)                               \
  TOOL("kafka-leader-election", kafka_leader_election)                       \
  TOOL("kafka-log-dirs", kafka_log_dirs)                                     \
  TOOL("kafka-transactions", kafka_transactions)                             \
  TOOL("kafka-reassign-partitions", kafka_reassign_partitions)               \
  TOOL("kafka-dump-log", kafka_dump_log)                                     \
  TOOL("kafka-producer-perf-test", kafka_producer_perf_test)                 \
  TOOL("kafka-consumer-perf-test", kafka_consumer_perf_test)                 \
  TOOL("kafka-e2e-latency", kafka_e2e_latency)                               \
  TOOL("kafka-verifiable-producer", kafka_verifiable_producer)               \
  TOOL("kafka-verifiable-consumer", kafka_verifiable_consumer)               \
  TOOL("kafka-replica-verification", kafka_replica_verification)             \
  TOOL("kafka-preferred-replica-election", kafka_preferred_replica_election) \
  TOOL("kafka-metadata-quorum", kafka_metadata_quorum)                       \
  TOOL("kafka-storage", kafka_storage)                                       \
  TOOL("kafka-topics", kafka_topics)                                         \
  TOOL("kafka-consumer-groups", kafka_consumer_groups)                       \
  TOOL("kafka-groups", kafka_groups)                                         \
  TOOL("kafka-share-groups", kafka_share_groups)                             \
  TOOL("kafka-console-share-consumer", kafka_console_share_consumer)         \
  TOOL("kafka-share-consumer-perf-test", kafka_share_consumer_perf_test)     \
  TOOL("kafka-console-producer", kafka_console_producer)                     \
  TOOL("kafka-console-consumer", kafka_console_consumer)

namespace quokka {

#define QUOKKA_DECLARE_TOOL(name, function) int function(const std::vector<std::string>& arguments);
QUOKKA_TOOLS(QUOKKA_DECLARE_TOOL)
#undef QUOKKA_DECLARE_TOOL

}  // namespace quokka
