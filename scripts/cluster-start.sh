#!/usr/bin/env bash
# USAGE: cluster-start.sh [--dir DIR] [--brokers N | --add-broker] [--zookeepers N] [--broker-port P] [--zookeeper-port P] [--tiered]
#
# Starts a local cluster in the background, on loopback only, and waits until it is ready. For an
# existing cluster, it starts the servers that are not running. cluster-stop.sh stops the cluster.
#
#   --dir DIR           Directory for data, configs and process ids (default: QUOKKA_CLUSTER_DIR,
#                       or cluster/ in the source tree, or ~/quokka-cluster).
#   --brokers N         Number of brokers (default: 3). A larger number adds brokers to a cluster.
#   --add-broker        Start one more broker in a running cluster, with the next id and the
#                       replication and password encoder configs of broker 1.
#                       Stopped brokers stay stopped.
#   --zookeepers N      Number of ZooKeeper servers (default: 3). It cannot be changed later.
#   --broker-port P     Port of the first broker (default: 9092). Its HTTP port is P + 552.
#   --zookeeper-port P  Client port of the first ZooKeeper server (default: 2181).
#   --tiered            Enable tiered storage, with DIR/remote as the object store. The brokers must
#                       not be running without it. Later starts and added brokers keep it.
#
# The first start writes the config files, and later starts keep your edits. Server logs go to
# LOG_DIR (default: DIR/logs). The dashboard shows records, unless a broker's file turns that off,
# moves the HTTP port to another address, or adds security without quokka.admin.records.password.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=scripts/locate.sh
. "$here/locate.sh"
# shellcheck source=scripts/cluster.sh
. "$here/cluster.sh"

directory="" brokers="" zookeepers="" broker_port="" zookeeper_port=2181 adds_broker="" tiered=""
while [ $# -gt 0 ]; do
  print_help_if_asked "$1"
  if [ "$1" = --add-broker ]; then
    adds_broker=yes
    shift
    continue
  fi
  if [ "$1" = --tiered ]; then
    tiered=yes
    shift
    continue
  fi
  if [ $# -lt 2 ]; then
    sed -n '2s/^# //p' "$0" >&2
    exit 1
  fi
  case $1 in
    --dir) directory=$2 ;;
    --brokers) brokers=$2 ;;
    --zookeepers) zookeepers=$2 ;;
    --broker-port) broker_port=$2 ;;
    --zookeeper-port) zookeeper_port=$2 ;;
    *) sed -n '2s/^# //p' "$0" >&2; exit 1 ;;
  esac
  shift 2
done
need_number() {  # option, its value, least, most
  if ! [[ $2 =~ ^[0-9]{1,5}$ ]] || [ "$((10#$2))" -lt "$3" ] || [ "$((10#$2))" -gt "$4" ]; then
    fail "$1 $2: a number from $3 to $4 is needed"
  fi
}
directory=$(realpath -m "${directory:-$(cluster_directory_default)}")
# A cluster that is there is started as it is. Its ZooKeeper servers have to know each other, so none can be added.
count_existing() {  # files
  local file count=0
  for file in "$@"; do if [ -e "$file" ]; then count=$((count + 1)); fi; done
  echo "$count"
}
# Prints host and port of the listener for plain clients, or of the first one.
plain_listener() {  # file
  local listeners
  listeners=$(property "$1" listeners | tr -d ' ' | tr ',' '\n')
  { grep '^PLAINTEXT:' <<< "$listeners" || echo "$listeners"; } | sed 's|.*://||; q'
}
brokers_there=$(count_existing "$directory"/broker-*/server.properties)
zookeepers_there=$(count_existing "$directory"/zookeeper-*/zookeeper.properties)
if [ "$brokers_there" -gt 0 ] && [ -z "$broker_port" ]; then broker_port=$(plain_listener "$directory/broker-1/server.properties" | sed 's/.*://'); fi
if [ -n "$adds_broker" ]; then
  [ -z "$brokers" ] || fail "--add-broker cannot be used with --brokers"
  # A new id follows the highest one, since the cluster may remember a broker whose files are gone.
  running_ids=() brokers=0
  for file in "$directory"/broker-*/server.properties; do
    [[ $file =~ /broker-([1-9][0-9]*)/server.properties$ ]] || continue
    id=${BASH_REMATCH[1]}
    if [ "$id" -ge "$brokers" ]; then brokers=$((id + 1)); fi
    if running_pid "$directory/broker-$id" > /dev/null; then running_ids+=("$id"); fi
  done
  [ ${#running_ids[@]} -gt 0 ] || fail "--add-broker: no broker runs in $directory. Start the cluster first, without this option"
fi
brokers=${brokers:-$((brokers_there > 0 ? brokers_there : 3))}
zookeepers=${zookeepers:-$((zookeepers_there > 0 ? zookeepers_there : 3))}
broker_port=${broker_port:-9092}
need_number --brokers "$brokers" 1 100
need_number --zookeepers "$zookeepers" 1 9
need_number --broker-port "$broker_port" 1024 $((65535 - 552 - brokers))
need_number --zookeeper-port "$zookeeper_port" 1024 $((65535 - 30))
if [ "$zookeepers_there" -gt 0 ] && [ "$zookeepers" -ne "$zookeepers_there" ]; then
  fail "--zookeepers $zookeepers: the cluster in $directory has $zookeepers_there, which cannot be changed. Leave the option out, or choose another --dir"
fi
# The brokers that run when this script ends.
mapfile -t broker_ids < <(if [ -n "$adds_broker" ]; then printf '%s\n' "${running_ids[@]}" "$brokers" | sort -n; else seq "$((10#$brokers))"; fi)
has_tiering() { [ -e "$1" ] && [ "$(property "$1" remote.log.storage.system.enable)" = true ]; }
for server in "$directory"/broker-*; do
  if [ -n "$tiered" ] && running_pid "$server" > /dev/null &&
    ! has_tiering "$server/server.properties"; then
    fail "--tiered: $(basename "$server") runs without tiered storage. Stop the cluster first"
  fi
done
program quokka-broker > /dev/null
zookeeper_class_path > /dev/null
java_program > /dev/null
mkdir -p "$directory"
logs=$(realpath -m "${LOG_DIR:-$directory/logs}")
wait_seconds=90
# The variable may be set for this command only.
stop_command="$(printf %q "$here")/cluster-stop.sh$([ "$directory" = "$(QUOKKA_CLUSTER_DIR='' cluster_directory_default)" ] || printf ' --dir %q' "$directory")"

# A start that ends half-way leaves what it started.
say_what_runs() {
  local server running=""
  for server in "$directory"/zookeeper-* "$directory"/broker-*; do
    if running_pid "$server" > /dev/null; then running+="${running:+, }$(basename "$server")"; fi
  done
  if [ -n "$running" ]; then echo "$PROGRAM: still running: $running. Start again when the cause is removed, or stop them with $stop_command" >&2; fi
}
trap '[ $? -eq 0 ] || say_what_runs' EXIT

is_listening() { (: < "/dev/tcp/127.0.0.1/$1") 2> /dev/null; }

# Before anything is written or started: else what is there already would go on with the ports that are not free.
need_free_ports() {  # its directory, its properties file, the port if that is not there yet, for whom
  local port=$3 advice="choose other ports: --broker-port, --zookeeper-port"
  running_pid "$1" > /dev/null && return
  if [ -e "$2" ]; then
    port=$(configured_port "$2")
    advice="change it in $2"
  fi
  if is_listening "$port"; then fail "port $port, which $4 needs, is taken by another program. Stop that, or $advice"; fi
}

configured_port() {  # properties file of a server
  if [[ $1 == */zookeeper.properties ]]; then property "$1" clientPort; else property "$1" listeners | sed 's/.*://'; fi
}

# shellcheck disable=SC2016
# One answer of a ZooKeeper server's "srvr", or of a broker's HTTP endpoint; nothing if there is none.
ask_zookeeper() { timeout 2 bash -c 'exec 3<> "/dev/tcp/127.0.0.1/$0"; echo srvr >&3; cat <&3' "$1" 2> /dev/null || true; }
# shellcheck disable=SC2016
ask_broker() { timeout 2 bash -c 'exec 3<> "/dev/tcp/127.0.0.1/$0"; printf "GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n" "$1" >&3; cat <&3' "$1" "$2" 2> /dev/null || true; }
zookeeper_serves() { [[ $(ask_zookeeper "$1") == *Mode:* ]]; }
broker_is_ready() { [[ $(ask_broker "$1" /health/ready) == HTTP/1.?" 200 "* ]]; }
lacks_brokers_in_metadata() {  # HTTP port
  local page
  page=$(ask_broker "$1" /api/cluster)
  [[ $page == HTTP/1.?" 200 "* ]] && [ "$(grep -o '"is_live":true' <<< "$page" | wc -l)" -lt ${#broker_ids[@]} ]
}

wait_until() {  # what, its directory, that of its logs, condition...
  local what=$1 server=$2 log_dir=$3 until=$((SECONDS + wait_seconds))
  shift 3
  until "$@"; do
    # Asked twice: for a moment, while one program takes the place of another, a process has no command line.
    if ! running_pid "$server" > /dev/null && sleep 0.1 && ! running_pid "$server" > /dev/null; then
      print_ends_of_logs "$log_dir"
      fail "$what has ended; its logs are in $log_dir"
    fi
    [ "$SECONDS" -lt "$until" ] || fail "$what is not ready after $wait_seconds s; its logs are in $log_dir"
    sleep 0.1
  done
}

# Copies a properties file with some keys set: in their place if they are there, as an example or in force, else at the end.
write_properties() {  # from, to, key=value...
  local from=$1 to=$2 setting
  shift 2
  cp "$from" "$to"
  for setting in "$@"; do
    # The last of equal keys would count, so further ones go, with the lines in which they go on.
    SETTING=$setting awk '
      BEGIN { setting = ENVIRON["SETTING"]; key = substr(setting, 1, index(setting, "=") - 1); name = key; gsub(/\./, "[.]", name) }
      goes_on { goes_on = /\\\r?$/; next }
      $0 ~ "^[ \t]*" name "[ \t]*[=: \t]" || (!is_set && index($0, "#" key "=") == 1) {
        goes_on = !/^#/ && /\\\r?$/
        if (!is_set) print setting
        is_set = 1
        next
      }
      { print }
      END { if (!is_set) print setting }' "$to" > "$to.new"
    mv "$to.new" "$to"
  done
}

start_zookeeper() {  # number from 1
  local server=$directory/zookeeper-$1 settings=() peer i
  mkdir -p "$server/data"
  if [ ! -e "$server/zookeeper.properties" ]; then
    settings=("dataDir=$server/data" "clientPort=$((zookeeper_port + $1 - 1))" clientPortAddress=127.0.0.1 tickTime=2000 initLimit=10 syncLimit=5
      autopurge.snapRetainCount=3 autopurge.purgeInterval=24)
    if [ "$zookeepers" -gt 1 ]; then
      for ((i = 1; i <= zookeepers; i++)); do
        peer="server.$i=127.0.0.1:$((zookeeper_port + 10 + i)):$((zookeeper_port + 20 + i))"
        settings+=("$peer")
      done
    fi
    write_properties "$base/config/zookeeper.properties" "$server/zookeeper.properties" "${settings[@]}"
    echo "$1" > "$server/data/myid"
  fi
  running_pid "$server" > /dev/null && return
  start_daemon "$logs/zookeeper-$1/zookeeper.out" "$here/zookeeper-server-start.sh" "$server/zookeeper.properties"
  echo "$daemon_pid" > "$server/pid"
}

# Records are turned on for one start, not in the file. There the key would stop a broker to which the user adds security, and it would
# be copied to other machines.
should_show_records() {  # properties file
  [ -z "$(property "$1" quokka.admin.records.enable)$(property "$1" quokka.admin.host)" ] &&
    "$here/kafka-server-start.sh" --check "$1" --override quokka.admin.records.enable=true \
      --override remote.log.storage.system.enable=false > /dev/null 2>&1
}

# All brokers need the same store, so a further broker takes the configs of broker 1.
enable_tiering() {  # properties file
  local first=$directory/broker-1/server.properties settings=()
  if has_tiering "$1"; then return; fi
  if has_tiering "$first"; then
    mapfile -t settings < <(grep -E '^(quokka\.)?remote\.[a-z0-9.]+ *=' "$first")
  elif [ -n "$tiered" ]; then
    mkdir -p "$directory/remote"
    settings=(remote.log.storage.system.enable=true remote.log.manager.task.interval.ms=1000
      "quokka.remote.storage.url=file://$directory/remote")
  else
    return 0
  fi
  write_properties "$1" "$1.tiered" "${settings[@]}"
  mv "$1.tiered" "$1"
}

start_broker() {  # id
  local server=$directory/broker-$1 copies=$((brokers < 3 ? brokers : 3)) connect="" overrides=() inherited=() i key value
  mkdir -p "$server"
  if [ ! -e "$server/server.properties" ]; then
    for ((i = 1; i <= zookeepers; i++)); do
      connect+="${connect:+,}127.0.0.1:$(configured_port "$directory/zookeeper-$i/zookeeper.properties")"
    done
    # Brokers that disagree on these configs would treat the same topic differently.
    for key in {default,offsets.topic,transaction.state.log}.replication.factor min.insync.replicas transaction.state.log.min.isr; do
      if [ -n "$adds_broker" ] && value=$(property "$directory/broker-1/server.properties" "$key") && [ -n "$value" ]; then inherited+=("$key=$value"); fi
    done
    # The credentials of links are encrypted with the same secret for all brokers.
    if [ -n "$adds_broker" ] && [ -e "$directory/broker-1/server.properties" ]; then
      mapfile -t -O ${#inherited[@]} inherited < <(properties_in "$directory/broker-1/server.properties" |
        grep -E '^(password\.encoder\.|config\.providers|quokka\.link\.allowed\.credentials=)')
    fi
    write_properties "$base/config/server.properties" "$server/server.properties" "broker.id=$1" \
      "listeners=PLAINTEXT://127.0.0.1:$((broker_port + $1 - 1))" "log.dirs=$server/data" "zookeeper.connect=$connect" \
      "default.replication.factor=$copies" "offsets.topic.replication.factor=$copies" "transaction.state.log.replication.factor=$copies" \
      "min.insync.replicas=$((copies > 2 ? 2 : 1))" "transaction.state.log.min.isr=$((copies > 1 ? 2 : 1))" "quokka.admin.port=$((broker_port + 552 + $1 - 1))" \
      "${inherited[@]}"
    enable_tiering "$server/server.properties"
  elif [ -n "$tiered" ]; then
    enable_tiering "$server/server.properties"
  fi
  running_pid "$server" > /dev/null && return
  if LOG_DIR=$logs/broker-$1 should_show_records "$server/server.properties"; then overrides=(--override quokka.admin.records.enable=true); fi
  LOG_DIR=$logs/broker-$1 QUOKKA_LOG_CONSOLE=no start_daemon "$logs/broker-$1/kafkaServer.out" \
    "$here/kafka-server-start.sh" "$server/server.properties" "${overrides[@]}"
  echo "$daemon_pid" > "$server/pid"
}

for ((i = 1; i <= zookeepers; i++)); do
  need_free_ports "$directory/zookeeper-$i" "$directory/zookeeper-$i/zookeeper.properties" $((zookeeper_port + i - 1)) "ZooKeeper server $i"
done
for i in "${broker_ids[@]}"; do
  need_free_ports "$directory/broker-$i" "$directory/broker-$i/server.properties" $((broker_port + i - 1)) "broker $i"
done
for ((i = 1; i <= zookeepers; i++)); do start_zookeeper "$i"; done
for ((i = 1; i <= zookeepers; i++)); do
  wait_until "ZooKeeper server $i" "$directory/zookeeper-$i" "$logs/zookeeper-$i" \
    zookeeper_serves "$(configured_port "$directory/zookeeper-$i/zookeeper.properties")"
done
for i in "${broker_ids[@]}"; do start_broker "$i"; done
bootstrap=""
for i in "${broker_ids[@]}"; do
  wait_until "broker $i" "$directory/broker-$i" "$logs/broker-$i" \
    broker_is_ready "$(property "$directory/broker-$i/server.properties" quokka.admin.port)"
  bootstrap+="${bootstrap:+,}$(plain_listener "$directory/broker-$i/server.properties")"
done
# A broker can be ready before the others know of it. Until they do, a topic with a replica on every broker is rejected.
metadata_deadline=$((SECONDS + 10))
for i in "${broker_ids[@]}"; do
  port=$(property "$directory/broker-$i/server.properties" quokka.admin.port)
  while lacks_brokers_in_metadata "$port"; do
    if [ "$SECONDS" -ge "$metadata_deadline" ]; then
      echo "$PROGRAM: warning: broker $i does not know all ${#broker_ids[@]} brokers yet. Check that all have the same zookeeper.connect, and read $logs/broker-$i" >&2
      break
    fi
    sleep 0.1
  done
done

echo "Bootstrap servers: $bootstrap"
echo "Web page:          http://127.0.0.1:$(property "$directory/broker-${broker_ids[0]}/server.properties" quokka.admin.port)"
echo "ZooKeeper:         $(property "$directory/broker-1/server.properties" zookeeper.connect)"
echo "Data and settings: $directory"
if has_tiering "$directory/broker-1/server.properties"; then
  echo "Remote storage:    $(property "$directory/broker-1/server.properties" quokka.remote.storage.url)"
fi
echo "Logs:              $logs"
echo "Stop it with:      $stop_command"
if [ -n "$adds_broker" ]; then
  echo "Broker $brokers is empty. To move replicas to it: $here/quokka.sh balance --bootstrap-server $bootstrap --execute --wait"
fi
