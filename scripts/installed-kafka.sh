#!/usr/bin/env bash
# USAGE: installed-kafka.sh SCRIPT [ARGUMENT]...
#
# Runs a script of an installed Apache Kafka. This is for programs that need Kafka's Java code,
# such as connect-standalone.sh; Quokka's scripts with those names are links to this one.
#
# If KAFKA_HOME is set, it must name the installation. Otherwise the script searches PATH, and then
# kafka*/bin in /opt, /usr/local, /usr/share, /usr/lib and the home directory.
set -euo pipefail
# shellcheck source=scripts/locate.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/locate.sh"

if [ "$PROGRAM" = installed-kafka.sh ]; then
  print_help_if_asked "${1:-}"
  if [ $# -lt 1 ]; then
    sed -n '2s/^# //p' "$0" >&2
    exit 1
  fi
  PROGRAM=$1
  shift
fi

# Packages of Kafka omit the .sh suffix. Quokka's own scripts have the same names as Kafka's, and
# are skipped.
run_if_there() {  # directory, argument...
  local candidate directory=$1
  shift
  for candidate in "$directory/${PROGRAM%.sh}"{.sh,}; do
    if [ -x "$candidate" ] &&
      [ ! -e "$(dirname "$(readlink -f "$candidate")")/installed-kafka.sh" ]; then
      exec "$candidate" "$@"
    fi
  done
}

if [ -n "${KAFKA_HOME:-}" ]; then
  run_if_there "$KAFKA_HOME/bin" "$@"
  fail "there is no $PROGRAM of Apache Kafka in KAFKA_HOME, $KAFKA_HOME/bin"
fi
IFS=: read -r -a directories <<< "$PATH"
for directory in "${directories[@]}" /opt/kafka*/bin /usr/local/kafka*/bin /usr/share/kafka*/bin \
  /usr/lib/kafka*/bin "${HOME:-/root}"/kafka*/bin; do
  run_if_there "$directory" "$@"
done
if [[ "$PROGRAM $*" =~ kafka-jmx|JmxTool ]]; then
  echo "$PROGRAM: brokers of Quokka have no JMX;" \
    "curl localhost:9644/metrics tells their metrics" >&2
fi
fail "it needs Apache Kafka's Java code, and no Kafka is installed here." \
  "Unpack a release of Apache Kafka, and set KAFKA_HOME to its directory"
