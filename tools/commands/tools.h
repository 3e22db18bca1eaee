// The command-line tools of this program. Each takes its arguments without the program's name and returns the exit code: 0 only if
// everything that was asked for was done.
#pragma once

#include <string>
#include <vector>

namespace quokka {

int bench(const std::vector<std::string>& arguments);
int doctor(const std::vector<std::string>& arguments);
int explain(const std::vector<std::string>& arguments);
int kafka_acls(const std::vector<std::string>& arguments);
int kafka_configs(const std::vector<std::string>& arguments);
int kafka_broker_api_versions(const std::vector<std::string>& arguments);
int kafka_cluster(const std::vector<std::string>& arguments);
int kafka_delegation_tokens(const std::vector<std::string>& arguments);
int kafka_delete_records(const std::vector<std::string>& arguments);
int kafka_features(const std::vector<std::string>& arguments);
int kafka_get_offsets(const std::vector<std::string>& arguments);
int kafka_leader_election(const std::vector<std::string>& arguments);
int kafka_log_dirs(const std::vector<std::string>& arguments);
int kafka_transactions(const std::vector<std::string>& arguments);
int kafka_reassign_partitions(const std::vector<std::string>& arguments);
int kafka_dump_log(const std::vector<std::string>& arguments);
int kafka_producer_perf_test(const std::vector<std::string>& arguments);
int kafka_consumer_perf_test(const std::vector<std::string>& arguments);
int kafka_e2e_latency(const std::vector<std::string>& arguments);
int kafka_verifiable_producer(const std::vector<std::string>& arguments);
int kafka_verifiable_consumer(const std::vector<std::string>& arguments);
int kafka_replica_verification(const std::vector<std::string>& arguments);
int kafka_preferred_replica_election(const std::vector<std::string>& arguments);
int kafka_metadata_quorum(const std::vector<std::string>& arguments);
int kafka_storage(const std::vector<std::string>& arguments);
int kafka_topics(const std::vector<std::string>& arguments);
int kafka_consumer_groups(const std::vector<std::string>& arguments);
int kafka_console_producer(const std::vector<std::string>& arguments);
int kafka_console_consumer(const std::vector<std::string>& arguments);

}  // namespace quokka
