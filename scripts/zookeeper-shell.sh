#!/usr/bin/env bash
# USAGE: zookeeper-shell.sh zookeeper_host:port[/path] [-zk-tls-config-file file] [command [args...]]
#
# Runs one command in ZooKeeper's command-line client, or opens a prompt if no command is given.
# Commands include ls, get, set, create, delete, deleteall, stat and getAcl.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

print_help_if_asked "${1:-}"
if [ $# -lt 1 ]; then
  sed -n '2s/^# //p' "$0" >&2
  exit 1
fi
server=$1
shift
tls=()
if [ "${1:-}" = -zk-tls-config-file ]; then
  [ $# -ge 2 ] || fail "-zk-tls-config-file takes a file"
  # ZooKeeper's client reads its TLS settings as system properties of these names.
  [ -r "$2" ] || fail "-zk-tls-config-file: cannot read $2"
  while IFS='=' read -r key value; do
    # Kafka has other names for some of them.
    case $key in
      zookeeper.ssl.client.enable) key=zookeeper.client.secure ;;
      zookeeper.ssl.keystore.* | zookeeper.ssl.truststore.*) key=${key/store/Store} ;;
      zookeeper.ssl.enabled.protocols) key=zookeeper.ssl.enabledProtocols value=${value// /} ;;
      zookeeper.ssl.cipher.suites) key=zookeeper.ssl.ciphersuites value=${value// /} ;;
      zookeeper.ssl.crl.enable | zookeeper.ssl.ocsp.enable) key=${key%.enable} ;;
      zookeeper.ssl.endpoint.identification.algorithm)
        key=zookeeper.ssl.hostnameVerification
        if [ -n "$value" ]; then value=true; else value=false; fi
        ;;
    esac
    # ZooKeeper's default socket would connect without TLS.
    if [ "$key=${value,,}" = zookeeper.client.secure=true ]; then
      tls=(-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty "${tls[@]}")
    fi
    case $key in zookeeper.*) tls+=("-D$key=$value") ;; esac
  done < <(properties_in "$2")
  shift 2
fi
# Older notes say rmr for what is deleteall now.
if [ "${1:-}" = rmr ]; then
  shift
  set -- deleteall "$@"
fi
read -r -a options <<< "${KAFKA_HEAP_OPTS:--Xmx256M} -XX:+UseSerialGC -XX:TieredStopAtLevel=1 ${KAFKA_LOG4J_OPTS:-} ${KAFKA_OPTS:-}"
# The path may have blanks.
if [ -z "${KAFKA_LOG4J_OPTS:-}" ]; then options=("-Dlog4j.configuration=file:$base/config/tools-log4j.properties" "${options[@]}"); fi
options+=("${tls[@]}")
hide_secret_java_options
exec "$(java_program)" "${options[@]}" -cp "$(zookeeper_class_path)" org.apache.zookeeper.ZooKeeperMain -server "$server" "$@"
