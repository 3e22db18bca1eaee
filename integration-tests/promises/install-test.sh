#!/usr/bin/env bash
# usage: install-test.sh
#
# Installs a clone of the last commit, with the programs that are built here, in three ways: `make
# install`, the Debian package and the tar archive. With each installation it takes a new user's
# first steps outside the tree: start ZooKeeper and a broker, create a topic, produce, consume and
# stop. Then it runs the commands from Apache Kafka's documentation and from librdkafka's test
# programs.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
unset QUOKKA_BIN QUOKKA_CLUSTER_DIR LOG_DIR VERSION
installed=$work/opt/quokka
finish() {
  if [ -d "$work/cluster" ]; then
    "$installed/share/quokka/scripts/cluster-stop.sh" --dir "$work/cluster" --kill
  fi
  rm -rf "$work"
}
trap finish EXIT

fail() {
  echo "install-test.sh: $*" >&2
  exit 1
}

git clone -q "file://$PWD" "$work/clone"
ln -s "$PWD/build" "$work/clone/build"
make_in_clone() {
  MAKEFLAGS="" make -s -C "$work/clone" -o all -o build/release/portable/quokka-broker \
    -o build/release/portable/quokka-tools "$@"
}
cd /

# Below the ports that other tests and the kernel choose from.
port=$((12000 + $$ % 6000))
first_use() {  # installation directory, expected partition count of a new topic
  local broker=(--bootstrap-server "127.0.0.1:$port") read_back
  echo "== $1"
  rm -rf "$work/cluster"
  "$1/share/quokka/bin/cluster-start.sh" --dir "$work/cluster" --brokers 1 --zookeepers 1 \
    --broker-port $port --zookeeper-port $((port + 1000))
  [ "$(readlink "/proc/$(cat "$work/cluster/broker-1/pid")/exe")" = "$1/bin/quokka-broker" ] ||
    fail "the running broker is not that of $1"
  "$1/bin/kafka-topics.sh" "${broker[@]}" --create --topic greetings
  [[ $("$1/bin/quokka" kafka-topics "${broker[@]}" --describe) == *"PartitionCount: $2"* ]] ||
    fail "the topic does not have $2 partitions"
  seq 100 | "$1/bin/kafka-console-producer.sh" "${broker[@]}" --topic greetings
  read_back=$("$1/share/quokka/scripts/kafka-console-consumer.sh" "${broker[@]}" \
    --topic greetings --from-beginning --max-messages 100 --timeout-ms 30000 | sort -n)
  [ "$read_back" = "$(seq 100)" ] || fail "wrote the numbers from 1 to 100 and read: $read_back"
  "$1/share/quokka/bin/cluster-stop.sh" --dir "$work/cluster"
}

install_again() { make_in_clone install DESTDIR="$work" PREFIX=/opt/quokka; }
install_again
echo "num.partitions=2" >> "$installed/config/server.properties"
install_again
first_use "$installed" 2
[ -s "$installed/share/man/man1/kafka-topics.1" ] || fail "kafka-topics has no man page"
bash -c '. "$0" && complete -p kafka-topics.sh' \
  "$installed/share/bash-completion/completions/kafka-topics.sh" > /dev/null ||
  fail "bash does not complete kafka-topics.sh"

# Install from a tree with unmodified configs.
make_in_clone install DESTDIR="$work" PREFIX=/opt/kafka
for transcript in documented librdkafka; do
  "$work/clone/integration-tests/promises/documented-commands.py" "$work/opt/kafka" \
    "$work/clone/integration-tests/promises/$transcript-commands.txt"
done

scripts=$installed/share/quokka/scripts
failed_start() {  # a value that is not a number
  echo "num.partitions=$1" >> "$work/cluster/broker-1/server.properties"
  "$scripts/cluster-start.sh" --dir "$work/cluster" --brokers 1 --zookeepers 1 2>&1 || true
}
[[ $(failed_start many) == *"value many "* ]] ||
  fail "a failed start did not say that num.partitions=many is wrong"
later=$(failed_start several)
[[ $later == *"value several "* && $later != *"value many "* ]] ||
  fail "a failed start did not name its own cause alone: $later"
"$scripts/cluster-stop.sh" --dir "$work/cluster"

make_in_clone deb VERSION=0.install-test
dpkg-deb --extract "$work/clone"/build/quokka_0.install-test_*.deb "$work/debian"
rm "$work/clone"/build/quokka_0.install-test_*.deb
first_use "$work/debian/usr" 1
grep -qx "log.dirs=/var/lib/quokka" "$work/debian/etc/quokka/server.properties" ||
  fail "the package's broker has no lasting log directory"
if command -v systemd-analyze > /dev/null; then
  # The root has the package's files only, so everything else is missing there.
  complaints=$(systemd-analyze verify --root="$work/debian" --man=no \
    quokka.service quokka@2.service 2>&1 |
    grep -F quokka | grep -vE 'sysinit\.target not found|/bin/kill is not executable' || true)
  [ -z "$complaints" ] || fail "systemd says of the units: $complaints"
fi

make_in_clone tar VERSION=0.install-test
tar -xzf "$work/clone"/build/quokka-0.install-test-linux-*.tar.gz -C "$work"
rm "$work/clone"/build/quokka-0.install-test-linux-*.tar.gz
unpacked=$work/quokka-0.install-test
of_machine=$(ldd "$unpacked"/bin/quokka-{broker,tools} | sed -nE 's/.* => ([^ ]+).*/\1/p' |
  grep -vF "$unpacked/" | xargs -n 1 basename | sort -u | xargs)
[ "$of_machine" = "libc.so.6 libm.so.6" ] ||
  fail "the archive needs other libraries of this machine than the C library: $of_machine"
first_use "$unpacked" 1

# Run the container's entry point with a stand-in for the broker that prints its arguments.
mkdir "$work/stand-in"
printf '#!/bin/sh\nprintf "%%s " "$@"\n' > "$work/stand-in/quokka-broker"
chmod +x "$work/stand-in/quokka-broker"
arguments=$(env -i PATH="$work/stand-in:$PATH" KAFKA_HEAP_OPTS=-Xmx1G \
  KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_A__B___C="d e" \
  "$work/clone/scripts/package/container-start.sh" --override broker.id=3)
expected="/opt/quokka/config/server.properties --override-from-env a_b-c=KAFKA_A__B___C "
expected+="--override-from-env zookeeper.connect=KAFKA_ZOOKEEPER_CONNECT --override broker.id=3 "
[ "$arguments" = "$expected" ] || fail "the container starts the broker with: $arguments"
