#!/usr/bin/env bash
# usage: follow-tutorial.sh
#
# Follows docs/guides/tutorial.md in a temporary directory. It saves each `cpp` block under the
# name in its first line and runs each `sh` block. A `text` block is the exact standard output of
# the block before it, except for times in milliseconds.
#
# Only the first `sh` block, which installs packages, is replaced: this script starts the cluster
# itself, on free ports, with one ZooKeeper server.
set -euo pipefail
tree=$(realpath "$(dirname "$0")/../..")
work=$(mktemp -d)
export QUOKKA_BIN=${QUOKKA_BIN:-$tree/build/release} QUOKKA_CLUSTER_DIR=$work/cluster
unset LOG_DIR

finish() {
  if [ -d "$work/cluster" ]; then "$tree/scripts/cluster-stop.sh" --kill > /dev/null; fi
  rm -rf "$work"
}
trap finish EXIT

fail() {
  echo "follow-tutorial.sh: $*" >&2
  exit 1
}

# cluster-start.sh derives all ports from two. Other tests use ports from 12000 upward.
ports_are_free() { # first port
  local offset
  for offset in 0 1 2 3 552 553 554; do
    if (: < "/dev/tcp/127.0.0.1/$(($1 + offset))") 2> /dev/null; then return 1; fi
  done
}

start_cluster() {
  local port=$((10000 + $$ % 100 * 4))
  until ports_are_free $port; do port=$((port + 4)); done
  cp -a "$tree/scripts" "$tree/config" .
  scripts/cluster-start.sh --zookeepers 1 --broker-port $port --zookeeper-port $((port + 3))
  mkdir -p build/tutorial
  export BROKERS=127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))
}

without_times() { sed -E 's/[0-9]+ ms/N ms/'; }

compared=0
follow_block() { # language, text
  local name
  case $1 in
    cpp)
      name=${2%%$'\n'*}
      printf '%s' "$2" > "${name#// }"
      ;;
    sh)
      if [ ! -d cluster ]; then
        start_cluster
        return
      fi
      printf '[%d s] %s' $SECONDS "$2"
      # The caller kills this script after 60 s, which would leave the servers running.
      timeout $((SECONDS < 55 ? 55 - SECONDS : 1)) bash -e -o pipefail -c "$2" < /dev/null |
        tee output || fail "the commands failed or timed out"
      ;;
    text)
      printf '%s' "$2" | without_times | diff - <(without_times < output) ||
        fail "the output (>) differs from the page (<)"
      if grep -E '[0-9]{5,} ms after the kill' output; then
        fail "the failover took 10 s or more"
      fi
      compared=$((compared + 1))
      ;;
    *) fail "a block has the unknown language '$1'" ;;
  esac
}

cd "$work"
mapfile -t lines < "$tree/docs/guides/tutorial.md"
language="" block=""
for line in "${lines[@]}"; do
  case $line in
    '```') follow_block "$language" "$block" ;;
    '```'*) language=${line:3} block="" ;;
    *) block+=$line$'\n' ;;
  esac
done
[ $compared -gt 0 ] || fail "the page has no output to compare"
