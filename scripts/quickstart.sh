#!/usr/bin/env bash
# USAGE: quickstart.sh [OPTION VALUE ...]
#
# Takes a machine with GCC 16 to a running cluster. Where there is apt, it installs missing packages
# (as root or with sudo), and elsewhere it names them. It builds Quokka unless it is already built
# or installed, and starts three ZooKeeper servers and three brokers. Then it produces 100 records
# and consumes them. It is safe to run again.
#
# The options are those of cluster-start.sh, such as --broker-port P and --zookeeper-port P.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
cd "$here/.."
PROGRAM=quickstart.sh
# shellcheck source=scripts/packages.sh
. scripts/packages.sh
# shellcheck source=scripts/cluster.sh
base=$PWD
. scripts/cluster.sh

case ${1:-} in
  -h | --help)
    sed -n '2,/^[^#]/s/^# \{0,1\}//p' scripts/quickstart.sh
    echo
    exec scripts/cluster-start.sh --help
    ;;
esac

# True if there are programs of an earlier build and no source has changed since.
is_built() {
  [ -x build/release/quokka-broker ] && [ -x build/release/quokka-tools ] &&
    [ -z "$(find Makefile protocol coord broker tools -newer build/release/quokka-broker -newer build/release/quokka-tools \
      ! -name '*_test.cc' -type f -print -quit)" ]
}

# Shows each step of the build: on one line of a terminal, else on a line each.
build() {
  local steps done=0 line
  steps=$(make -ns all | grep -cE 'echo "(c\+\+|link) ' || true)
  make -s -j"$(build_jobs)" all | while IFS= read -r line; do
    case $line in "c++ "* | "link "*) done=$((done + 1)) ;; esac
    line="[$done/$steps] $line"
    if [ -t 1 ]; then printf '\r\e[K%s' "${line:0:$((${COLUMNS:-80} - 1))}"; else echo "$line"; fi
  done
  if [ -t 1 ]; then printf '\r\e[K'; fi
}

if [ -x "${QUOKKA_BIN:-/nonexistent}/quokka-broker" ]; then
  echo "$PROGRAM: using the programs in $QUOKKA_BIN"
elif is_built; then
  echo "$PROGRAM: using the programs in build/release"
elif [ ! -e build/release/quokka-broker ] && installed=$(command -v quokka-broker); then
  QUOKKA_BIN=$(dirname "$installed")
  export QUOKKA_BIN
  echo "$PROGRAM: using $installed, which is installed; 'make -j2' would build this tree"
else
  provide compiler_needs quick_compiler_needs
  provide library_needs run_needs
  echo "$PROGRAM: building Quokka, which takes 4 to 8 minutes on two cores the first time"
  build
fi
provide run_needs

started=$(scripts/cluster-start.sh "$@")
bootstrap=$(sed -n 's/^Bootstrap servers: *//p' <<< "$started")
topic=quickstart

scripts/kafka-topics.sh --bootstrap-server "$bootstrap" --create --if-not-exists --topic "$topic" --partitions 3
# The lines of this run can be told from those of earlier ones.
run="$(date +%s)-$$"
lines=$(printf 'line %d of run '"$run"'\n' {1..100})
kcat -b "$bootstrap" -t "$topic" -P -X acks=all <<< "$lines" || fail "writing to the topic $topic failed"
read_back=$(kcat -b "$bootstrap" -t "$topic" -C -o beginning -e -q | grep -F "of run $run" || true)
if [ "$(sort <<< "$lines")" != "$(sort <<< "$read_back")" ]; then
  fail "wrote 100 lines to the topic $topic and read $(grep -c . <<< "$read_back") back"
fi

echo
echo "The cluster runs. 100 lines were written to the topic $topic and read back."
echo "$started"
echo
echo "Try:  kcat -b ${bootstrap%%,*} -L                     the brokers and topics"
echo "      kcat -b ${bootstrap%%,*} -t $topic -C -e       the lines"
