#!/usr/bin/env bash
# usage: cub kafka-ready -b SERVERS [-c FILE] BROKERS SECONDS
#        cub zk-ready SERVERS SECONDS
#
# Waits for so many brokers, or for a ZooKeeper server that accepts connections. Compose files for
# Confluent's image use these two commands of its tool `cub` in health checks and setup jobs.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../locate.sh"

usage() {
  sed -n '2,3s/^# //p' "$0" >&2
  exit 1
}

command=${1:-} options=() words=()
shift || usage
while [ $# -gt 0 ]; do
  case $1 in
    -b | --bootstrap_broker_list) options+=(--bootstrap-server "${2:-}") && shift ;;
    -c | --config) options+=(--command-config "${2:-}") && shift ;;
    -*) usage ;;
    *) words+=("$1") ;;
  esac
  shift || usage
done
[[ ${#words[@]} -eq 2 && ${words[1]} =~ ^[1-9][0-9]{0,5}$ ]] || usage
[[ $command = zk-ready || ($command = kafka-ready && ${words[0]} =~ ^[0-9]{1,4}$) ]] || usage

is_ready() {
  local server servers=${words[0]%%/*}
  if [ "$command" = kafka-ready ]; then
    [ "$(timeout "${words[1]}" quokka-tools kafka-broker-api-versions "${options[@]}" |
      grep -c '(id: ')" -ge "${words[0]}" ]
    return
  fi
  for server in ${servers//,/ }; do
    # shellcheck disable=SC2016
    timeout 5 bash -c ': <> "/dev/tcp/${0%:*}/${0##*:}"' "$server" 2> /dev/null && return 0
  done
  return 1
}

until is_ready; do
  [ "$SECONDS" -lt "${words[1]}" ] || fail "$command: not ready after ${words[1]} seconds"
  sleep 1
done
