# Runs the development image: one broker, and a ZooKeeper server unless the configs name another.
# shellcheck shell=bash disable=SC2154

# The directory stays empty if this container starts no ZooKeeper.
zookeeper_directory="" zookeeper_pid="" zookeeper_port=${QUOKKA_ZOOKEEPER_PORT:-2181}
used_directory=""  # a log directory that has data

is_development_image() { [ -e "$root/etc/quokka-development" ]; }

apply_development_defaults() {
  set_default offsets.topic.replication.factor 1
  set_default transaction.state.log.replication.factor 1
  set_default transaction.state.log.min.isr 1
  set_default quokka.admin.host 0.0.0.0
  # Clients on the host cannot resolve the container's name.
  if [[ ${config[listeners]:-PLAINTEXT://:9092} =~ ^([^,:]+)://(0\.0\.0\.0)?:([0-9]+)$ ]]; then
    set_default advertised.listeners "${BASH_REMATCH[1]}://localhost:${BASH_REMATCH[3]}"
  fi
}

# ZooKeeper's data is inside the log directory, because each is useless without the other.
choose_zookeeper() {
  [ -n "${config[log.dirs]:-}" ] || return 0
  local logs directories
  local connect=${config[zookeeper.connect]:-}
  local is_given=${overridden[zookeeper.connect]:-}${on_command_line[zookeeper.connect]:-}
  if [[ -n $connect && (-n $is_given || $connect != localhost:2181) ]]; then
    note "Not starting ZooKeeper, because zookeeper.connect is set. Without it, this image runs" \
      "its own."
    return
  fi
  IFS=', ' read -r -a directories <<< "${config[log.dirs]}"
  zookeeper_directory=${directories[0]}/.zookeeper
  for logs in "${directories[@]}"; do
    if [ -d "$logs/.zookeeper" ]; then zookeeper_directory=$logs/.zookeeper; fi
    if has_data "$logs"; then used_directory=$logs; fi
  done
  : "${CLUSTER_ID:=${KAFKA_KRAFT_CLUSTER_ID:-}}"
  set_config zookeeper.connect "127.0.0.1:$zookeeper_port"
  if [[ ! $zookeeper_port =~ ^[1-9][0-9]{0,4}$ ]] || ((zookeeper_port > 65535)); then
    problem "QUOKKA_ZOOKEEPER_PORT must be a number from 1 to 65535."
  elif [[ ! ${CLUSTER_ID:-} =~ ^[A-Za-z0-9_=+/.-]*$ ]]; then
    problem "CLUSTER_ID is not a cluster id. Create one with 'kafka-storage random-uuid'."
  elif [[ ${#problems[@]} = 0 && -n $used_directory && ! -d $zookeeper_directory ]]; then
    problem "$used_directory has the data of a cluster with another ZooKeeper. Name that in" \
      "KAFKA_ZOOKEEPER_CONNECT, or use an empty volume."
  fi
}

# The container's Java options are meant for a broker, and may name its JAAS file or an agent.
exec_zookeeper_script() {  # name, arguments...
  # A terminal sends these signals to all processes, but ZooKeeper must outlive the broker.
  trap '' INT HUP
  unset "${!KAFKA_@}" JAVA_TOOL_OPTIONS
  export KAFKA_JVM_PERFORMANCE_OPTS="-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
  export KAFKA_LOG4J_OPTS=-Dlog4j.configuration=file:$base/config/tools-log4j.properties
  exec "$base/scripts/$1" "${@:2}"
}

ask_zookeeper() (
  exec 3<> "/dev/tcp/127.0.0.1/$zookeeper_port" && echo srvr >&3 && { timeout 1 cat <&3 || true; }
) 2> /dev/null

start_zookeeper() {
  local file
  # On the host's network, the broker would otherwise join somebody else's cluster.
  if ask_zookeeper > /dev/null; then
    fail "Port $zookeeper_port is taken. Set QUOKKA_ZOOKEEPER_PORT to a free one, or" \
      "KAFKA_ZOOKEEPER_CONNECT to use that server."
  fi
  mkdir -p "$zookeeper_directory"
  file=$zookeeper_directory/zookeeper.properties
  print_properties dataDir "$zookeeper_directory" clientPort "$zookeeper_port" \
    clientPortAddress 127.0.0.1 admin.enableServer false autopurge.purgeInterval 24 > "$file"
  note "Starting ZooKeeper in this container, with its data in $zookeeper_directory." \
    "This image is for development, not for production."
  exec_zookeeper_script zookeeper-server-start.sh "$file" &
  zookeeper_pid=$!
  trap 'kill "$zookeeper_pid" 2> /dev/null && wait "$zookeeper_pid" || true' EXIT
  until [[ $(ask_zookeeper) == *Mode:* ]]; do
    kill -0 "$zookeeper_pid" 2> /dev/null || fail "ZooKeeper has failed to start. See above."
    sleep 0.1
  done
  [ -n "$CLUSTER_ID" ] || return 0
  if [ -z "$used_directory" ]; then
    store_cluster_id
  elif ! grep -qsF -- "$CLUSTER_ID" "$used_directory/meta.properties"; then
    note "Ignoring CLUSTER_ID: the cluster in $used_directory has another id already."
  fi
}

# Testcontainers starts its own ZooKeeper just before the broker. A starting server can leave a
# connection open without a response (ZOOKEEPER-5051), which would delay the broker by 12 seconds.
await_local_zookeeper() {
  [[ ${config[zookeeper.connect]:-} =~ ^(localhost|127\.0\.0\.1):([0-9]+)(/.*)?$ ]] || return 0
  local zookeeper_port=${BASH_REMATCH[2]} deadline=$((SECONDS + 10))
  until [[ $(ask_zookeeper) == *Mode:* ]]; do
    if ((SECONDS >= deadline)); then
      note "ZooKeeper on port $zookeeper_port has not responded to srvr for 10 seconds." \
        "Starting the broker anyway."
      return 0
    fi
    sleep 0.1
  done
}

store_cluster_id() {
  local output id="{\"version\":\"1\",\"id\":\"$CLUSTER_ID\"}"
  output=$(printf '%s\n' "create /cluster" "create /cluster/id $id" "get /cluster/id" quit |
    exec_zookeeper_script zookeeper-shell.sh "${config[zookeeper.connect]}" 2>&1) || true
  [[ $output == *"$id"* ]] || fail "Cannot store CLUSTER_ID in ZooKeeper: $output"
}

# Exits with the broker's status, or with 1 if ZooKeeper ends first. The EXIT trap stops ZooKeeper,
# which the broker needs for its controlled shutdown.
supervise_broker() {  # further arguments of the broker...
  local broker_pid filter_pid="" status=0
  if [ "$replaces_kraft" = 1 ]; then
    exec 4> >(announce_start_as_kraft)
    filter_pid=$!
    start_broker "$@" >&4 2>&4 4>&- &
    exec 4>&-
  else
    start_broker "$@" &
  fi
  broker_pid=$!
  trap 'kill -TERM "$broker_pid" 2> /dev/null || true' TERM INT
  trap 'kill -HUP "$broker_pid" 2> /dev/null || true' HUP
  # `wait -n` would miss a process that has ended just before the call.
  while kill -0 "$broker_pid" 2> /dev/null; do
    if [ -n "$zookeeper_pid" ] && ! kill -0 "$zookeeper_pid" 2> /dev/null; then
      # A controlled shutdown would wait for ZooKeeper.
      kill -KILL "$broker_pid"
      fail "ZooKeeper has ended, so the container stops."
    fi
    sleep 0.2 || true
  done
  wait "$broker_pid" || status=$?
  if [ -n "$filter_pid" ]; then wait "$filter_pid" || true; fi
  exit "$status"
}
