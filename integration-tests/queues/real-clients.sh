#!/usr/bin/env bash
# usage: real-clients.sh PROGRAMS [TEST]...
#
# Installs the clients of Kafka 4 below build/queue-clients, and tests them against three brokers.
# PROGRAMS is the directory of quokka-broker. A TEST is a client (java, python, go, tools) or one
# of its tests, such as go.queue. A client that cannot be installed is reported as skipped.
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 PROGRAMS [TEST]..." >&2; exit 2; }
programs=$(cd "$1" && pwd)
shift
here=$(cd "$(dirname "$0")" && pwd)
clients=$(cd "$here/../.." && pwd)/build/queue-clients
mkdir -p "$clients"

install_java() {
  if [ ! -d "$clients/jars" ]; then
    rm -rf "$clients/jars.part"
    mvn -q -B -f "$here/java/pom.xml" dependency:copy-dependencies \
      -DoutputDirectory="$clients/jars.part" || return
    mv "$clients/jars.part" "$clients/jars"
  fi
  command -v javac
}

install_python() {
  "$clients/venv/bin/python" -c 'from confluent_kafka import ShareConsumer' && return
  python3 -m venv "$clients/venv" &&
    "$clients/venv/bin/pip" install --quiet --only-binary :all: confluent-kafka==2.16.2
}

install_go() { go -C "$here/go" mod download; }

# A program that does not compile is a failure, unlike a client that cannot be downloaded.
compile_java() { javac -proc:none -cp "$clients/jars/*" -d "$clients" "$here/java/Client.java"; }
compile_python() { :; }
compile_go() { go -C "$here/go" build -o "$clients/franz-go" .; }

wanted=" ${*:-java python go} "
skipped=()
for client in java python go; do
  [[ ${wanted// tools/ java} == *" $client"* ]] || continue
  log=$clients/install-$client.log
  if "install_$client" > "$log" 2>&1; then
    "compile_$client"
  else
    echo "The client for $client cannot be installed: see $log"
    skipped+=(--skip "$client")
  fi
done
exec python3 -B "$here/real_clients.py" "$programs" "$clients" "$@" "${skipped[@]}"
