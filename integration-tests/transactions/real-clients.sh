#!/usr/bin/env bash
# usage: real-clients.sh PROGRAMS [TEST]...
#
# Installs seven clients below build/, and tests their transactions and retries.
# PROGRAMS is the directory of quokka-broker. A TEST is a part of the names of the tests to run,
# such as java44, late.EndTxn, fencing or failover.
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 PROGRAMS [TEST]..." >&2; exit 2; }
programs=$(cd "$1" && pwd)
shift
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$here/../.." && pwd)/build
clients=$build/transaction-clients
mkdir -p "$clients"

"$here/../mixed/lay-out-kafka.sh" "$build/kafka-tree" 4.4.0
javac -proc:none -cp "$build/kafka-tree/libs/*" -d "$clients" "$here/java/Driver.java"
go -C "$here/go" build -buildvcs=false -o "$clients/go-driver" .
[ -x "$clients/venv/bin/pip" ] || python3 -m venv "$clients/venv"
"$clients/venv/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: \
  confluent-kafka==2.16.2 aiokafka==0.15.0
[ -d "$clients/node_modules/kafkajs" ] || npm install --prefix "$clients" kafkajs@2.2.4

export NODE_PATH=$clients/node_modules PYTHONPATH=$here/../queues
exec "$clients/venv/bin/python" -B "$here/scenarios.py" "$programs" "$clients" "$@"
