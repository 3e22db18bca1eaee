#!/usr/bin/env bash
# usage: health-check.sh [PID]
#
# The HEALTHCHECK of the image. It fails while the container's broker, or the one with this process
# id, is not ready. A broker without a health port is healthy, and so is a production container that
# runs only tools.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../locate.sh"

pid=${1:-$(processes_matching quokka-broker quokka.health.port= | sed -n 1p)}
if [ -z "$pid" ]; then
  # Testcontainers starts the entry point only after the container has run for a moment.
  [ ! -e "${QUOKKA_CONTAINER_ROOT:-}/etc/quokka-development" ] || fail "no broker runs"
  entry_points='(container-start\.sh|start-kafka\.sh|/docker/(run|launch)|/run\.sh)( |$)'
  [ -z "$(processes_matching bash "$entry_points")" ] || fail "the broker has not started yet"
  exit 0
fi

override() {  # key
  tr '\0' '\n' < "/proc/$pid/cmdline" | sed -nE "s/^(--override=)?$1=//p" | tail -n 1
}
port=$(override quokka.health.port)
host=$(override quokka.health.host)
if [ "$port" = -1 ] || [ "$port" = 0 ]; then exit 0; fi
case $host in
  "" | 0.0.0.0) host=127.0.0.1 ;;
  ::) host=::1 ;;
esac
{ exec 3<> "/dev/tcp/$host/$port"; } 2> /dev/null || fail "port $port is not open yet"
printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3
read -r -t 4 _ status _ <&3 || fail "port $port does not respond"
[ "$status" = 200 ] || fail "/health/ready has status $status"
