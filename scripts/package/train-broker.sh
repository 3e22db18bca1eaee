#!/usr/bin/env bash
# usage: train-broker.sh DIRECTORY OBJECT...
#
# Runs typical workloads on three instrumented brokers from DIRECTORY, on loopback only. When they
# stop, they write their counters beside each OBJECT. See profile-guided.mk.
set -euo pipefail
# The builder's own variables, such as Java's options, must not reach the servers.
if [ -z "${QUOKKA_IS_TRAINING:-}" ]; then
  exec env -i QUOKKA_IS_TRAINING=1 PATH="$PATH" ${JAVA_HOME:+"JAVA_HOME=$JAVA_HOME"} \
    ${ZOOKEEPER_JAR:+"ZOOKEEPER_JAR=$ZOOKEEPER_JAR"} \
    ${LD_LIBRARY_PATH:+"LD_LIBRARY_PATH=$LD_LIBRARY_PATH"} "$0" "$@"
fi
QUOKKA_BIN=$(readlink -f "$1")
export QUOKKA_BIN
objects=("${@:2}")
sources=$(dirname "$(readlink -f "$0")")/../..
# ZooKeeper misreads a path that is not ASCII, which that of the sources may be.
tree=$(mktemp -d /var/tmp/quokka-training-XXXXXX)
scripts=$tree/scripts
cluster=$tree/cluster
log=$QUOKKA_BIN/training.log

finish() {
  local status=$?
  if [ -d "$cluster" ]; then "$scripts/cluster-stop.sh" --dir "$cluster" --kill >> "$log" 2>&1; fi
  rm -rf "$tree"
  if ((status > 0 && status < 128)); then
    tail -n 20 "$log" >&2
    echo "The training of the broker has failed, see $log. It needs ZooKeeper" \
      "(apt-get install zookeeper default-jre-headless) and 2 GB in /var/tmp. With PGO=0," \
      "make builds a broker that needs no training and about 15 % more CPU." >&2
  fi
}
trap finish EXIT

# The scripts take their defaults from config/, where a packager may have named real hosts.
copy_scripts() {
  mkdir -p "$scripts" "$tree/config"
  cp "$sources"/scripts/*.sh "$scripts"
  cp "$sources/config/log4j.properties" "$tree/config"
  printf '%s\n' group.initial.rebalance.delay.ms=0 quokka.log.dir.reserve.bytes=0 \
    > "$tree/config/server.properties"
  echo admin.enableServer=false > "$tree/config/zookeeper.properties"
}

# These ports are below those that the kernel chooses from, but another program may have one.
start_cluster() {
  for _ in 1 2 3; do
    port=$((12000 + RANDOM % 6000))
    if [ -d "$cluster" ]; then "$scripts/cluster-stop.sh" --dir "$cluster" --kill; fi
    rm -rf "$cluster"
    "$scripts/cluster-start.sh" --dir "$cluster" --zookeepers 1 --broker-port $port \
      --zookeeper-port $((port + 1000)) && return
  done
  return 1
}

run_tool() { "$QUOKKA_BIN/quokka-tools" "$@" --bootstrap-server "127.0.0.1:$port"; }

train() {
  copy_scripts
  start_cluster
  # These counters are from an earlier training, or from the check of the configs.
  find "$QUOKKA_BIN" -name '*.gcda' -delete
  run_tool bench --seconds 1 --megabytes 64 \
    --workloads produce-100b,produce-1kib,produce-single,produce-replicated,catch-up-1,end-to-end
  run_tool bench --seconds 3 --workloads end-to-end-replicated --rate 3000
  run_tool bench --seconds 2 --workloads keyed-events --partitions 300
  run_tool bench --seconds 3 --workloads keyed-events --partitions 12 --rate 20000 \
    --replication-factor 3
  run_tool kafka-topics --create --topic training --partitions 6 --replication-factor 3 \
    --config flush.messages=1
  for codec in gzip snappy lz4 zstd; do
    run_tool kafka-producer-perf-test --topic training --num-records 20000 --record-size 200 \
      --throughput -1 --command-property compression.type=$codec
  done
  run_tool kafka-consumer-perf-test --topic training --num-records 80000
  "$scripts/cluster-stop.sh" --dir "$cluster"
  ls "${objects[@]/%.o/.gcda}"
}
# In a subshell, the redirection does not hide the messages of finish().
(train) > "$log" 2>&1
