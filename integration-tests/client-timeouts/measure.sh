#!/usr/bin/env bash
# usage: measure.sh PROGRAMS|kafka CONFIGS... [OPTION]...
#
# Installs three clients below build/, and measures how long they wait for a frozen broker.
# The figures go to stdout, and the logs of the clients to stderr. --help lists the options.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
build=$(cd "$here/../.." && pwd)/build
clients=$build/transaction-clients
mkdir -p "$clients"

"$here/../mixed/lay-out-kafka.sh" "$build/kafka-tree"
javac -proc:none -cp "$build/kafka-tree/libs/*" -d "$clients" "$here/Application.java"
cp "$here/application.go" "$here/../../config/franz-go.go" "$clients"
go -C "$here/../transactions/go" build -o "$clients/go-application" \
  "$clients/application.go" "$clients/franz-go.go"
[ -x "$clients/venv/bin/pip" ] || python3 -m venv "$clients/venv"
"$clients/venv/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: \
  confluent-kafka==2.16.2

PYTHONPATH=$here/../queues exec "$clients/venv/bin/python" -B "$here/measure.py" "$@"
