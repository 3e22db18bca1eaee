#!/usr/bin/env bash
# USAGE: zookeeper-server-start.sh [-daemon] zookeeper.properties
#
# Starts the ZooKeeper server of ZOOKEEPER_JAR, of the archive, or of Debian's zookeeper package. It
# logs to the console. With -daemon it runs in the background and logs to zookeeper.out in LOG_DIR
# (default: logs/ beside bin/).
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

print_help_if_asked "${1:-}"
daemon=0
if [ "${1:-}" = -daemon ]; then
  daemon=1
  shift
fi
if [ $# -lt 1 ]; then
  sed -n '2s/^# //p' "$0" >&2
  exit 1
fi

need_encoding_of_java "$1"
# Java options are words separated by blanks, as in Kafka's scripts.
read -r -a options <<< "${KAFKA_HEAP_OPTS:--Xmx512M -Xms64M} ${KAFKA_JVM_PERFORMANCE_OPTS:--XX:+UseSerialGC} ${KAFKA_GC_LOG_OPTS:-} ${KAFKA_JMX_OPTS:-} ${KAFKA_LOG4J_OPTS:-} ${KAFKA_OPTS:-}"
# The path may have blanks.
if [ -z "${KAFKA_LOG4J_OPTS:-}" ]; then options=("-Dlog4j.configuration=file:$base/config/log4j.properties" "${options[@]}"); fi
hide_secret_java_options
command=("$(java_program)" "${options[@]}" -Dzookeeper.jmx.log4j.disable=true -cp "$(zookeeper_class_path)"
  org.apache.zookeeper.server.quorum.QuorumPeerMain "$@")
if [ "$daemon" = 0 ]; then exec "${command[@]}"; fi
logs=${LOG_DIR:-$(realpath -m "$base/logs")}
start_daemon "$logs/zookeeper.out" "${command[@]}"
fail_if_ended_at_once "$logs"
