#!/usr/bin/env bash
# USAGE: kafka-run-class.sh CLASS [OPTION]...
#
# Runs a tool by its Kafka class name, such as org.apache.kafka.tools.TopicCommand. A class that
# Quokka does not implement is passed on to an installed Apache Kafka (see installed-kafka.sh).
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

print_help_if_asked "${1:-}"
# Skip the options that Kafka's script accepts before the class name.
while [[ ${1:-} == -* ]]; do
  case $1 in
    -name) shift 2 ;;
    *) shift ;;
  esac
done
if [ $# -lt 1 ]; then
  sed -n '2s/^# //p' "$0" >&2
  exit 1
fi
class=$1
shift
case ${class##*.} in
  AclCommand) tool=kafka-acls ;;
  BrokerApiVersionsCommand) tool=kafka-broker-api-versions ;;
  ClusterTool) tool=kafka-cluster ;;
  ConfigCommand) tool=kafka-configs ;;
  ConsoleConsumer) tool=kafka-console-consumer ;;
  ConsoleProducer) tool=kafka-console-producer ;;
  ConsoleShareConsumer) tool=kafka-console-share-consumer ;;
  ConsumerPerformance) tool=kafka-consumer-perf-test ;;
  ConsumerGroupCommand) tool=kafka-consumer-groups ;;
  DelegationTokenCommand) tool=kafka-delegation-tokens ;;
  DeleteRecordsCommand) tool=kafka-delete-records ;;
  DumpLogSegments) tool=kafka-dump-log ;;
  EndToEndLatency) tool=kafka-e2e-latency ;;
  FeatureCommand) tool=kafka-features ;;
  GetOffsetShell) tool=kafka-get-offsets ;;
  GroupsCommand) tool=kafka-groups ;;
  LeaderElectionCommand) tool=kafka-leader-election ;;
  LogDirsCommand) tool=kafka-log-dirs ;;
  MetadataQuorumCommand) tool=kafka-metadata-quorum ;;
  PreferredReplicaLeaderElectionCommand) tool=kafka-preferred-replica-election ;;
  ProducerPerformance) tool=kafka-producer-perf-test ;;
  ReassignPartitionsCommand) tool=kafka-reassign-partitions ;;
  ReplicaVerificationTool) tool=kafka-replica-verification ;;
  ShareConsumerPerformance) tool=kafka-share-consumer-perf-test ;;
  ShareGroupCommand) tool=kafka-share-groups ;;
  StorageTool) tool=kafka-storage ;;
  TopicCommand) tool=kafka-topics ;;
  TransactionsCommand) tool=kafka-transactions ;;
  VerifiableConsumer) tool=kafka-verifiable-consumer ;;
  VerifiableProducer) tool=kafka-verifiable-producer ;;
  Kafka) exec "$base/scripts/kafka-server-start.sh" "$@" ;;
  QuorumPeerMain) exec "$base/scripts/zookeeper-server-start.sh" "$@" ;;
  *) exec "$base/scripts/installed-kafka.sh" kafka-run-class.sh "$class" "$@" ;;
esac
tools=$(program quokka-tools)
exec "$tools" "$tool" "$@"
