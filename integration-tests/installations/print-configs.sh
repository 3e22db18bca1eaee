#!/usr/bin/env bash
# Stands in for quokka-broker behind the container's entry point. It prints its arguments, its Java
# options, and each overridden config as key=value. STAND_IN_STAYS keeps it running.
set -euo pipefail
if [ "$1" = --config-reference ]; then exec "$QUOKKA_BIN/quokka-broker" "$1"; fi
echo "arguments: $*"
echo "options: ${JAVA_TOOL_OPTIONS:-}|${KAFKA_OPTS:-}"
while [ $# -gt 0 ]; do
  case $1 in
    --override) echo "$2" ;;
    --override-from-env) echo "${2%%=*}=$(printenv "${2#*=}")" ;;
  esac
  shift
done
if [ -n "${STAND_IN_STAYS:-}" ]; then exec sleep 600; fi
