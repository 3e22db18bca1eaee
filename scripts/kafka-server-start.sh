#!/usr/bin/env bash
# USAGE: kafka-server-start.sh [-daemon | --check] server.properties [--override property=value]* [--override-from-env property=VARIABLE]*
#
# Starts a broker. It logs to the console, and also to LOG_DIR/server.log if LOG_DIR is set. SIGTERM
# or Ctrl-C starts a controlled shutdown, and SIGHUP reloads server.properties.
#
#   -daemon              Run in the background and log to LOG_DIR (default: logs/ beside bin/).
#   --check              List all problems of the configs and exit. It changes nothing.
#   --override           Set a config key for this start.
#   --override-from-env  Set a config key from an environment variable, which ps does not show.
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

# A check must print its result and must not create LOG_DIR, also if -daemon is still on the line.
for argument in "$@"; do
  if [ "$argument" = --check ]; then daemon=0; fi
done

broker=$(program quokka-broker)
if [ "$daemon" = 0 ]; then exec "$broker" "$@"; fi

LOG_DIR=${LOG_DIR:-$(realpath -m "$base/logs")}
export LOG_DIR QUOKKA_LOG_CONSOLE=no
start_daemon "$LOG_DIR/kafkaServer.out" "$broker" "$@"
fail_if_ended_at_once "$LOG_DIR"
