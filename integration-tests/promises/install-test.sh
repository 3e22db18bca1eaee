#!/usr/bin/env bash
# usage: install-test.sh [VARIANT]
#
# Installs a clone of the last commit, with the programs that are built here, in three ways: `make
# install`, the Debian package and the tar archive. With each installation it takes a new user's
# first steps outside the tree: start ZooKeeper and a broker, create a topic, produce, consume and
# stop. Then it runs the commands from Apache Kafka's documentation and from librdkafka's test
# programs. The programs of both packages must be hardened, and the crash of their broker must
# resolve to a source line with the separate symbols.
#
# With VARIANT, it tests only `make install`, with that build instead of the shipped one.
set -euo pipefail
cd "$(dirname "$0")/../.."
variant=${1:-shipped}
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
ulimit -c 0

fail() {
  echo "install-test.sh: $*" >&2
  exit 1
}

git clone -q "file://$PWD" "$work/clone"
ln -s "$PWD/build" "$work/clone/build"
make_in_clone() {
  local portable=build/shipped/portable
  MAKEFLAGS="" make -s -C "$work/clone" VARIANT="$variant" -o all -o "$portable/quokka-broker" \
    -o "$portable/quokka-tools" "$@"
}
cd /

# Below the ports that other tests and the kernel choose from.
port=$((12000 + $$ % 6000))
start_cluster() {  # installation directory
  rm -rf "$work/cluster"
  "$1/share/quokka/bin/cluster-start.sh" --dir "$work/cluster" --brokers 1 --zookeepers 1 \
    --broker-port $port --zookeeper-port $((port + 1000))
  [ "$(readlink "/proc/$(cat "$work/cluster/broker-1/pid")/exe")" = "$1/bin/quokka-broker" ] ||
    fail "the running broker is not that of $1"
}

first_use() {  # installation directory, expected partition count of a new topic
  local broker=(--bootstrap-server "127.0.0.1:$port") read_back
  echo "== $1"
  [[ -s $1/share/doc/quokka/README.md && -d $1/share/doc/quokka/docs/guides ]] ||
    fail "$1 does not have the manual"
  start_cluster "$1"
  "$1/bin/kafka-topics.sh" "${broker[@]}" --create --topic greetings
  [[ $("$1/bin/quokka" kafka-topics "${broker[@]}" --describe) == *"PartitionCount: $2"* ]] ||
    fail "the topic does not have $2 partitions"
  seq 100 | "$1/bin/kafka-console-producer.sh" "${broker[@]}" --topic greetings
  read_back=$("$1/share/quokka/scripts/kafka-console-consumer.sh" "${broker[@]}" \
    --topic greetings --from-beginning --max-messages 100 --timeout-ms 30000 | sort -n)
  [ "$read_back" = "$(seq 100)" ] || fail "wrote the numbers from 1 to 100 and read: $read_back"
  check_warning "$1/bin/quokka" doctor "${broker[@]}"
  "$1/share/quokka/bin/cluster-stop.sh" --dir "$work/cluster"
}

check_hardening() {  # installation directory
  local program elf sign
  for program in "$1"/bin/quokka-{broker,tools}; do
    elf=$(LC_ALL=C readelf --wide --segments --sections --dynamic --dyn-syms --notes "$program")
    for sign in 'FLAGS_1.* PIE' GNU_RELRO BIND_NOW 'GNU_STACK.* RW ' __stack_chk_fail \
      ' __[a-z]+_chk@' 'Build ID'; do
      grep -qE "$sign" <<< "$elf" || fail "$program is not hardened: readelf shows no '$sign'"
    done
    if grep -qE '\.(symtab|debug_line)' <<< "$elf"; then fail "$program is not stripped"; fi
  done
}

# Kills a broker with SIGSEGV. The signal goes to the main thread, which waits in broker/main.cc.
check_crash() {  # installation directory, command that installs the symbols...
  local logs=$work/cluster/logs/broker-1 resolve=$1/share/quokka/bin/resolve-crash.sh log trace
  local deadline=$((SECONDS + 60))
  start_cluster "$1"
  kill -SEGV "$(cat "$work/cluster/broker-1/pid")"
  until grep -q resolve-crash.sh "$logs/kafkaServer.out"; do
    [ $SECONDS -lt $deadline ] || fail "the broker of $1 did not report its crash"
    sleep 0.1
  done
  "$1/share/quokka/bin/cluster-stop.sh" --dir "$work/cluster" --kill
  trace=$("$resolve" "$logs/server.log" 2>&1 || true)
  [[ $trace == *"there are no symbols for build id"* ]] ||
    fail "resolve-crash.sh did not report that the symbols are missing: $trace"
  "${@:2}"
  for log in server.log kafkaServer.out; do
    trace=$("$resolve" "$logs/$log")
    [[ $trace =~ SIGSEGV.*Quokka\ [0-9].*broker/main\.cc:[1-9] ]] ||
      fail "the crash in $log does not resolve to a line of broker/main.cc: $trace"
  done
}

check_layout() {  # installation directory
  "$1/bin/kafka-topics" --version > /dev/null 2>&1 || fail "$1 has no kafka-topics without .sh"
  # The broker ends at once, but not before its output has a file.
  "$1/bin/kafka-server-start" -daemon "$work/missing.properties" 2> /dev/null || true
  [ -e "$1/logs/kafkaServer.out" ] || fail "-daemon does not log to $1/logs"
}

install_again() { make_in_clone install DESTDIR="$work" PREFIX=/opt/quokka; }
check_warning() {  # command...
  local output expected=1
  if [ "$variant" = shipped ]; then expected=0; fi
  output=$("$@" 2>&1) || fail "$* has failed: $output"
  [ "$(grep -c "not for production" <<< "$output")" = $expected ] ||
    fail "$* does not say rightly whether the $variant build is for production: $output"
}
check_warning install_again
check_warning "$installed/bin/quokka-broker" --version
check_warning "$installed/bin/quokka" --version
echo "num.partitions=2" >> "$installed/config/server.properties"
install_again
first_use "$installed" 2
check_layout "$installed"
# An earlier release logged to share/quokka/logs, which may belong to the broker's user.
rm "$installed/share/quokka/logs"
mv "$installed/logs" "$installed/share/quokka/logs"
install_again
check_layout "$installed"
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

if [ $# -gt 0 ]; then exit 0; fi

make_in_clone deb VERSION=0.install-test
dpkg-deb --extract "$work/clone"/build/quokka_0.install-test_*.deb "$work/debian"
rm "$work/clone"/build/quokka_0.install-test_*.deb
mv "$work/clone"/build/quokka-dbgsym_0.install-test_*.deb "$work/symbols.deb"
first_use "$work/debian/usr" 1
check_hardening "$work/debian/usr"
ldd "$work/debian/usr/bin/quokka-broker" | grep -F "libstdc++.so.6 => $work/debian/" > /dev/null ||
  fail "the package's broker does not load the package's libstdc++"
check_crash "$work/debian/usr" dpkg-deb --extract "$work/symbols.deb" "$work/debian"
grep -qx "log.dirs=/var/lib/quokka" "$work/debian/etc/quokka/server.properties" ||
  fail "the package's broker has no lasting log directory"
# The command of the units exits with the status at which systemd gives up.
for unit in "$work"/debian/usr/lib/systemd/system/quokka{,@}.service; do
  read -r program _ options <<< "$(sed -n 's/^ExecStart=//p' "$unit")"
  status=0
  # shellcheck disable=SC2086
  "$work/debian$program" "$work/debian/etc/quokka/server.properties" $options \
    --override num.partitions=many 2> /dev/null || status=$?
  grep -qx "RestartPreventExitStatus=$status" "$unit" ||
    fail "systemd would restart a broker that a wrong setting ends with status $status"
done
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
mv "$work/clone"/build/quokka-0.install-test-linux-*.symbols.tgz "$work/symbols.tgz"
unpacked=$work/quokka-0.install-test
of_machine=$(ldd "$unpacked"/bin/quokka-{broker,tools} | sed -nE 's/.* => ([^ ]+).*/\1/p' |
  grep -vF -e "$unpacked/" -e /libdl.so.2 | xargs -n 1 basename | sort -u | xargs)
[ "$of_machine" = "libc.so.6 libgcc_s.so.1 libm.so.6" ] ||
  fail "the archive needs other libraries of this machine than glibc and libgcc_s: $of_machine"
first_use "$unpacked" 1
check_hardening "$unpacked"
dynamic_sections=$(readelf --dynamic "$unpacked"/libs/*)
if grep -E 'R(UN)?PATH' <<< "$dynamic_sections"; then
  fail "a library of the archive has a search path of its own"
fi
check_crash "$unpacked" tar -xzf "$work/symbols.tgz" -C "$work"
check_layout "$unpacked"

# Lay the archive out as the Dockerfile does, and try the paths of the other images.
image=$work/image
mkdir -p "$image/opt"
mv "$unpacked" "$image/opt/quokka"
package=$image/opt/quokka/share/quokka/scripts/package
mkdir "$package"
cp -r "$work/clone"/scripts/package/{container,container-start.sh} "$package"
"$package/container/lay-out-image.sh" "$image"
for tool in usr/bin/kafka-topics opt/kafka/bin/kafka-topics.sh opt/bitnami/kafka/bin/kafka-topics.sh
do
  "$image/$tool" --version > /dev/null 2>&1 || fail "/$tool does not work in the image"
done
refusal=$(env -i PATH="$image/opt/quokka/bin:$PATH" QUOKKA_CONTAINER_ROOT="$image" \
  KAFKA_QUOKKA_HEALTH_PORT=-1 KAFKA_ZOOKEEPER_CONNECT=127.0.0.1:$((port + 1000)) \
  KAFKA_NUM_PARTITIONS=many "$image/etc/confluent/docker/run" 2>&1 || true)
[[ $refusal == *"value many "* ]] || fail "the image's broker did not get its variables: $refusal"
