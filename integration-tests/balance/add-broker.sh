#!/usr/bin/env bash
# usage: add-broker.sh
#
# Tests `cluster-start.sh --add-broker` with a cluster in a temporary directory.
set -euo pipefail
scripts=$(realpath "$(dirname "$0")/../../scripts")
work=$(mktemp -d)
export QUOKKA_CLUSTER_DIR=$work
unset LOG_DIR
trap '"$scripts/cluster-stop.sh" --kill; rm -rf "$work"' EXIT

fail() {
  echo "add-broker.sh: $*" >&2
  exit 1
}

ports_are_free() { # first port
  local offset
  for offset in 0 1 2 3 552 553 554; do
    if (: < "/dev/tcp/127.0.0.1/$(($1 + offset))") 2> /dev/null; then return 1; fi
  done
}

# The tutorial's test uses ports below 11000, and other tests use ports from 12000 upward.
port=$((11000 + $$ % 100 * 4))
until ports_are_free $port; do port=$((port + 4)); done

[[ $("$scripts/cluster-start.sh" --add-broker 2>&1) == *"Start the cluster first"* ]] ||
  fail "--add-broker was not rejected without a cluster"
"$scripts/cluster-start.sh" --brokers 1 --zookeepers 1 --broker-port $port \
  --zookeeper-port $((port + 3))
"$scripts/cluster-start.sh" --add-broker
"$scripts/kafka-topics.sh" --bootstrap-server 127.0.0.1:$port --create --topic on-both \
  --replication-factor 2

stopped=$(cat "$work/broker-2/pid")
kill "$stopped"
timeout 60 bash -c "while grep -q . /proc/$stopped/cmdline 2> /dev/null; do sleep 0.1; done"
secret='password.encoder.secret=a b\\c=d'
echo "$secret" >> "$work/broker-1/server.properties"
output=$("$scripts/cluster-start.sh" --add-broker)
[[ $output == "Bootstrap servers: 127.0.0.1:$port,127.0.0.1:$((port + 2))"$'\n'* ]] ||
  fail "expected only brokers 1 and 3 to run: $output"
grep -qxF "$secret" "$work/broker-3/server.properties" ||
  fail "broker 3 does not have the password.encoder.secret of broker 1"
grep -qx min.insync.replicas=1 "$work/broker-3/server.properties" ||
  fail "broker 3 does not have the min.insync.replicas of broker 1"
